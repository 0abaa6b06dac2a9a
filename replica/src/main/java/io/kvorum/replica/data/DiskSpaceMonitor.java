package io.kvorum.replica.data;

import io.kvorum.common.DiskBudget;
import io.kvorum.common.FileOperations;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Tracks the free space for the data and log directories, and logs when either is nearly full
/// (decision 11).
///
/// [#tick] runs on the `clock` thread and performs no I/O. At most one sample is in flight, so a
/// hung disk holds one background thread. The queries are thread-safe.
public final class DiskSpaceMonitor {
  private static final Logger log = LoggerFactory.getLogger(DiskSpaceMonitor.class);
  private static final Duration SAMPLE_INTERVAL = Duration.ofMillis(250);

  private final Probe dataProbe;
  private final Probe logProbe;
  private final LongSupplier storeBytes;
  private final Runnable flush;
  private final Executor executor;
  private @Nullable CompletableFuture<Samples> pending;
  private long nextSampleNanos;
  private volatile DiskSpace dataSpace = DiskSpace.UNKNOWN;
  private volatile DiskSpace logSpace = DiskSpace.UNKNOWN;

  /// Samples a file system, and can block. The result is empty if that fails.
  interface Probe {
    Optional<DiskSpace.Sample> sample();
  }

  private record Samples(Optional<DiskSpace.Sample> log, Optional<DiskSpace.Sample> data) {}

  /// @param storeBytes supplies the logical size of the store
  /// @param flush starts a flush of the store, which releases log segments
  /// @param executor runs the samples
  public DiskSpaceMonitor(
      DataDirectory directory,
      LongSupplier storeBytes,
      Runnable flush,
      Executor executor,
      long nowNanos) {
    this(
        () -> sample(directory.path()),
        () -> sample(directory.wal()),
        storeBytes,
        flush,
        executor,
        nowNanos);
  }

  DiskSpaceMonitor(
      Probe dataProbe,
      Probe logProbe,
      LongSupplier storeBytes,
      Runnable flush,
      Executor executor,
      long nowNanos) {
    this.dataProbe = dataProbe;
    this.logProbe = logProbe;
    this.storeBytes = storeBytes;
    this.flush = flush;
    this.executor = executor;
    this.nextSampleNanos = nowNanos;
  }

  /// Called a few times per second.
  public void tick(long nowNanos) {
    if (pending != null && pending.isDone()) {
      update(pending.join());
      pending = null;
    }
    if (pending == null && nowNanos - nextSampleNanos >= 0) {
      nextSampleNanos = nowNanos + SAMPLE_INTERVAL.toNanos();
      // The log is sampled first, so that a shared disk that is filling up never looks fuller for
      // the log than for the data.
      pending =
          CompletableFuture.supplyAsync(
              () -> new Samples(logProbe.sample(), dataProbe.sample()), executor);
    }
  }

  private void update(Samples samples) {
    boolean wasOnlyLogFull = isOnlyLogFull();
    long dataReserveBytes = DiskBudget.dataReserveBytes(storeBytes.getAsLong());
    dataSpace = next("data", dataSpace, samples.data(), dataReserveBytes);
    logSpace = next("log", logSpace, samples.log(), DiskBudget.LOG_RESERVE_BYTES);
    if (isOnlyLogFull() && !wasOnlyLogFull) {
      flush.run(); // while writes are rejected, nothing else would trigger one
    }
  }

  private boolean isOnlyLogFull() {
    return logSpace.isNearlyFull() && !dataSpace.isNearlyFull();
  }

  private static DiskSpace next(
      String directory, DiskSpace before, Optional<DiskSpace.Sample> sample, long reserveBytes) {
    DiskSpace after = sample.map(it -> before.next(it, reserveBytes)).orElse(before);
    if (after.isNearlyFull() && !before.isNearlyFull()) {
      log.atWarn()
          .addKeyValue("directory", directory)
          .addKeyValue("free-bytes", after.freeBytes())
          .addKeyValue("needed-bytes", after.recoveryBytes())
          .log("disk is nearly full");
    } else if (before.isNearlyFull() && !after.isNearlyFull()) {
      log.atInfo().addKeyValue("directory", directory).log("disk has room again");
    }
    return after;
  }

  public DiskSpace dataSpace() {
    return dataSpace;
  }

  public DiskSpace logSpace() {
    return logSpace;
  }

  static Optional<DiskSpace.Sample> sample(Path directory) {
    long usableBytes = FileOperations.usableBytes(directory);
    long totalBytes = FileOperations.totalBytes(directory);
    return usableBytes == Long.MAX_VALUE || totalBytes == 0
        ? Optional.empty()
        : Optional.of(new DiskSpace.Sample(usableBytes, totalBytes));
  }
}
