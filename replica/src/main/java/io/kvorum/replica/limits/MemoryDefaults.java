package io.kvorum.replica.limits;

import com.sun.management.HotSpotDiagnosticMXBean;
import com.sun.management.OperatingSystemMXBean;
import java.lang.management.ManagementFactory;

/// The default off-heap memory budgets of a member. They scale with the machine or container, so
/// that a member also fits a small one. The read and network budgets are direct memory, and
/// together with their safety margin they stay within the JVM's limit for it.
///
/// @param totalBytes the memory of the machine, or the limit of the container
/// @param directLimitBytes the JVM's limit for direct memory
public record MemoryDefaults(long totalBytes, long directLimitBytes) {
  /// The smallest budget with which a member works.
  public static final long MIN_BUDGET_BYTES = 16L << 20;

  private static final long FALLBACK_TOTAL_BYTES = 2L << 30;
  private static final long MAX_STORAGE_BYTES = 256L << 20;
  private static final long MAX_NETWORK_BYTES = 128L << 20;
  private static final long DEFAULT_READ_BYTES = 128L << 20;

  public static MemoryDefaults detect() {
    return new MemoryDefaults(
        ManagementFactory.getOperatingSystemMXBean() instanceof OperatingSystemMXBean system
            ? system.getTotalMemorySize()
            : FALLBACK_TOTAL_BYTES,
        directLimit());
  }

  /// Reads `-XX:MaxDirectMemorySize`, which defaults to the maximum heap size.
  private static long directLimit() {
    HotSpotDiagnosticMXBean vm = ManagementFactory.getPlatformMXBean(HotSpotDiagnosticMXBean.class);
    long bytes = vm == null ? 0 : Long.parseLong(vm.getVMOption("MaxDirectMemorySize").getValue());
    return bytes > 0 ? bytes : Runtime.getRuntime().maxMemory();
  }

  public long storageBytes() {
    return Math.clamp(totalBytes / 8, MIN_BUDGET_BYTES, MAX_STORAGE_BYTES);
  }

  public long networkBytes() {
    long share = Math.min(totalBytes / 16, directLimitBytes / 8);
    return Math.clamp(share, MIN_BUDGET_BYTES, MAX_NETWORK_BYTES);
  }

  /// One eighth of total memory on a small machine, one sixteenth on a large one.
  public long readBytes() {
    long share = Math.max(Math.min(DEFAULT_READ_BYTES, totalBytes / 8), totalBytes / 16);
    return Math.max(MIN_BUDGET_BYTES, Math.min(share, directLimitBytes / 3));
  }
}
