package io.kvorum.cli.ctl;

import com.google.protobuf.ByteString;
import io.kvorum.cli.ctl.flag.Flag;
import io.kvorum.client.Client;
import io.kvorum.client.ClientException;
import io.kvorum.client.Delete;
import io.kvorum.client.Get;
import io.kvorum.client.KeyRange;
import io.kvorum.client.Op;
import io.kvorum.client.Put;
import io.kvorum.client.Txn;
import io.kvorum.client.WatchListener;
import io.kvorum.client.WatchSpec;
import io.kvorum.proto.etcd.RangeResponse;
import io.kvorum.proto.mvcc.Event;
import io.kvorum.proto.mvcc.KeyValue;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;

/// `make-mirror`: copies keys to another cluster, and then each of their changes, until it is
/// interrupted. All changes of one revision are written as one transaction, unless there are more
/// than a transaction may have.
final class MakeMirrorCommand {
  private static final List<Flag> FLAGS =
      List.of(
          Flag.text("prefix", "", "copy only keys with this prefix"),
          Flag.text("dest-prefix", "", "replace the prefix by this one at the destination"),
          Flag.toggle("no-dest-prefix", "remove the prefix at the destination"),
          Flag.number("rev", 0, "copy only the changes from this revision on"),
          Flag.number("max-txn-ops", 128, "largest number of changes in one transaction"));

  private static final String OTHER = "dest-";
  private static final int PAGE_KEYS = 1000;
  private static final int REPORT_SECONDS = 30;

  private final Client source;
  private final Client destination;
  private final ByteString prefix;
  private final ByteString newPrefix;
  private final int mostOperations;
  private final AtomicLong copied = new AtomicLong();
  private final CompletableFuture<Void> ended = new CompletableFuture<>();

  private MakeMirrorCommand(Invocation call, String address) {
    Client.Builder cluster = TlsFlags.ofOther(call.given(), OTHER).client(List.of(address));
    this.destination =
        call.patientClient(
            Credentials.ofOther(call.given(), OTHER, "Destination Password: ").addTo(cluster));
    this.source = call.patientClient();
    this.prefix = bytes(call, "prefix");
    ByteString other = bytes(call, "dest-prefix");
    this.newPrefix = other.isEmpty() && !call.given().isOn("no-dest-prefix") ? prefix : other;
    this.mostOperations = Math.toIntExact(Math.max(1, call.given().number("max-txn-ops")));
  }

  private static ByteString bytes(Invocation call, String flag) {
    return RawWords.bytes(call.given().text(flag));
  }

  static Command command() {
    return new Command(
        "make-mirror",
        "<destination>",
        "Copies keys to another cluster, and then their changes.",
        Stream.of(FLAGS, TlsFlags.flagsOfOther(OTHER, "the destination"))
            .flatMap(List::stream)
            .toList(),
        MakeMirrorCommand::run);
  }

  private static void run(Invocation call) throws InterruptedException {
    List<String> words = call.given().words();
    if (words.size() != 1) {
      throw Failure.badArguments("make-mirror takes one destination argument");
    }
    if (!call.given().text("dest-prefix").isEmpty() && call.given().isOn("no-dest-prefix")) {
      throw Failure.badArguments(
          "`--dest-prefix` and `--no-dest-prefix` cannot be set at the same time, choose one");
    }
    MakeMirrorCommand mirror = new MakeMirrorCommand(call, words.get(0));
    long revision = call.given().number("rev");
    mirror.follow(revision > 0 ? revision : mirror.copyAll() + 1);
    mirror.report(call.streams());
  }

  /// Copies all pairs as they are at one revision, and returns that revision.
  private long copyAll() {
    KeyRange range = KeyRange.prefix(prefix);
    long revision = 0;
    while (true) {
      RangeResponse page =
          Invocation.await(source.kv().get(Get.of(range).limit(PAGE_KEYS).revision(revision)));
      revision = revision == 0 ? page.getHeader().getRevision() : revision;
      List<Op> puts = new ArrayList<>();
      page.getKvsList().forEach(pair -> puts.add(put(pair)));
      write(puts);
      if (!page.getMore()) {
        return revision;
      }
      ByteString last = page.getKvs(page.getKvsCount() - 1).getKey();
      range = KeyRange.between(last.concat(ByteString.copyFrom(new byte[1])), range.end());
    }
  }

  private void follow(long revision) {
    var _ =
        source
            .watch()
            .watch(
                WatchSpec.of(KeyRange.prefix(prefix)).from(revision),
                new WatchListener() {
                  @Override
                  public void onEvents(List<Event> events) {
                    copy(events);
                  }

                  @Override
                  public void onError(ClientException reason) {
                    ended.completeExceptionally(reason);
                  }
                });
  }

  private void copy(List<Event> events) {
    List<Op> revision = new ArrayList<>();
    long last = 0;
    for (Event event : events) {
      if (event.getKv().getModRevision() != last) {
        write(revision);
        revision.clear();
        last = event.getKv().getModRevision();
      }
      revision.add(
          event.getType() == Event.EventType.PUT
              ? put(event.getKv())
              : Delete.of(KeyRange.key(renamed(event.getKv()))));
    }
    write(revision);
  }

  private Put put(KeyValue pair) {
    return Put.of(renamed(pair), pair.getValue());
  }

  private ByteString renamed(KeyValue pair) {
    return newPrefix.concat(pair.getKey().substring(prefix.size()));
  }

  private void write(List<Op> operations) {
    for (int first = 0; first < operations.size(); first += mostOperations) {
      List<Op> some =
          operations.subList(first, Math.min(operations.size(), first + mostOperations));
      var _ = Invocation.await(destination.kv().txn(Txn.when().then(some.toArray(Op[]::new))));
      copied.addAndGet(some.size());
    }
  }

  /// Prints from time to time how many changes have been copied, until the watch fails.
  private void report(Streams streams) throws InterruptedException {
    while (true) {
      try {
        ended.get(REPORT_SECONDS, TimeUnit.SECONDS);
      } catch (TimeoutException e) {
        streams.output().append(copied + "\n").flush();
      } catch (ExecutionException e) {
        if (e.getCause() instanceof ClientException reason) {
          throw reason;
        }
        throw new IllegalStateException(e.getCause());
      }
    }
  }
}
