package io.kvorum.cli.command;

import java.io.File;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;

/// The user's command of `lock`, `watch`, or `promote`. As with etcdctl, it inherits every file
/// descriptor of the caller except stdin.
///
/// @param exitCode completes with 128 plus the number of the signal, if one has ended the process
public record ChildProcess(ProcessHandle handle, CompletableFuture<Integer> exitCode) {
  private static final String SAVED_PREFIX = "_KVORUM_CALLER_";
  private static final long POLL_NANOS = 5_000_000;

  /// Runs `command`, and returns its exit code.
  ///
  /// @param variables added to the inherited environment
  public static int run(List<String> command, Map<String, String> variables) {
    return start(command, variables).exitCode().join();
  }

  /// Like [#run], but does not wait.
  public static ChildProcess start(List<String> command, Map<String, String> variables) {
    try {
      if (!CallerDescriptors.inherited().isEmpty()) {
        return PosixSpawn.start(command, variables);
      }
      ProcessBuilder builder =
          new ProcessBuilder(command).inheritIO().redirectInput(new File("/dev/null"));
      restoreCallerVariables(builder.environment());
      builder.environment().putAll(variables);
      Process process = builder.start();
      return new ChildProcess(process.toHandle(), process.onExit().thenApply(Process::exitValue));
    } catch (IOException e) {
      throw new CommandException(String.valueOf(e.getMessage()));
    }
  }

  /// Returns this process and its descendants. One whose parent has exited can no longer be found.
  public List<ProcessHandle> processes() {
    return withDescendants(handle).toList();
  }

  /// Waits for processes to exit. Those that still run once `deadline` has completed get SIGKILL,
  /// along with their descendants.
  public static void awaitOrKill(List<ProcessHandle> processes, Future<?> deadline) {
    while (!deadline.isDone() && processes.stream().anyMatch(ChildProcess::isRunning)) {
      LockSupport.parkNanos(POLL_NANOS);
    }
    processes.stream()
        .filter(ProcessHandle::isAlive)
        .flatMap(ChildProcess::withDescendants)
        .toList()
        .forEach(ProcessHandle::destroyForcibly);
  }

  /// An orphan that nobody reaps, as in many containers, stays alive, but has no command line.
  private static boolean isRunning(ProcessHandle process) {
    return process.isAlive() && process.info().commandLine().isPresent();
  }

  private static Stream<ProcessHandle> withDescendants(ProcessHandle process) {
    return Stream.concat(Stream.of(process), process.descendants());
  }

  /// Undoes the launcher's changes. It saves each of the caller's variables under a prefix, as
  /// `=value`, or as an empty string if it was not set.
  static void restoreCallerVariables(Map<String, String> environment) {
    for (Map.Entry<String, String> variable : new TreeMap<>(environment).entrySet()) {
      String key = variable.getKey();
      if (key.startsWith(SAVED_PREFIX)) {
        String saved = variable.getValue();
        environment.remove(key);
        environment.compute(
            key.substring(SAVED_PREFIX.length()),
            (_, _) -> saved.isEmpty() ? null : saved.substring(1));
      }
    }
  }
}
