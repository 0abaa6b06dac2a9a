package io.kvorum.benchmarks.probe;

import java.util.concurrent.Callable;

/// Measures one step, and prints `name,wall nanoseconds,CPU nanoseconds`. The CPU time is that of
/// the whole process, including the JIT compiler and the garbage collector.
final class Stopwatch {
  private static final int LATER_STARTS = 20;

  private final long startCpuNanos = cpuNanos();
  private final long startNanos = System.nanoTime();

  /// Starts and closes a server repeatedly. This JVM must not have loaded it yet.
  static void measureStarts(Callable<AutoCloseable> start) throws Exception {
    for (int i = 0; i <= LATER_STARTS; i++) {
      Stopwatch starting = new Stopwatch();
      AutoCloseable server = start.call();
      starting.print(i == 0 ? "First start" : "Later start");
      Stopwatch closing = new Stopwatch();
      server.close();
      closing.print("Close");
    }
  }

  void print(String step) {
    long wallNanos = System.nanoTime() - startNanos;
    long cpuNanos = cpuNanos() - startCpuNanos;
    System.out.println(step + "," + wallNanos + "," + cpuNanos);
  }

  private static long cpuNanos() {
    return ProcessHandle.current().info().totalCpuDuration().orElseThrow().toNanos();
  }
}
