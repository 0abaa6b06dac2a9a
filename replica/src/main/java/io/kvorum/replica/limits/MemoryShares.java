package io.kvorum.replica.limits;

import com.sun.management.OperatingSystemMXBean;
import java.lang.management.ManagementFactory;

/// How much memory outside the heap a member uses if its flags do not say so. The amounts depend on
/// the memory of the machine or container, so that a member also fits a small one. The heap takes
/// another quarter (`deploy/distribution/kvorum`).
///
/// @param totalBytes the memory of the machine, or the limit of the container
public record MemoryShares(long totalBytes) {
  private static final long ORDINARY_BYTES = 2L << 30; // if the JVM does not know the size
  private static final long MOST_STORAGE_BYTES = 256L << 20;
  private static final long MOST_NETWORK_BYTES = 128L << 20;
  private static final long USUAL_READ_BYTES = 128L << 20;

  public static MemoryShares ofMachine() {
    return new MemoryShares(
        ManagementFactory.getOperatingSystemMXBean() instanceof OperatingSystemMXBean system
            ? system.getTotalMemorySize()
            : ORDINARY_BYTES);
  }

  public long storageBytes() {
    return Math.min(MOST_STORAGE_BYTES, totalBytes / 8);
  }

  public long networkBytes() {
    return Math.min(MOST_NETWORK_BYTES, totalBytes / 16);
  }

  /// An eighth of a small machine, and a sixteenth of a large one.
  public long readBytes() {
    return Math.max(Math.min(USUAL_READ_BYTES, totalBytes / 8), totalBytes / 16);
  }
}
