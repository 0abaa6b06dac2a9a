package io.kvorum.cli.server;

import java.lang.management.GarbageCollectorMXBean;
import java.lang.management.ManagementFactory;
import java.lang.ref.Reference;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.IntConsumer;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Halts a JVM that does almost nothing but collect garbage (decision 41).
///
/// The serial collector has no overhead limit: as long as each full collection frees a few bytes,
/// it never throws `OutOfMemoryError`, and the member stays frozen instead of being restarted.
///
/// The watchdog counts samples, not time. A process that is suspended during a collection reports
/// one very long pause, which is only one sample. A busy host stretches pauses too, but does not
/// fill the heap. It belongs to the program, because a [Member] never ends its JVM. Owned by the
/// thread `gc-watchdog`, which does not allocate while it samples.
final class GcWatchdog {
  private static final Logger log = LoggerFactory.getLogger(GcWatchdog.class);

  private static final long SAMPLE_NANOS = TimeUnit.SECONDS.toNanos(1);
  private static final double MAX_GC_SHARE = 0.9;
  private static final double FULL_HEAP_SHARE = 0.75;

  /// By how many the bad samples must outnumber the good ones.
  private static final int MAX_STRIKES = 10;

  /// Heap that is released before the log line is written, so that writing it can make progress.
  private static final int RESERVE_BYTES = 1 << 20;

  private int strikes;

  /// Starts the thread.
  ///
  /// @param halt ends the process with the given status
  static void start(LongSupplier nanoClock, IntConsumer halt) {
    Thread.ofPlatform()
        .name("gc-watchdog")
        .daemon()
        .start(
            () -> {
              new GcWatchdog().awaitThrashing(nanoClock);
              try {
                log.atError()
                    .addKeyValue("max-heap-bytes", Runtime.getRuntime().maxMemory())
                    .addKeyValue("remedy", "give the member more memory, or reduce its load")
                    .addKeyValue("status", FatalErrors.EXIT_BROKEN_PROGRAM)
                    .log(
                        "the heap is full and garbage collection takes all time, the member stops");
              } finally {
                halt.accept(FatalErrors.EXIT_BROKEN_PROGRAM);
              }
            });
  }

  private void awaitThrashing(LongSupplier nanoClock) {
    byte[] reserve = new byte[RESERVE_BYTES];
    try {
      sampleUntilThrashing(nanoClock);
    } finally {
      Reference.reachabilityFence(reserve);
    }
  }

  private void sampleUntilThrashing(LongSupplier nanoClock) {
    LockSupport.parkNanos(SAMPLE_NANOS); // keeps the loading of JMX out of the member's start
    GarbageCollectorMXBean[] collectors =
        ManagementFactory.getGarbageCollectorMXBeans().stream()
            .filter(collector -> !collector.getName().endsWith("Cycles")) // concurrent, no pauses
            .toArray(GarbageCollectorMXBean[]::new);
    Runtime heap = Runtime.getRuntime();
    long sinceNanos = nanoClock.getAsLong();
    long sinceGcNanos = gcNanos(collectors);
    boolean isThrashing = false;
    while (!isThrashing) {
      LockSupport.parkNanos(SAMPLE_NANOS);
      long nowNanos = nanoClock.getAsLong();
      long gcNanos = gcNanos(collectors);
      isThrashing =
          sample(
              (double) (gcNanos - sinceGcNanos) / (nowNanos - sinceNanos),
              (double) (heap.totalMemory() - heap.freeMemory()) / heap.maxMemory());
      sinceNanos = nowNanos;
      sinceGcNanos = gcNanos;
    }
  }

  private static long gcNanos(GarbageCollectorMXBean[] collectors) {
    long millis = 0;
    for (GarbageCollectorMXBean collector : collectors) {
      millis += collector.getCollectionTime();
    }
    return TimeUnit.MILLISECONDS.toNanos(millis);
  }

  /// Records a sample, and returns whether the JVM is thrashing.
  ///
  /// @param gcShare the share of the time since the last sample that collections took
  /// @param heapShare the share of the maximum heap that is in use
  boolean sample(double gcShare, double heapShare) {
    boolean isBad = gcShare >= MAX_GC_SHARE && heapShare >= FULL_HEAP_SHARE;
    strikes = isBad ? strikes + 1 : Math.max(0, strikes - 1);
    return strikes >= MAX_STRIKES;
  }
}
