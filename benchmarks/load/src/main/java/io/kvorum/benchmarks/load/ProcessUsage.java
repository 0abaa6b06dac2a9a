package io.kvorum.benchmarks.load;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;

/// The CPU time and memory usage of a process, as reported by Linux.
///
/// @param cpuSeconds CPU time since the process started
/// @param residentBytes the current RSS
/// @param peakBytes the peak RSS since the last [#resetPeak] or process start
public record ProcessUsage(double cpuSeconds, long residentBytes, long peakBytes) {
  private static final double TICKS_PER_SECOND = 100; // USER_HZ, which is 100 on all common systems
  private static final int UTIME_INDEX = 11; // index in `stat`, after the command name
  private static final int STIME_INDEX = 12;
  private static final Duration IDLE_WINDOW = Duration.ofSeconds(1);
  private static final double IDLE_CPU_SECONDS = 0.05;
  private static final Duration IDLE_TIMEOUT = Duration.ofMinutes(10);

  public static ProcessUsage of(long pid) throws IOException {
    Path procDirectory = Path.of("/proc", Long.toString(pid));
    return new ProcessUsage(
        cpuSeconds(Files.readString(procDirectory.resolve("stat"))),
        readStatus(procDirectory, "VmRSS:") << 10,
        readStatus(procDirectory, "VmHWM:") << 10);
  }

  /// Returns CPU seconds by thread name, summing threads whose names differ only in a numeric
  /// suffix.
  public static Map<String, Double> cpuSecondsByThread(long pid) throws IOException {
    Map<String, Double> seconds = new TreeMap<>();
    for (Path thread : threads(pid)) {
      try {
        String stat = Files.readString(thread.resolve("stat"));
        String name = stat.substring(stat.indexOf('(') + 1, stat.lastIndexOf(')'));
        seconds.merge(name.replaceAll("[-#]?\\d+$", ""), cpuSeconds(stat), Double::sum);
      } catch (IOException e) {
        // The thread has exited, before its file was opened or afterward.
      }
    }
    return seconds;
  }

  /// Returns how often each running thread of these processes has blocked and been woken up.
  public static Map<Path, Long> wakeUpsByThread(List<Long> pids) throws IOException {
    Map<Path, Long> counts = new TreeMap<>();
    for (long pid : pids) {
      for (Path thread : threads(pid)) {
        try {
          counts.put(thread, readStatus(thread, "voluntary_ctxt_switches:"));
        } catch (NoSuchFileException e) {
          // The thread just exited.
        }
      }
    }
    return counts;
  }

  private static List<Path> threads(long pid) throws IOException {
    try (Stream<Path> tasks = Files.list(Path.of("/proc", Long.toString(pid), "task"))) {
      return tasks.toList();
    }
  }

  private static double cpuSeconds(String stat) {
    String[] fields = stat.substring(stat.lastIndexOf(')') + 2).split(" ", -1);
    return (Long.parseLong(fields[UTIME_INDEX]) + Long.parseLong(fields[STIME_INDEX]))
        / TICKS_PER_SECOND;
  }

  /// Returns a copy with the earlier CPU time subtracted.
  public ProcessUsage minusCpuSeconds(double cpuSecondsBefore) {
    return new ProcessUsage(cpuSeconds - cpuSecondsBefore, residentBytes, peakBytes);
  }

  /// Returns the combined usage of two processes.
  public ProcessUsage plus(ProcessUsage other) {
    return new ProcessUsage(
        cpuSeconds + other.cpuSeconds,
        residentBytes + other.residentBytes,
        peakBytes + other.peakBytes);
  }

  /// Returns the bytes that a process has read from block devices, rather than the page cache.
  public static long deviceBytesRead(long pid) throws IOException {
    return readField(Path.of("/proc", Long.toString(pid), "io"), "read_bytes:");
  }

  private static long readStatus(Path procDirectory, String name) throws IOException {
    return readField(procDirectory.resolve("status"), name);
  }

  private static long readField(Path file, String name) throws IOException {
    for (String line : Files.readAllLines(file)) {
      if (line.startsWith(name)) {
        return Long.parseLong(line.replaceAll("\\D", ""));
      }
    }
    throw new IOException("no " + name + " in " + file);
  }

  /// Resets the peak to the current RSS.
  public static void resetPeak(long pid) throws IOException {
    Files.writeString(Path.of("/proc", Long.toString(pid), "clear_refs"), "5");
  }

  /// Returns the combined usage of several processes.
  public static ProcessUsage of(List<Long> pids) {
    ProcessUsage total = new ProcessUsage(0, 0, 0);
    for (long pid : pids) {
      try {
        total = total.plus(of(pid));
      } catch (IOException e) {
        throw new UncheckedIOException("process " + pid + " cannot be measured", e);
      }
    }
    return total;
  }

  /// Waits until a process has finished its background work and uses less than 5% of a core.
  public static void awaitIdle(long pid) throws IOException, InterruptedException {
    for (long window = 0; window < IDLE_TIMEOUT.dividedBy(IDLE_WINDOW); window++) {
      double before = of(pid).cpuSeconds();
      Thread.sleep(IDLE_WINDOW);
      if (of(pid).cpuSeconds() - before < IDLE_CPU_SECONDS) {
        return;
      }
    }
    throw new IOException("process " + pid + " does not become idle");
  }
}
