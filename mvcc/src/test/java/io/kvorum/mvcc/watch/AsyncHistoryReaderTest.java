package io.kvorum.mvcc.watch;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.mvcc.ChangeSet;
import io.kvorum.mvcc.HistoryEvent;
import io.kvorum.mvcc.HistoryEvent.PrevKvMode;
import io.kvorum.mvcc.HistorySlice;
import io.kvorum.mvcc.RangeSet;
import io.kvorum.mvcc.Revision;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.junit.jupiter.api.Test;

/// Tests how history reads back off for a busy event loop. The clock advances 1 ms each time a
/// waiting read polls the current revision.
class AsyncHistoryReaderTest {
  private static final int SLICE = 1_000;

  private final TaskQueue loop = new TaskQueue();
  private final BusyHistory history = new BusyHistory();
  private long nanos;

  private final AsyncHistoryReader reader =
      new AsyncHistoryReader(
          history, new WatchLimits.Slice(SLICE, 1 << 20), Runnable::run, () -> nanos);

  @Test
  void delayedLoop_nextSlice_waitsSixteenTimesTheDelay() {
    readWithLoopDelay(Duration.ofMillis(1));

    assertThat(nextSliceDelay().toMillis()).isBetween(16L, 18L);
  }

  @Test
  void severelyDelayedLoop_nextSlice_waitsThirtyMilliseconds() {
    readWithLoopDelay(Duration.ofHours(1));

    assertThat(nextSliceDelay().toMillis()).isBetween(30L, 32L);
  }

  @Test
  void halfSliceWrittenDuringWait_nextSlice_stopsWaiting() {
    history.writes = 50;
    readWithLoopDelay(Duration.ofHours(1));

    assertThat(nextSliceDelay().toMillis()).isBetween(10L, 12L);
  }

  @Test
  void halfSliceWrittenSinceLastRead_nextSlice_doesNotWait() {
    readWithLoopDelay(Duration.ofHours(1));
    history.latestRevision += SLICE / 2;

    assertThat(nextSliceDelay().toMillis()).isLessThan(3);
  }

  @Test
  void firstSlice_read_doesNotWait() {
    assertThat(nextSliceDelay().toMillis()).isLessThan(3);
  }

  private Duration nextSliceDelay() {
    long startNanos = nanos;
    readWithLoopDelay(Duration.ZERO);
    return Duration.ofNanos(nanos - startNanos);
  }

  private void readWithLoopDelay(Duration loopDelay) {
    reader.read(RangeSet.ALL, 2, 1, loop, _ -> {});
    nanos += loopDelay.toNanos();
    assertThat(loop.runOne()).isTrue();
  }

  /// A history that grows by `writes` revisions each time its current revision is read.
  private final class BusyHistory implements HistorySource {
    private int writes;
    private long latestRevision = 10_000;

    @Override
    public long currentRevision() {
      nanos += TimeUnit.MILLISECONDS.toNanos(1);
      latestRevision += writes;
      return latestRevision;
    }

    @Override
    public ReadResult read(RangeSet keys, long from, int maxEvents, long maxBytes) {
      List<ChangeSet> changes = new ArrayList<>();
      for (int i = 0; i < maxEvents; i++) {
        changes.add(new ChangeSet(from + i, List.of()));
      }
      return new ReadResult.Read(new HistorySlice(changes, from + maxEvents));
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
}
