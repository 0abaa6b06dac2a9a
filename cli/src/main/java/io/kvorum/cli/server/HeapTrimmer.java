package io.kvorum.cli.server;

import com.sun.management.HotSpotDiagnosticMXBean;
import java.lang.management.ManagementFactory;
import java.lang.management.MemoryPoolMXBean;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.LongSupplier;

/// Requests full collections, so that the heap stays proportional to the live data (decision 21).
///
/// The serial collector does not collect the old generation until the heap has reached its maximum
/// size, and only a full collection returns memory to the operating system. Other collectors need
/// no help. Confined to the `heap-trimmer` thread.
final class HeapTrimmer {
  private static final String SERIAL_OLD_GENERATION = "Tenured Gen";
  private static final String MAX_FREE_PERCENT_OPTION = "MaxHeapFreeRatio";
  private static final long SAMPLE_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

  /// The old generation is collected once it has doubled and has grown by at least this much.
  private static final long BURST_GROWTH_BYTES = 96L << 20;

  /// Less growth than that is collected this long after the previous collection.
  private static final long QUIET_INTERVAL_NANOS = TimeUnit.MINUTES.toNanos(1);

  /// Less growth than this is not worth a pause.
  private static final long MIN_GROWTH_BYTES = 4L << 20;

  private long lastCollectionNanos;

  /// Whether the last collection ran during a burst, which leaves the heap larger than necessary.
  private boolean wasBurst;

  HeapTrimmer(long nowNanos) {
    this.lastCollectionNanos = nowNanos;
  }

  static void start(LongSupplier nanoClock) {
    Thread.ofPlatform().name("heap-trimmer").daemon().start(() -> run(nanoClock));
  }

  private static void run(LongSupplier nanoClock) {
    LockSupport.parkNanos(SAMPLE_INTERVAL_NANOS); // keeps JMX off the startup path
    ManagementFactory.getMemoryPoolMXBeans().stream()
        .filter(pool -> pool.getName().equals(SERIAL_OLD_GENERATION))
        .findAny()
        .ifPresent(pool -> trimForever(pool, nanoClock));
  }

  private static void trimForever(MemoryPoolMXBean oldGeneration, LongSupplier nanoClock) {
    HeapTrimmer trimmer = new HeapTrimmer(nanoClock.getAsLong());
    while (true) {
      LockSupport.parkNanos(SAMPLE_INTERVAL_NANOS);
      long liveBytes = oldGeneration.getCollectionUsage().getUsed();
      if (trimmer.sample(nanoClock.getAsLong(), liveBytes, oldGeneration.getUsage().getUsed())) {
        if (trimmer.wasBurst) {
          collectWithoutShrinking();
        } else {
          System.gc();
        }
      }
    }
  }

  /// A burst would fault the released pages back in at once, which doubles the cost of collecting.
  private static void collectWithoutShrinking() {
    HotSpotDiagnosticMXBean vm = ManagementFactory.getPlatformMXBean(HotSpotDiagnosticMXBean.class);
    String configured = vm.getVMOption(MAX_FREE_PERCENT_OPTION).getValue();
    vm.setVMOption(MAX_FREE_PERCENT_OPTION, "100");
    System.gc();
    vm.setVMOption(MAX_FREE_PERCENT_OPTION, configured);
  }

  /// Records a sample of the old generation and returns whether to collect it now.
  ///
  /// @param liveBytes its usage after the last full collection
  /// @param usedBytes its current usage
  boolean sample(long nowNanos, long liveBytes, long usedBytes) {
    long growthBytes = usedBytes - liveBytes;
    boolean isBurst = growthBytes >= Math.max(BURST_GROWTH_BYTES, liveBytes);
    boolean isOverdue =
        nowNanos - lastCollectionNanos >= QUIET_INTERVAL_NANOS
            && (wasBurst || growthBytes >= Math.max(MIN_GROWTH_BYTES, liveBytes / 8));
    if (!isBurst && !isOverdue) {
      return false;
    }
    lastCollectionNanos = nowNanos;
    wasBurst = isBurst;
    return true;
  }
}
