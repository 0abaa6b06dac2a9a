package io.kvorum.cli.mirror;

import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.kvorum.client.Client;
import io.kvorum.client.ClientException;
import io.kvorum.client.Delete;
import io.kvorum.client.Get;
import io.kvorum.client.KeyRange;
import io.kvorum.client.Op;
import io.kvorum.client.Put;
import io.kvorum.client.WatchSpec;
import io.kvorum.client.Watcher;
import io.kvorum.proto.etcd.ResponseHeader;
import io.kvorum.proto.mvcc.Event;
import io.kvorum.proto.mvcc.KeyValue;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Collectors;

/// Copies the keys with a prefix from a running cluster to this one, and follows their changes.
///
/// In each round, the mirror compares all keys with those of one revision of the source, and writes
/// what is different. Then it copies the changes after that revision, with one transaction for each
/// revision. A round begins at the revision that the last one has reached, if the source still has
/// it. So a mirror that was interrupted goes on as if nothing had happened.
public final class Mirror {
  /// How many differences are collected before they are written.
  private static final int SOME_CHANGES = 100;

  /// How long a mirror that is asked to end waits for more of the changes made until then.
  private static final long LAST_NANOS = TimeUnit.SECONDS.toNanos(30);

  /// How often an idle mirror checks that the source has not gone back.
  private static final long CHECK_NANOS = TimeUnit.SECONDS.toNanos(1);

  private final Settings settings;
  private final KeyRange range;
  private final KeyRange progress;
  private final RetryingClient source;
  private final RetryingClient destination;
  private final MirroredLeases leases;
  private final CompletableFuture<Void> stop;
  private final StatusLog report;
  private boolean mayReplace;

  /// What to copy.
  ///
  /// @param restoredRevision if this cluster was restored from a snapshot of the source, the
  ///   revision of that snapshot; otherwise 0
  /// @param replacesAll whether keys may be replaced that no mirror has written
  /// @param mostOperations how many operations a transaction may have here
  public record Settings(
      ByteString prefix, long restoredRevision, boolean replacesAll, int mostOperations) {}

  /// The keys of the source at `sourceRevision` are equal to those here at `revision`.
  public record Equality(long sourceRevision, long revision) {}

  /// @param lines gets messages for the user
  /// @param stop completes when the mirror is asked to end
  public Mirror(
      Client source,
      Client destination,
      Settings settings,
      Consumer<String> lines,
      CompletableFuture<Void> stop) {
    this.settings = settings;
    this.range = KeyRange.prefix(settings.prefix());
    this.progress = ProgressMarker.key(settings.prefix());
    this.source = new RetryingClient("the source", source, lines, stop);
    this.destination = new RetryingClient("this cluster", destination, lines, stop);
    this.leases = new MirroredLeases(this.source, this.destination);
    this.stop = stop;
    this.report = new StatusLog(lines);
    this.mayReplace = settings.replacesAll();
  }

  /// Copies until the mirror is asked to end.
  ///
  /// @throws MirrorFailure if it cannot go on, or if it is asked to end before all keys are equal
  /// @throws ClientException if a cluster refuses a request for good
  public Equality run() throws InterruptedException {
    while (true) {
      try {
        leases.resume();
        return round();
      } catch (ResyncException e) {
        report.say(e.getMessage() + "; comparing all keys");
      }
    }
  }

  private Equality round() throws InterruptedException {
    ProgressMarker known = ProgressMarker.read(destination, progress);
    ResponseHeader newest = source.ask(client -> client.kv().get(anyKey())).getHeader();
    long cluster = newest.getClusterId();
    boolean goesOn = known.exists() && known.cluster() == cluster;
    long wanted = goesOn ? known.revision() : settings.restoredRevision();
    long revision = wanted > 0 && isKept(wanted) ? wanted : newest.getRevision();
    DestinationCheck protection = new DestinationCheck(source, destination, range, progress);
    if (!mayReplace) {
      protect(protection, known, cluster, revision);
    }

    WritePipeline writes =
        new WritePipeline(destination, progress, known, cluster, settings.mostOperations());
    writes.write(List.of(), revision); // from now on, an earlier mirror cannot write any more
    writes.settle();
    protection.requireOtherCluster();
    mayReplace = false;

    // The watch starts first, so that it also reports a restart of the source during the
    // comparison.
    SourceEvents arrivals = new SourceEvents(revision);
    Watcher watcher =
        source
            .client()
            .watch()
            .watch(WatchSpec.of(range).from(revision + 1).withProgress(), arrivals);
    try {
      compare(revision, writes);
      report.say("equal at revision " + revision + " of the source; following its changes");
      return follow(cluster, arrivals, writes);
    } finally {
      watcher.close();
      arrivals.discard();
    }
  }

  private Get anyKey() {
    return Get.of(range).limit(1).keysOnly();
  }

  /// Whether the source still has the keys of this revision.
  private boolean isKept(long revision) {
    try {
      var _ = source.ask(client -> client.kv().get(anyKey().revision(revision)));
      return true;
    } catch (ClientException e) {
      if (e.code() == Status.Code.OUT_OF_RANGE) {
        return false;
      }
      throw e;
    }
  }

  private void protect(
      DestinationCheck protection, ProgressMarker known, long cluster, long revision) {
    if (known.exists() || settings.restoredRevision() == 0) {
      protection.requireOnlyCopies(known, cluster);
    } else if (revision == settings.restoredRevision()) {
      protection.requireRestored(revision);
    } else {
      throw new MirrorFailure(
          "the source no longer has revision %d: restore a newer snapshot here"
              .formatted(settings.restoredRevision()));
    }
  }

  /// Makes the keys here equal to those of a revision of the source.
  private void compare(long revision, WritePipeline writes) {
    List<Op> changes = new ArrayList<>();
    RangeScanner there = new RangeScanner(source, range, revision, this::prepare);
    new KeyDiff(there, new RangeScanner(destination, range, 0, _ -> {}))
        .forEachDifference(
            pair -> {
              if (pair.there().filter(leases::hasEnded).isPresent()) {
                return; // the source has deleted the key after this revision
              }
              changes.add(
                  pair.there().map(this::put).orElseGet(() -> delete(pair.here().orElseThrow())));
              if (changes.size() == SOME_CHANGES) {
                writes.write(changes, revision);
                changes.clear();
              }
            });
    if (!changes.isEmpty()) {
      writes.write(changes, revision);
    }
    writes.settle();
  }

  /// Copies the leases of keys that are about to be compared.
  private void prepare(List<KeyValue> pairs) {
    if (stop.isDone()) {
      throw new MirrorFailure("stopped before all keys were compared; the same command goes on");
    }
    leases.copyOf(pairs);
    if (!pairs.isEmpty()) {
      String last = pairs.getLast().getKey().toString(StandardCharsets.ISO_8859_1);
      report.mention("compared all keys up to " + last);
    }
  }

  private Op put(KeyValue pair) {
    return Put.of(pair.getKey(), pair.getValue()).lease(leases.of(pair));
  }

  private static Op delete(KeyValue pair) {
    return Delete.of(KeyRange.key(pair.getKey()));
  }

  private Equality follow(long cluster, SourceEvents arrivals, WritePipeline writes)
      throws InterruptedException {
    long checkedNanos = System.nanoTime();
    while (!stop.isDone()) {
      leases.forgetEnded();
      if (arrivals.pollReconnect()) {
        verifyAfterReconnect(cluster, arrivals.revision(), writes);
      }
      if (!copyNext(arrivals, writes) && System.nanoTime() - checkedNanos > CHECK_NANOS) {
        source
            .askOnce(client -> client.kv().get(anyKey()))
            .ifPresent(now -> requireSameHistory(now.getHeader(), cluster, arrivals.revision()));
        checkedNanos = System.nanoTime();
      }
      report.mention("copied up to revision " + arrivals.revision() + " of the source");
    }
    ResponseHeader newest = source.ask(client -> client.kv().get(anyKey())).getHeader();
    requireSameHistory(newest, cluster, arrivals.revision());
    copyRest(newest.getRevision(), arrivals, writes);
    writes.settle();
    long here =
        destination.ask(client -> client.kv().get(Get.of(progress))).getHeader().getRevision();
    verify(
        arrivals.revision(),
        key ->
            new MirrorFailure(
                "the key "
                    + key
                    + " differs from the source, which may have been restored, or it was"
                    + " written here; run the same command again"));
    leases.renewAll();
    return new Equality(arrivals.revision(), here);
  }

  /// Starts a new round if the source was restored while the watch was disconnected. Its revision
  /// alone does not tell, because it may have passed `copied` again.
  private void verifyAfterReconnect(long cluster, long copied, WritePipeline writes) {
    writes.settle();
    requireSameHistory(
        source.ask(client -> client.kv().get(anyKey())).getHeader(), cluster, copied);
    verify(
        copied,
        key ->
            new ResyncException("the key " + key + " differs from the source after a reconnect"));
  }

  /// Starts a new round if the source was restored or replaced. The watch cannot tell: it silently
  /// waits for the revision after `copied`.
  ///
  /// @param now the header of a linearizable read that began after `copied` was received
  private static void requireSameHistory(ResponseHeader now, long cluster, long copied) {
    if (now.getClusterId() != cluster) {
      throw new ResyncException("the source is now cluster %x".formatted(now.getClusterId()));
    }
    if (now.getRevision() < copied) {
      throw new ResyncException(
          "the source went back from revision %d to %d".formatted(copied, now.getRevision()));
    }
  }

  /// Compares all keys without writing any, and throws `failure` of the first key that differs.
  private void verify(long revision, Function<String, RuntimeException> failure) {
    report.say("verifying all keys against revision " + revision + " of the source");
    new KeyDiff(
            new RangeScanner(source, range, revision, leases::copyOf),
            new RangeScanner(destination, range, 0, _ -> {}))
        .forEachDifference(
            pair -> {
              if (pair.there().filter(leases::hasEnded).isEmpty()) {
                ByteString key = pair.there().or(pair::here).orElseThrow().getKey();
                throw failure.apply(key.toString(StandardCharsets.ISO_8859_1));
              }
            });
  }

  /// Copies the changes that arrive next. Returns whether there were any.
  private boolean copyNext(SourceEvents arrivals, WritePipeline writes)
      throws InterruptedException {
    leases.requireAll();
    List<Event> events =
        arrivals.next().stream()
            .filter(event -> !ProgressMarker.isKeptIn(event.getKv().getKey()))
            .toList();
    if (events.isEmpty()) {
      writes.settle();
      return false;
    }
    leases.copyOf(events.stream().map(Event::getKv).toList());
    events.stream()
        .collect(
            Collectors.groupingBy(
                event -> event.getKv().getModRevision(),
                LinkedHashMap::new,
                Collectors.mapping(this::change, Collectors.toList())))
        .forEach((revision, changes) -> writes.write(changes, revision));
    return true;
  }

  private Op change(Event event) {
    return event.getType() == Event.EventType.PUT ? put(event.getKv()) : delete(event.getKv());
  }

  /// Copies the changes up to revision `newest`.
  private void copyRest(long newest, SourceEvents arrivals, WritePipeline writes)
      throws InterruptedException {
    long deadlineNanos = System.nanoTime() + LAST_NANOS;
    while (arrivals.revision() < newest && System.nanoTime() < deadlineNanos) {
      if (copyNext(arrivals, writes)) {
        deadlineNanos = System.nanoTime() + LAST_NANOS;
      } else {
        source.client().watch().requestProgress();
      }
    }
  }
}
