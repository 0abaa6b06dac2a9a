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

/// Halts the JVM when it spends nearly all of its time in garbage collection (decision 21).
///
/// The serial collector has no GC overhead limit: as long as each full collection frees a few
/// bytes, it never throws `OutOfMemoryError`, and the member hangs instead of being restarted.
///
/// The watchdog counts samples rather than elapsed time, so a process suspended during a collection
/// contributes only one bad sample, however long the pause. A busy host also lengthens pauses, but
/// does not fill the heap. The watchdog is started by [ServerCommand] because a member never exits
/// the JVM. Confined to the `gc-watchdog` thread, which does not allocate while sampling.
final class GcWatchdog {
  private static final Logger log = LoggerFactory.getLogger(GcWatchdog.class);

  private static final long SAMPLE_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(1);
  private static final double MAX_GC_RATIO = 0.9;
  private static final double FULL_HEAP_RATIO = 0.75;

  /// The process is halted once bad samples outnumber good ones by this many.
  private static final int BAD_SAMPLE_THRESHOLD = 10;

  /// Heap headroom, released just before logging so that the log call can allocate.
  private static final int RESERVE_BYTES = 1 << 20;

  private int badSampleCount;

  /// Starts the watchdog thread.
  ///
  /// @param halt halts the process with the given exit status
  static void start(LongSupplier nanoClock, IntConsumer halt) {
    Thread.ofPlatform()
        .name("gc-watchdog")
        .daemon()
        .start(() -> {
          new GcWatchdog().awaitThrashing(nanoClock);
          try {
            log.atError()
                .addKeyValue("max-heap-bytes", Runtime.getRuntime().maxMemory())
                .addKeyValue("remedy", "increase the member's memory or reduce its load")
                .addKeyValue("status", FatalErrorHandler.EXIT_INTERNAL_ERROR)
                .log(
                    "the heap is full and the JVM is thrashing in garbage collection; stopping member");
          } finally {
            halt.accept(FatalErrorHandler.EXIT_INTERNAL_ERROR);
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
    LockSupport.parkNanos(SAMPLE_INTERVAL_NANOS); // keeps JMX class loading off the startup path
    ImmediateExit.prepare();
    GarbageCollectorMXBean[] collectors =
        ManagementFactory.getGarbageCollectorMXBeans().stream()
            .filter(collector -> !collector.getName().endsWith("Cycles")) // concurrent, no pauses
            .toArray(GarbageCollectorMXBean[]::new);
    Runtime runtime = Runtime.getRuntime();
    long lastNanos = nanoClock.getAsLong();
    long lastGcNanos = gcNanos(collectors);
    boolean isThrashing = false;
    while (!isThrashing) {
      LockSupport.parkNanos(SAMPLE_INTERVAL_NANOS);
      long nowNanos = nanoClock.getAsLong();
      long gcNanos = gcNanos(collectors);
      isThrashing =
          sample(
              (double) (gcNanos - lastGcNanos) / (nowNanos - lastNanos),
              (double) (runtime.totalMemory() - runtime.freeMemory()) / runtime.maxMemory());
      lastNanos = nowNanos;
      lastGcNanos = gcNanos;
    }
  }

  private static long gcNanos(GarbageCollectorMXBean[] collectors) {
    long millis = 0;
    for (GarbageCollectorMXBean collector : collectors) {
      millis += collector.getCollectionTime();
    }
    return TimeUnit.MILLISECONDS.toNanos(millis);
  }

  /// Records a sample and returns whether the JVM is thrashing.
  ///
  /// @param gcRatio the fraction of time spent in GC since the previous sample
  /// @param heapRatio the fraction of the maximum heap in use
  boolean sample(double gcRatio, double heapRatio) {
    boolean isBad = gcRatio >= MAX_GC_RATIO && heapRatio >= FULL_HEAP_RATIO;
    badSampleCount = isBad ? badSampleCount + 1 : Math.max(0, badSampleCount - 1);
    return badSampleCount >= BAD_SAMPLE_THRESHOLD;
  }
}
