package io.kvorum.cli.mirror;

import static io.kvorum.cli.output.Formatting.quote;

import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.kvorum.cli.command.CommandException;
import io.kvorum.cli.mirror.KeyDiff.KeyMismatch;
import io.kvorum.client.core.Delete;
import io.kvorum.client.core.Get;
import io.kvorum.client.core.KeyRange;
import io.kvorum.client.core.Op;
import io.kvorum.client.core.Put;
import io.kvorum.client.core.RpcClient;
import io.kvorum.client.core.RpcException;
import io.kvorum.client.core.WatchSpec;
import io.kvorum.client.core.Watcher;
import io.kvorum.proto.etcd.ResponseHeader;
import io.kvorum.proto.mvcc.Event;
import io.kvorum.proto.mvcc.KeyValue;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Collectors;

/// Replicates the keys under a prefix from a live source cluster to a destination cluster.
///
/// The mirror diffs the destination against one source revision and writes the differences. It then
/// replays each later revision as one transaction. It starts from the last revision it replicated
/// if the source still has it, so a restart neither skips nor repeats an event.
final class Mirror {
  /// The number of differences per write.
  private static final int DIFF_BATCH_SIZE = 100;

  /// The idle timeout while draining outstanding events on shutdown.
  private static final long DRAIN_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(30);

  /// How often an idle mirror checks that the source has not been rolled back.
  private static final long ROLLBACK_CHECK_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(1);

  private final Config config;
  private final KeyRange range;
  private final KeyRange markerKey;
  private final RetryingClient source;
  private final RetryingClient destination;
  private final MirroredLeases leases;
  private final CompletableFuture<Void> stopSignal;
  private final StatusLog log;

  /// `--overwrite` applies only until the mirror has claimed the destination.
  private boolean mayOverwrite;

  /// The replication settings.
  ///
  /// @param restoredRevision the revision of the source snapshot that the destination was restored
  ///   from, or 0
  /// @param overwrite whether to replace keys that were not written by a mirror
  /// @param maxTxnOps the destination's limit on operations per transaction
  record Config(ByteString prefix, long restoredRevision, boolean overwrite, int maxTxnOps) {}

  /// A pair of revisions at which the clusters have the same keys and values.
  record SyncPoint(long sourceRevision, long destinationRevision) {}

  /// @param output receives status messages
  /// @param stopSignal completes to request a graceful stop
  Mirror(
      RpcClient source,
      RpcClient destination,
      Config config,
      Consumer<String> output,
      CompletableFuture<Void> stopSignal) {
    this.config = config;
    this.range = KeyRange.prefix(config.prefix());
    this.markerKey = ProgressMarker.key(config.prefix());
    this.source = new RetryingClient("the source", source, output, stopSignal);
    this.destination = new RetryingClient("the destination", destination, output, stopSignal);
    this.leases = new MirroredLeases(this.source, this.destination);
    this.stopSignal = stopSignal;
    this.log = new StatusLog(output);
    this.mayOverwrite = config.overwrite();
  }

  /// Replicates until stopped.
  ///
  /// @throws CommandException if it cannot continue, or is stopped before the clusters are in sync
  /// @throws ClientException if a request fails with a non-retryable error
  SyncPoint run() throws InterruptedException {
    while (true) {
      try {
        leases.resume();
        return syncAndFollow();
      } catch (ResyncException e) {
        log.print(e.getMessage() + "; resyncing");
      }
    }
  }

  private SyncPoint syncAndFollow() throws InterruptedException {
    ProgressMarker marker = ProgressMarker.read(destination, markerKey);
    ResponseHeader current = fetchSourceHeader();
    long clusterId = current.getClusterId();
    boolean isResuming = marker.exists() && marker.clusterId() == clusterId;
    long preferredRevision = isResuming ? marker.sourceRevision() : config.restoredRevision();
    long revision =
        preferredRevision > 0 && isRevisionAvailable(preferredRevision)
            ? preferredRevision
            : current.getRevision();

    DestinationValidator validator =
        new DestinationValidator(source, destination, range, markerKey);
    if (!mayOverwrite) {
      checkDestination(validator, marker, clusterId, revision);
    }
    WritePipeline writes =
        new WritePipeline(destination, markerKey, marker, clusterId, config.maxTxnOps());
    writes.write(List.of(), revision); // fences off any earlier mirror
    writes.flush();
    validator.requireDistinctClusters();
    mayOverwrite = false;

    // Start the watch first, so that it also detects a source restart during the diff.
    SourceEvents events = new SourceEvents(revision);
    Watcher watcher =
        source
            .client()
            .watch()
            .watch(WatchSpec.of(range).from(revision + 1).withProgressNotify(), events);
    try {
      sync(revision, writes);
      log.print("in sync at revision " + revision + " of the source; following its changes");
      follow(clusterId, events, writes);
      return finish(clusterId, events, writes);
    } finally {
      watcher.close();
      events.discard();
    }
  }

  /// Returns a cheap linearizable read that stays within the range the user is permitted to access.
  private Get probeRequest() {
    return Get.of(range).limit(1).keysOnly();
  }

  private ResponseHeader fetchSourceHeader() {
    return source.get(probeRequest()).getHeader();
  }

  private boolean isRevisionAvailable(long revision) {
    try {
      source.get(probeRequest().revision(revision));
      return true;
    } catch (RpcException e) {
      if (e.code() == Status.Code.OUT_OF_RANGE) {
        return false;
      }
      throw e;
    }
  }

  private void checkDestination(
      DestinationValidator validator, ProgressMarker marker, long clusterId, long revision) {
    if (marker.exists() || config.restoredRevision() == 0) {
      validator.requireOnlyMirroredKeys(marker, clusterId);
    } else if (revision == config.restoredRevision()) {
      validator.requireRestoredFrom(revision);
    } else {
      throw new CommandException(
          "the source no longer has revision %d; restore a newer snapshot"
              .formatted(config.restoredRevision()));
    }
  }

  /// Makes the destination match the source at `revision`.
  private void sync(long revision, WritePipeline writes) {
    List<Op> batch = new ArrayList<>();
    forEachMismatch(
        revision,
        this::beforeSyncingPage,
        mismatch -> {
          batch.add(mismatch.source().map(this::put).orElseGet(() -> delete(mismatch.key())));
          if (batch.size() == DIFF_BATCH_SIZE) {
            writes.write(batch, revision);
            batch.clear();
          }
        });
    if (!batch.isEmpty()) {
      writes.write(batch, revision);
    }
    writes.flush();
  }

  private void beforeSyncingPage(List<KeyValue> page) {
    if (stopSignal.isDone()) {
      throw new CommandException(
          "stopped before the initial sync finished; rerun the command to resume");
    }
    leases.replicateFor(page);
    if (!page.isEmpty()) {
      log.printThrottled("synced through key " + quote(page.getLast().getKey()));
    }
  }

  /// Compares all keys without writing any, and throws `error` for the first that differs.
  private void verify(long revision, Function<String, RuntimeException> error) {
    log.print("verifying all keys against revision " + revision + " of the source");
    forEachMismatch(
        revision,
        leases::replicateFor,
        mismatch -> {
          throw error.apply("key " + quote(mismatch.key()) + " differs from the source");
        });
  }

  /// Skips keys whose lease has expired: the source deleted them after `revision`.
  private void forEachMismatch(
      long revision, Consumer<List<KeyValue>> onSourcePage, Consumer<KeyMismatch> action) {
    new KeyDiff(
            new RangeScanner(source, range, revision, onSourcePage),
            RangeScanner.latest(destination, range))
        .forEach(
            mismatch -> {
              if (mismatch.source().filter(leases::isExpired).isEmpty()) {
                action.accept(mismatch);
              }
            });
  }

  /// Replays the source's events until the mirror is stopped.
  private void follow(long clusterId, SourceEvents events, WritePipeline writes)
      throws InterruptedException {
    long lastCheckNanos = System.nanoTime();
    while (!stopSignal.isDone()) {
      leases.pruneIfDue();
      if (events.pollReconnect()) {
        verifyAfterReconnect(clusterId, events.revision(), writes);
      }
      if (!replayNext(events, writes)
          && System.nanoTime() - lastCheckNanos > ROLLBACK_CHECK_INTERVAL_NANOS) {
        source
            .tryCall(client -> client.kv().get(probeRequest()))
            .ifPresent(
                probeResponse ->
                    requireSameHistory(probeResponse.getHeader(), clusterId, events.revision()));
        lastCheckNanos = System.nanoTime();
      }
      log.printThrottled("replicated through revision " + events.revision() + " of the source");
    }
  }

  /// Catches up with the source's current revision and verifies the result.
  private SyncPoint finish(long clusterId, SourceEvents events, WritePipeline writes)
      throws InterruptedException {
    ResponseHeader current = fetchSourceHeader();
    requireSameHistory(current, clusterId, events.revision());
    drain(current.getRevision(), events, writes);
    writes.flush();
    long destinationRevision = destination.get(Get.of(markerKey)).getHeader().getRevision();
    verify(
        events.revision(),
        mismatch ->
            new CommandException(
                mismatch
                    + ": the source was restored or the destination was modified; rerun the command"));
    leases.renewAll();
    return new SyncPoint(events.revision(), destinationRevision);
  }

  private void drain(long lastRevision, SourceEvents events, WritePipeline writes)
      throws InterruptedException {
    long lastEventNanos = System.nanoTime();
    while (events.revision() < lastRevision
        && System.nanoTime() - lastEventNanos < DRAIN_TIMEOUT_NANOS) {
      if (replayNext(events, writes)) {
        lastEventNanos = System.nanoTime();
      } else {
        source.client().watch().requestProgress();
      }
    }
  }

  /// Forces a resync if the source was restored while the watch was disconnected. Comparing
  /// revisions is not enough, because the source may have advanced past `replicatedRevision` again.
  private void verifyAfterReconnect(long clusterId, long replicatedRevision, WritePipeline writes) {
    writes.flush();
    requireSameHistory(fetchSourceHeader(), clusterId, replicatedRevision);
    verify(replicatedRevision, mismatch -> new ResyncException(mismatch + " after a reconnect"));
  }

  /// Forces a resync if the source was restored or replaced. The watch does not report that: it
  /// just waits for the revision after `replicatedRevision`.
  ///
  /// @param current the header of a linearizable read that started after `replicatedRevision` was
  ///   received
  private static void requireSameHistory(
      ResponseHeader current, long clusterId, long replicatedRevision) {
    if (current.getClusterId() != clusterId) {
      throw new ResyncException("the source is now cluster %x".formatted(current.getClusterId()));
    }
    if (current.getRevision() < replicatedRevision) {
      throw new ResyncException(
          "the source was rolled back from revision %d to %d"
              .formatted(replicatedRevision, current.getRevision()));
    }
  }

  /// Replays the next batch of events, and returns whether there were any.
  private boolean replayNext(SourceEvents events, WritePipeline writes)
      throws InterruptedException {
    leases.checkForLostLeases();
    List<Event> batch =
        events.poll().stream()
            .filter(event -> !ProgressMarker.isMarkerKey(event.getKv().getKey()))
            .toList();
    if (batch.isEmpty()) {
      writes.flush();
      return false;
    }
    leases.replicateFor(batch.stream().map(Event::getKv).toList());
    batch.stream()
        .collect(
            Collectors.groupingBy(
                event -> event.getKv().getModRevision(),
                LinkedHashMap::new,
                Collectors.mapping(this::toOperation, Collectors.toList())))
        .forEach((revision, operations) -> writes.write(operations, revision));
    return true;
  }

  private Op toOperation(Event event) {
    return event.getType() == Event.EventType.PUT
        ? put(event.getKv())
        : delete(event.getKv().getKey());
  }

  private Op put(KeyValue sourceKv) {
    return Put.of(sourceKv.getKey(), sourceKv.getValue()).lease(leases.leaseFor(sourceKv));
  }

  private static Op delete(ByteString key) {
    return Delete.of(KeyRange.key(key));
  }
}
