package io.kvorum.server.health.metrics;

import com.sun.management.OperatingSystemMXBean;
import com.sun.management.UnixOperatingSystemMXBean;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;

/// Exports OS-level process metrics. Values that the OS does not provide are reported as 0.
final class ProcessMetrics {
  private static final Path STATM_PATH = Path.of("/proc/self/statm");
  private static final long PAGE_BYTES = 4096;
  private static final int VIRTUAL_COLUMN = 0;
  private static final int RESIDENT_COLUMN = 1;

  private ProcessMetrics() {}

  static void register(Meters meters) {
    meters.gauge(
        "process_resident_memory_bytes",
        "Resident memory in bytes.",
        () -> memoryBytes(RESIDENT_COLUMN));
    meters.gauge(
        "process_virtual_memory_bytes",
        "Virtual memory in bytes.",
        () -> memoryBytes(VIRTUAL_COLUMN));
    meters.functionCounter(
        "process_cpu_seconds_total", "CPU time in seconds.", ProcessMetrics::cpuSeconds);
    meters.gauge("process_open_fds", "Open file descriptors.", ProcessMetrics::openFiles);
    meters.gauge(
        "process_max_fds", "Maximum number of open file descriptors.", ProcessMetrics::maxFiles);
    meters.gauge("os_fd_used", "Open file descriptors.", ProcessMetrics::openFiles);
    meters.gauge(
        "os_fd_limit", "Maximum number of open file descriptors.", ProcessMetrics::maxFiles);
    meters.gauge(
        "process_start_time_seconds",
        "Start time of the process in seconds since the epoch.",
        () -> ManagementFactory.getRuntimeMXBean().getStartTime() / 1e3);
    meters.gauge(
        "jvm_memory_heap_used_bytes",
        "Heap in use.",
        () -> ManagementFactory.getMemoryMXBean().getHeapMemoryUsage().getUsed());
  }

  private static double memoryBytes(int column) {
    try {
      String pages = Files.readString(STATM_PATH).strip().split(" ", -1)[column];
      return Long.parseLong(pages) * (double) PAGE_BYTES;
    } catch (IOException e) {
      return 0; // no procfs on this platform
    }
  }

  private static double cpuSeconds() {
    return ManagementFactory.getOperatingSystemMXBean() instanceof OperatingSystemMXBean system
        ? system.getProcessCpuTime() / 1e9
        : 0;
  }

  private static double openFiles() {
    return ManagementFactory.getOperatingSystemMXBean() instanceof UnixOperatingSystemMXBean unix
        ? unix.getOpenFileDescriptorCount()
        : 0;
  }

  private static double maxFiles() {
    return ManagementFactory.getOperatingSystemMXBean() instanceof UnixOperatingSystemMXBean unix
        ? unix.getMaxFileDescriptorCount()
        : 0;
  }
}
