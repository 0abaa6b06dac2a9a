package io.kvorum.mvcc.watch;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.kvorum.mvcc.ApplyBatch;
import io.kvorum.mvcc.ChangeSet;
import io.kvorum.mvcc.CompactResult;
import io.kvorum.mvcc.KeyRange;
import io.kvorum.mvcc.MvccStore;
import io.kvorum.mvcc.StoreOptions;
import io.kvorum.mvcc.WriteTxn;
import io.kvorum.mvcc.watch.WatchMessage.Compacted;
import io.kvorum.mvcc.watch.WatchMessage.Created;
import io.kvorum.mvcc.watch.WatchMessage.Events;
import java.nio.file.Path;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests the hub against the real store. Unsynced watchers must get the same events as synced ones.
class StoreWatchTest {
  private static final CreateWatchRequest.Option PREV_KV = CreateWatchRequest.Option.PREV_KV;

  @TempDir private Path directory;
  private final TaskQueue loop = new TaskQueue();
  private final TaskQueue workers = new TaskQueue();
  private final RecordingSink sink = new RecordingSink(RecordingSink.UNBOUNDED);
  private MvccStore store;
  private WatchHub hub;
  private WatchStream stream;

  @BeforeEach
  void open() {
    store = MvccStore.open(directory, StoreOptions.defaults().withNativeBudgetBytes(16L << 20));
    hub = new WatchHub(store, WatchLimits.DEFAULT, workers, System::nanoTime);
    stream = hub.open(sink, loop);
  }

  @AfterEach
  void close() {
    hub.close();
    store.close();
  }

  private void write(Consumer<WriteTxn> command) {
    ApplyBatch batch = store.newBatch();
    WriteTxn txn = batch.beginWrite();
    command.accept(txn);
    txn.end();
    publish(batch);
  }

  private void publish(ApplyBatch batch) {
    batch.commit(store.appliedIndex() + 1, 3);
    List<ChangeSet> changes = batch.changes();
    hub.publish(changes, store.currentRevision(), store.compactedRevision());
  }

  private void compact(long revision) {
    ApplyBatch batch = store.newBatch();
    assertThat(batch.compact(revision)).isInstanceOf(CompactResult.Success.class);
    publish(batch);
    store.compactPhysically(revision).join();
  }

  private static ByteString bytes(String text) {
    return ByteString.copyFromUtf8(text);
  }

  private List<EncodedEvent> drainEvents() {
    TaskQueue.runAll(loop, workers);
    return sink.take().stream()
        .filter(Events.class::isInstance)
        .flatMap(message -> ((Events) message).events().stream())
        .toList();
  }

  @Test
  void randomTransactions_watchedLiveAndFromHistory_yieldSameEvents() {
    SplittableRandom random = new SplittableRandom(5);
    stream.create(WatchHubFixture.watch("k", "l", new CreateWatchRequest.Start.Now(), PREV_KV));
    for (int i = 0; i < 500; i++) {
      write(txn -> {
        for (int op = random.nextInt(1, 4); op > 0; op--) {
          ByteString key = bytes("k" + random.nextInt(20));
          if (random.nextInt(3) == 0) {
            txn.deleteRange(KeyRange.single(key));
          } else {
            txn.put(key, bytes("v" + random.nextInt(100)), 0);
          }
        }
      });
    }
    List<EncodedEvent> live = drainEvents();

    // The second hub has an empty ring, so its watcher reads the store.
    hub = new WatchHub(store, WatchLimits.DEFAULT, workers, System::nanoTime);
    stream = hub.open(sink, loop);
    stream.create(WatchHubFixture.watch("k", "l", new CreateWatchRequest.Start.At(1), PREV_KV));
    List<EncodedEvent> unsynced = drainEvents();

    assertThat(live).hasSizeGreaterThan(500);
    assertThat(unsynced).isEqualTo(live);
  }

  // spec/mvcc.md §12 cases 2, 3, 21.
  @Test
  void historyCompactedAndDropped_unsyncedWatchers_seeTheRestOrAreCanceled() {
    write(txn -> txn.put(bytes("k"), bytes("1"), 0));
    write(txn -> txn.put(bytes("k"), bytes("2"), 0));
    write(txn -> txn.deleteRange(KeyRange.single(bytes("k"))));
    write(txn -> txn.put(bytes("k"), bytes("3"), 0));
    hub = new WatchHub(store, WatchLimits.DEFAULT, workers, System::nanoTime);
    stream = hub.open(sink, loop);
    stream.create(WatchHubFixture.fromRevision(2, "k"));
    compact(4);
    stream.create(WatchHubFixture.fromRevision(4, "k", PREV_KV));
    TaskQueue.runAll(loop, workers);

    List<WatchMessage> messages = sink.take();

    assertThat(messages.subList(0, 3))
        .containsExactlyInAnyOrder(new Created(0, 5), new Created(1, 5), new Compacted(0, 4));
    List<EncodedEvent> events = ((Events) messages.get(3)).events();
    assertThat(events).hasSize(2);
    assertThat(events.getFirst().previous()).isEqualTo(ByteString.EMPTY);
  }
}
