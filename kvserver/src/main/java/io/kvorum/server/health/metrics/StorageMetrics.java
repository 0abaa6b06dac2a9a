package io.kvorum.server.health.metrics;

import io.kvorum.raft.log.LogOptions;
import io.kvorum.server.health.HealthRecorder;
import io.micrometer.core.instrument.Timer;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.LongSupplier;

/// Latency metrics for WAL writes and fsyncs, backups and defragmentation. Thread-safe.
final class StorageMetrics implements LogOptions.DiskListener {
  private final LongAdder walBytes = new LongAdder();
  private final AtomicInteger activeDefragmentations = new AtomicInteger();
  private final Timer walSync;
  private final Timer walWrite;
  private final Timer defragmentation;
  private final Timer backup;
  private final HealthRecorder health;

  StorageMetrics(Meters meters, HealthRecorder health) {
    this.health = health;
    walSync =
        meters.histogram(
            "etcd_disk_wal_fsync_duration_seconds",
            "Latency of WAL fsyncs in seconds.",
            Meters.exponentialBuckets(Duration.ofMillis(1), 14));
    walWrite =
        meters.histogram(
            "etcd_disk_wal_write_duration_seconds",
            "Latency of WAL writes in seconds.",
            Meters.exponentialBuckets(Duration.ofMillis(1), 14));
    defragmentation =
        meters.histogram(
            "etcd_disk_backend_defrag_duration_seconds",
            "Duration of defragmentation in seconds.",
            Meters.exponentialBuckets(Duration.ofMillis(100), 13));
    backup =
        meters.histogram(
            "etcd_disk_backend_snapshot_duration_seconds",
            "Time to send a backup to a client, in seconds.",
            Meters.exponentialBuckets(Duration.ofMillis(10), 17));
    meters.gauge(
        "etcd_disk_wal_write_bytes_total",
        "Bytes written to the WAL since startup.",
        walBytes::sum);
    meters.gauge(
        "etcd_disk_defrag_inflight",
        "1 while defragmentation is in progress.",
        activeDefragmentations::get);
  }

  @Override
  public void onSync(long durationNanos) {
    walSync.record(durationNanos, TimeUnit.NANOSECONDS);
    health.recordSync(durationNanos);
  }

  @Override
  public void onWrite(long bytes, long durationNanos) {
    walBytes.add(bytes);
    walWrite.record(durationNanos, TimeUnit.NANOSECONDS);
  }

  void recordBackup(long durationNanos) {
    backup.record(durationNanos, TimeUnit.NANOSECONDS);
  }

  Runnable timed(Runnable task, LongSupplier nanoClock) {
    return () -> {
      long startNanos = nanoClock.getAsLong();
      activeDefragmentations.incrementAndGet();
      try {
        task.run();
      } finally {
        activeDefragmentations.decrementAndGet();
        defragmentation.record(nanoClock.getAsLong() - startNanos, TimeUnit.NANOSECONDS);
      }
    };
  }
}
