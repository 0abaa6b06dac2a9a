package io.kvorum.raft.log;

import io.kvorum.common.Invariant;
import io.kvorum.common.Threads;
import java.util.concurrent.Executor;
import java.util.function.LongSupplier;

/// Log settings. None of them affects the log's contents.
///
/// @param segmentBytes the capacity of a regular segment, exceeded only to fit an oversized batch
/// @param firstSegmentBytes the capacity of the first segment and of segments created by recovery.
///   Kept small because they must be zero-filled before the member can serve requests
/// @param reserveBytes the size of the ballast file, which is deleted to free space when the disk
///   is full (raft-W11)
/// @param syncMode whether batches are synced
/// @param backgroundExecutor runs work off the `log` thread, such as preallocating the next segment
/// @param nanoClock used to time syncs
/// @param listener notified of syncs
public record LogOptions(
    int segmentBytes,
    int firstSegmentBytes,
    int reserveBytes,
    SyncMode syncMode,
    Executor backgroundExecutor,
    LongSupplier nanoClock,
    DiskListener listener) {
  private static final int MIB = 1 << 20;
  private static final int MIN_SEGMENT_BYTES = 4096;

  /// Whether batches are synced.
  public enum SyncMode {
    /// Every batch is synced before it is reported as durable.
    ALWAYS,
    /// Batches are never synced (`--unsafe-no-fsync`). Any data can be lost on power failure.
    NEVER
  }

  /// Receives disk timings. Called on the `log` thread.
  @FunctionalInterface
  public interface DiskListener {
    /// Called after a batch is synced.
    void onSync(long durationNanos);

    /// Called after the operating system accepts a write.
    default void onWrite(long bytes, long durationNanos) {}
  }

  public LogOptions {
    Invariant.check(
        segmentBytes >= MIN_SEGMENT_BYTES && segmentBytes % Sectors.BYTES == 0,
        "segment size %d is too small or not sector-aligned",
        segmentBytes);
    Invariant.check(
        firstSegmentBytes >= MIN_SEGMENT_BYTES && firstSegmentBytes % Sectors.BYTES == 0,
        "first segment size %d is too small or not sector-aligned",
        firstSegmentBytes);
    Invariant.check(
        reserveBytes >= MIN_SEGMENT_BYTES && reserveBytes % Sectors.BYTES == 0,
        "reserve size %d is too small or not sector-aligned",
        reserveBytes);
  }

  /// Returns the defaults: 16 MiB segments, an fsync per batch, and background work on dedicated
  /// threads.
  public static LogOptions defaults(LongSupplier nanoClock) {
    return new LogOptions(
        16 * MIB,
        MIB,
        4 * MIB,
        SyncMode.ALWAYS,
        Threads.threadPerTask("log-files"),
        nanoClock,
        ignored -> {});
  }

  public LogOptions withSegmentBytes(int bytes) {
    return new LogOptions(
        bytes,
        Math.min(bytes, firstSegmentBytes),
        Math.min(bytes, reserveBytes),
        syncMode,
        backgroundExecutor,
        nanoClock,
        listener);
  }

  public LogOptions withSync(SyncMode mode) {
    return with(mode, backgroundExecutor, nanoClock, listener);
  }

  public LogOptions withBackgroundExecutor(Executor executor) {
    return with(syncMode, executor, nanoClock, listener);
  }

  public LogOptions withNanoClock(LongSupplier clock) {
    return with(syncMode, backgroundExecutor, clock, listener);
  }

  public LogOptions withListener(DiskListener diskListener) {
    return with(syncMode, backgroundExecutor, nanoClock, diskListener);
  }

  private LogOptions with(
      SyncMode mode, Executor executor, LongSupplier clock, DiskListener diskListener) {
    return new LogOptions(
        segmentBytes, firstSegmentBytes, reserveBytes, mode, executor, clock, diskListener);
  }
}
