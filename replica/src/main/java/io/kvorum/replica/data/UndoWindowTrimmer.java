package io.kvorum.replica.data;

import io.kvorum.common.DiskBudget;
import io.kvorum.mvcc.MvccStore;
import io.kvorum.mvcc.ReadTxn;
import io.kvorum.mvcc.RevisionOutOfRangeException;
import io.kvorum.mvcc.UndoWindow;
import io.kvorum.mvcc.rocks.RevisionMetadata;
import io.kvorum.replica.proto.peer.HealthReport;
import io.kvorum.replica.proto.peer.HealthReport.UndoWindow.Limit;
import java.time.Duration;
import java.time.InstantSource;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.LongUnaryOperator;
import java.util.function.Supplier;

/// Keeps this member's [UndoWindow] within its duration and size, and gives it up before the disk
/// fills (decision 25).
///
/// Every trim costs a flush, so the window may last a sixteenth longer than its duration, and is
/// cut to a sixteenth below its size. [#tick] runs on the `clock` thread and performs no I/O. At
/// most one trim is in flight. [#report] is thread-safe.
public final class UndoWindowTrimmer {
  private static final long ALL = Long.MAX_VALUE;
  private static final long MAX_SCANNED_REVISIONS = 200_000;
  private static final int SLACK_DIVISOR = 16;
  private static final Duration MIN_INTERVAL = Duration.ofSeconds(1);
  private static final Duration MAX_INTERVAL = Duration.ofMinutes(1);

  /// A hold lasts between one and two of these.
  private static final Duration HOLD_INTERVAL = Duration.ofMinutes(1);

  private final MvccStore store;
  private final Limits limits;
  private final Supplier<DiskSpace> disk;
  private final InstantSource clock;
  private final Executor executor;
  private final ExpiryClock expiry;
  private CompletableFuture<Void> pending = CompletableFuture.completedFuture(null);
  private long lastTrimNanos;
  private long lastHoldNanos;
  private boolean wasOutOfSpace;
  private volatile Start start = new Start(0, 0);
  private volatile Limit limit = Limit.TIME;

  /// The configured extent of the window.
  ///
  /// @param holdBytes by how much a running rollback can exceed `maxBytes`
  /// @param backupBytes the disk space to leave for a backup, given the size of the store
  public record Limits(
      Duration duration, long maxBytes, long holdBytes, LongUnaryOperator backupBytes) {
    public boolean isEnabled() {
      return duration.isPositive() && maxBytes > 0;
    }
  }

  /// @param firstChangeMillis the time of the revision after it, or 0 if that is unknown
  private record Start(long revision, long firstChangeMillis) {}

  /// @param executor runs the searches of the history
  public UndoWindowTrimmer(
      MvccStore store,
      Limits limits,
      Supplier<DiskSpace> disk,
      InstantSource clock,
      Executor executor,
      long nowNanos) {
    this.store = store;
    this.limits = limits;
    this.disk = disk;
    this.clock = clock;
    this.executor = executor;
    this.expiry = new ExpiryClock(clock, limits.duration());
    this.lastTrimNanos = nowNanos - MAX_INTERVAL.toNanos();
    this.lastHoldNanos = nowNanos;
  }

  /// Called a few times per second.
  public void tick(long nowNanos) {
    if (!pending.isDone()) {
      return;
    }
    pending.join();
    if (nowNanos - lastHoldNanos >= HOLD_INTERVAL.toNanos()) {
      lastHoldNanos = nowNanos;
      store.undoWindow().expireHolds();
    }
    long diskBytes = diskLimitBytes();
    if (isDue(Duration.ofNanos(nowNanos - lastTrimNanos), diskBytes)) {
      lastTrimNanos = nowNanos;
      wasOutOfSpace = diskBytes == 0;
      run(txn -> trim(txn, diskBytes, expiry.millis(nowNanos, () -> lastPlausibleTime(txn))));
    } else if (start.revision() != oldest() && store.currentRevision() > oldest()) {
      run(this::readStart);
    }
  }

  private boolean isDue(Duration elapsed, long diskBytes) {
    if (elapsed.compareTo(MIN_INTERVAL) < 0) {
      return false;
    }
    return elapsed.compareTo(MAX_INTERVAL) >= 0
        || (limits.isEnabled()
            && elapsed.compareTo(limits.duration().dividedBy(SLACK_DIVISOR)) >= 0)
        || store.undoWindow().bytes() > (limits.isEnabled() ? limits.maxBytes() : 0)
        || store.undoWindow().bytes() > diskBytes
        || (diskBytes == 0) != wasOutOfSpace;
  }

  /// The window may take half of the space that nothing else needs. The other half absorbs the
  /// writes that arrive while a trim is being reclaimed.
  private long diskLimitBytes() {
    DiskSpace space = disk.get();
    if (!space.isKnown()) {
      return ALL;
    }
    long neededBytes =
        DiskBudget.headroomBytes(space.reserveBytes())
            + limits.backupBytes().applyAsLong(store.sizeBytes());
    return space.isNearlyFull()
        ? 0
        : Math.max(0, space.freeBytes() - neededBytes + store.undoWindow().bytes()) / 2;
  }

  private void run(Consumer<ReadTxn> task) {
    pending =
        CompletableFuture.runAsync(
            () -> {
              try (ReadTxn txn = store.read()) {
                task.accept(txn);
              } catch (RevisionOutOfRangeException e) {
                // The window has moved meanwhile, so the next run starts over.
              }
            },
            executor);
  }

  private void trim(ReadTxn txn, long diskBytes, long nowMillis) {
    UndoWindow window = store.undoWindow();
    long byDisk = -1;
    if (diskBytes == 0) {
      byDisk = ALL;
    } else if (window.bytes() > diskBytes) {
      byDisk = txn.undoWindowStartFor(diskBytes - diskBytes / SLACK_DIVISOR);
    }
    long maxBytes = limits.isEnabled() ? limits.maxBytes() : 0;
    long byHolds = txn.undoWindowStartFor(maxBytes + Math.min(limits.holdBytes(), ALL - maxBytes));
    long wanted = ALL;
    if (limits.isEnabled()) {
      long byTime = lastRevisionAt(txn, nowMillis - limits.duration().toMillis());
      long bySize =
          window.bytes() > maxBytes
              ? txn.undoWindowStartFor(maxBytes - maxBytes / SLACK_DIVISOR)
              : -1;
      wanted = Math.max(byTime, bySize);
      if (byDisk > wanted) {
        limit = Limit.DISK;
      } else if (bySize > byTime) {
        limit = Limit.SIZE;
      } else if (byTime > oldest()) {
        limit = Limit.TIME;
      }
    }
    window.trim(wanted, Math.max(byDisk, byHolds));
  }

  /// Returns the time of the last write, unless a jump of the clock may have just preceded it.
  private long lastPlausibleTime(ReadTxn txn) {
    long lastMillis = timeOf(txn, txn.currentRevision());
    long durationMillis = limits.duration().toMillis();
    long expired = lastRevisionAt(txn, lastMillis - durationMillis);
    boolean hasJump =
        expired > 0
            && expired < txn.currentRevision()
            && timeOf(txn, expired + 1) - timeOf(txn, expired) > durationMillis;
    return hasJump ? timeOf(txn, expired) : lastMillis;
  }

  /// Returns the revision that was current at a time, or −1 if all retained changes are later. A
  /// revision without a time counts as earlier.
  private long lastRevisionAt(ReadTxn txn, long timeMillis) {
    long first = oldest();
    if (txn.timeDecreaseRevision() > first) {
      return scanForward(txn, first, timeMillis);
    }
    long low = first;
    long high = txn.currentRevision();
    while (low < high) {
      long middle = high - (high - low) / 2;
      if (timeOf(txn, middle) <= timeMillis) {
        low = middle;
      } else {
        high = middle - 1;
      }
    }
    return low > first ? low : -1;
  }

  /// Timestamps can be out of order, so this scans instead of bisecting, and skips future ones.
  private long scanForward(ReadTxn txn, long first, long timeMillis) {
    long futureMillis = clock.millis() + RevisionMetadata.MAX_SKEW_MILLIS;
    long last = Math.min(txn.currentRevision(), first + MAX_SCANNED_REVISIONS);
    long expired = -1;
    for (long revision = first + 1; revision <= last; revision++) {
      long millis = timeOf(txn, revision);
      if (millis <= timeMillis) {
        expired = revision;
      } else if (millis <= futureMillis) {
        break;
      }
    }
    return expired;
  }

  private static long timeOf(ReadTxn txn, long revision) {
    return txn.metadata(revision).map(RevisionMetadata::timeMillis).orElse(0L);
  }

  private void readStart(ReadTxn txn) {
    long revision = oldest();
    start = new Start(revision, timeOf(txn, revision + 1));
  }

  private long oldest() {
    return Math.max(1, store.undoWindow().start());
  }

  /// Describes the window from memory.
  public HealthReport.UndoWindow report() {
    Start known = start;
    HealthReport.UndoWindow.Builder report =
        HealthReport.UndoWindow.newBuilder()
            .setOldestRevision(oldest())
            .setSizeBytes(store.undoWindow().bytes())
            .setLimit(limits.isEnabled() ? limit : Limit.DISABLED);
    if (known.revision() == report.getOldestRevision() && known.firstChangeMillis() > 0) {
      report.setAgeMillis(Math.max(0, clock.millis() - known.firstChangeMillis()));
    }
    return report.build();
  }
}
