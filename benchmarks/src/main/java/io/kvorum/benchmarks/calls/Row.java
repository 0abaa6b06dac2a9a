package io.kvorum.benchmarks.calls;

import io.kvorum.benchmarks.load.ProcessUsage;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.random.RandomGenerator;

/// What one row of the results measures.
///
/// @param via the interface or the tool
/// @param baseline etcd or its tool, if it has a counterpart
record Row(
    String call,
    String via,
    String store,
    int clients,
    Call.Scope scope,
    Check check,
    Side kvorum,
    Optional<Side> baseline) {
  /// One of the two things that a row compares.
  ///
  /// @param pid the process whose CPU time is measured
  record Side(long pid, Task task) {
    static final long NO_PROCESS = 0;

    /// Returns NaN if there is no process to measure.
    double cpuSeconds() throws IOException {
      return pid == NO_PROCESS ? Double.NaN : ProcessUsage.of(pid).cpuSeconds();
    }

    /// Returns the CPU time of the JIT compilers of that process, and of this one.
    double compilerSeconds() throws IOException {
      long clientPid = ProcessHandle.current().pid();
      return compilerSeconds(clientPid)
          + (pid == NO_PROCESS || pid == clientPid ? 0 : compilerSeconds(pid));
    }

    private static double compilerSeconds(long pid) throws IOException {
      return ProcessUsage.cpuSecondsByThread(pid).entrySet().stream()
          .filter(thread -> thread.getKey().contains("CompilerThre")) // Linux cuts the names
          .mapToDouble(Map.Entry::getValue)
          .sum();
    }
  }

  @FunctionalInterface
  interface Task {
    List<? extends Response<?>> run(int client, RandomGenerator random) throws Exception;
  }

  String name() {
    return "%s; %s; %s; %d".formatted(call, via, store, clients);
  }
}
