package io.kvorum.mvcc.watch;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.mvcc.ChangeSet;
import io.kvorum.mvcc.RevisionCursor.PrevKvMode;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/// Tests how history reads back off for a busy event loop. The clock advances 1 ms each time a
/// waiting read polls the current revision.
class AsyncHistoryReaderTest {
  private static final int SLICE = 1_000;

  private final TaskQueue loop = new TaskQueue();
  private final BusyHistory history = new BusyHistory();
  private long nanos;

  private final AsyncHistoryReader reads =
      new AsyncHistoryReader(
          history, new WatchLimits.Slice(SLICE, 1 << 20), Runnable::run, () -> nanos);

  @Test
  void loopThatWasLate_nextSlice_waitsSixteenTimesAsLong() {
    readWithTheLoopLateBy(Duration.ofMillis(1));

    assertThat(waitOfTheNextSlice().toMillis()).isBetween(16L, 18L);
  }

  @Test
  void loopThatWasVeryLate_nextSlice_waitsThirtyMilliseconds() {
    readWithTheLoopLateBy(Duration.ofHours(1));

    assertThat(waitOfTheNextSlice().toMillis()).isBetween(30L, 32L);
  }

  @Test
  void halfASliceWrittenConcurrently_nextSlice_waitsNoLonger() {
    history.writes = 50;
    readWithTheLoopLateBy(Duration.ofHours(1));

    assertThat(waitOfTheNextSlice().toMillis()).isBetween(10L, 12L);
  }

  @Test
  void halfASliceWrittenSinceTheLast_nextSlice_doesNotWait() {
    readWithTheLoopLateBy(Duration.ofHours(1));
    history.head += SLICE / 2;

    assertThat(waitOfTheNextSlice().toMillis()).isLessThan(3);
  }

  @Test
  void firstSlice_read_doesNotWait() {
    assertThat(waitOfTheNextSlice().toMillis()).isLessThan(3);
  }

  private Duration waitOfTheNextSlice() {
    long startNanos = nanos;
    readWithTheLoopLateBy(Duration.ZERO);
    return Duration.ofNanos(nanos - startNanos);
  }

  private void readWithTheLoopLateBy(Duration lateness) {
    reads.read(2, 1, loop, _ -> {});
    nanos += lateness.toNanos();
    assertThat(loop.runOne()).isTrue();
  }

  /// A history that grows by `writes` revisions each time its current revision is read.
  private final class BusyHistory implements HistorySource {
    private int writes;
    private long head = 10_000;

    @Override
    public long currentRevision() {
      nanos += TimeUnit.MILLISECONDS.toNanos(1);
      head += writes;
      return head;
    }

    @Override
    public Slice read(long from, int maxEvents, long maxBytes) {
      List<ChangeSet> changes = new ArrayList<>();
      for (int i = 0; i < maxEvents; i++) {
        changes.add(new ChangeSet(from + i, List.of()));
      }
      return new Slice.Read(changes);
    }

    @Override
    public OpenResult open(long revision, PrevKvMode prevKvMode) {
      throw new UnsupportedOperationException("no revision is large");
    }
  }
}
