package io.kvorum.mvcc.watch;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.kvorum.mvcc.Change;
import io.kvorum.mvcc.ChangeSet;
import io.kvorum.mvcc.HistoryEvent;
import io.kvorum.mvcc.HistoryEvent.PrevKvMode;
import io.kvorum.mvcc.HistorySlice;
import io.kvorum.mvcc.RangeSet;
import io.kvorum.mvcc.Revision;
import io.kvorum.mvcc.StoredKeyValue;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Predicate;
import org.junit.jupiter.api.Test;

/// Tests the hub with real threads: a non-blocking applier, two event loops and two workers. The
/// ring is small enough to overwrite revisions before all readers have seen them.
class WatchHubConcurrencyTest {
  private static final int REVISIONS = 20_000;
  private static final int STREAMS = 10;
  private static final int KEYS = 10;
  private static final WatchLimits LIMITS =
      new WatchLimits(
          new WatchLimits.Ring(1 << 20, 64, 1 << 20),
          new WatchLimits.Slice(100, 1 << 20),
          new WatchLimits.LargeRevision(1 << 20, 1 << 20),
          1 << 20,
          new WatchLimits.RunBudget(16, 4, 32 << 10));

  /// A precomputed history in which only the current revision advances.
  private record PrecomputedHistory(List<ChangeSet> revisions, AtomicLong latest)
      implements HistorySource {
    static PrecomputedHistory of(int count) {
      List<ChangeSet> revisions = new ArrayList<>();
      for (int i = 0; i < count; i++) {
        ByteString key = ByteString.copyFromUtf8("k" + i % KEYS);
        StoredKeyValue keyValue = new StoredKeyValue(key, key, 2, i + 2, 1, 0);
        revisions.add(
            new ChangeSet(i + 2, List.of(new Change(Change.Kind.PUT, keyValue, Optional.empty()))));
      }
      return new PrecomputedHistory(revisions, new AtomicLong(1));
    }

    @Override
    public long currentRevision() {
      return latest.get();
    }

    @Override
    public ReadResult read(RangeSet keys, long from, int maxEvents, long maxBytes) {
      long to = Math.min(currentRevision() + 1, from + maxEvents);
      return new ReadResult.Read(
          new HistorySlice(revisions.subList((int) from - 2, (int) to - 2), to));
    }

    @Override
    public long retainedRevision() {
      return -1;
    }

    @Override
    public OptionalLong forEachEvent(
        Revision from, long last, PrevKvMode prevKvMode, Predicate<HistoryEvent> visitor) {
      throw new UnsupportedOperationException("no revision is large");
    }
  }

  /// A sink that fills up after a few messages and drains in a later event loop task.
  private static final class SlowSink implements WatchSink {
    private static final int CAPACITY = 7;

    private final ExecutorService loop;
    private final CountDownLatch complete;
    private final List<EncodedEvent> events = new ArrayList<>();
    private Optional<WatchStream> stream = Optional.empty();
    private int remaining = CAPACITY;

    SlowSink(ExecutorService loop, CountDownLatch complete) {
      this.loop = loop;
      this.complete = complete;
    }

    @Override
    public boolean isReady() {
      return remaining > 0;
    }

    @Override
    public void send(WatchMessage message) {
      if (message instanceof WatchMessage.Events told) {
        events.addAll(told.events());
        if (events.size() == REVISIONS / KEYS) {
          complete.countDown();
        }
      }
      if (--remaining == 0) {
        loop.execute(() -> {
          remaining = CAPACITY;
          stream.ifPresent(WatchStream::onReady);
        });
      }
    }
  }

  @Test
  void fastApplier_slowStreams_getEveryEventOnceInOrder() throws InterruptedException {
    PrecomputedHistory history = PrecomputedHistory.of(REVISIONS);
    List<ExecutorService> loops =
        List.of(Executors.newSingleThreadExecutor(), Executors.newSingleThreadExecutor());
    ExecutorService workers = Executors.newFixedThreadPool(2);
    CountDownLatch complete = new CountDownLatch(STREAMS);
    List<SlowSink> sinks = new ArrayList<>();
    try (WatchHub hub = new WatchHub(history, -1, LIMITS, workers, System::nanoTime)) {
      for (int i = 0; i < STREAMS; i++) {
        ExecutorService loop = loops.get(i % 2);
        SlowSink sink = new SlowSink(loop, complete);
        sinks.add(sink);
        CreateWatchRequest create = WatchHubFixture.fromRevision(1, "k" + i % KEYS);
        loop.execute(() -> {
          WatchStream stream = hub.open(sink, loop);
          sink.stream = Optional.of(stream);
          stream.create(create);
        });
      }
      for (ChangeSet changes : history.revisions()) {
        history.latest().set(changes.revision());
        hub.publish(List.of(changes), changes.revision(), -1);
      }
      assertThat(complete.await(60, TimeUnit.SECONDS)).isTrue();
    } finally {
      loops.forEach(ExecutorService::shutdownNow);
      workers.shutdownNow();
    }

    for (int i = 0; i < STREAMS; i++) {
      String key = "k" + i % KEYS;
      assertThat(sinks.get(i).events)
          .isEqualTo(
              history.revisions().stream()
                  .map(changes -> EncodedEvent.of(changes.changes().getFirst()))
                  .filter(event -> event.key().toStringUtf8().equals(key))
                  .toList());
    }
  }
}
