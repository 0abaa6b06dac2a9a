package io.kvorum.replica.limits;

import com.sun.management.HotSpotDiagnosticMXBean;
import com.sun.management.OperatingSystemMXBean;
import java.lang.management.ManagementFactory;

/// A member's default off-heap memory budgets, scaled to the memory of the machine or container.
/// The read and network budgets use direct memory; including their safety margin, they stay within
/// the JVM's direct memory limit.
///
/// @param totalBytes the machine's physical memory, or the container's memory limit
/// @param maxDirectBytes the JVM's direct memory limit
/// @param cores the number of processors available to the JVM
public record MemoryDefaults(long totalBytes, long maxDirectBytes, int cores) {
  /// The minimum budget that a member needs to operate.
  public static final long MIN_BUDGET_BYTES = 16L << 20;

  private static final long FALLBACK_TOTAL_BYTES = 2L << 30;
  private static final long STORAGE_BYTES_PER_CORE = 64L << 20;
  private static final long MAX_NETWORK_BYTES = 128L << 20;
  private static final long DEFAULT_READ_BYTES = 128L << 20;

  /// The launcher sets `kvorum.memory.limit`, because the JVM overlooks some limits of cgroups.
  public static MemoryDefaults detect() {
    long totalBytes =
        ManagementFactory.getOperatingSystemMXBean() instanceof OperatingSystemMXBean system
            ? system.getTotalMemorySize()
            : FALLBACK_TOTAL_BYTES;
    return new MemoryDefaults(
        Long.getLong("kvorum.memory.limit", totalBytes),
        maxDirectMemory(),
        Runtime.getRuntime().availableProcessors());
  }

  /// Reads `-XX:MaxDirectMemorySize`, which defaults to the maximum heap size.
  private static long maxDirectMemory() {
    HotSpotDiagnosticMXBean vm = ManagementFactory.getPlatformMXBean(HotSpotDiagnosticMXBean.class);
    long bytes = vm == null ? 0 : Long.parseLong(vm.getVMOption("MaxDirectMemorySize").getValue());
    return bytes > 0 ? bytes : Runtime.getRuntime().maxMemory();
  }

  /// One eighth of total memory, but no more than the cores can put to use. The page cache holds
  /// the rest of the working set, and the kernel can reclaim it.
  public long storageBytes() {
    long maxBytes = Math.clamp(cores, 2, 8) * STORAGE_BYTES_PER_CORE;
    return Math.clamp(totalBytes / 8, MIN_BUDGET_BYTES, maxBytes);
  }

  public long networkBytes() {
    long share = Math.min(totalBytes / 16, maxDirectBytes / 8);
    return Math.clamp(share, MIN_BUDGET_BYTES, MAX_NETWORK_BYTES);
  }

  /// One eighth of total memory on a small machine, one sixteenth on a large one.
  public long readBytes() {
    long share = Math.max(Math.min(DEFAULT_READ_BYTES, totalBytes / 8), totalBytes / 16);
    return Math.max(MIN_BUDGET_BYTES, Math.min(share, maxDirectBytes / 3));
  }
}
