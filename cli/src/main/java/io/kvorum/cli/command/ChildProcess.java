package io.kvorum.cli.command;

import java.io.File;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Future;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;

/// Runs the user's command for `lock`, `watch`, and `promote`.
public final class ChildProcess {
  private static final String SAVED_PREFIX = "_KVORUM_CALLER_";
  private static final long POLL_NANOS = 5_000_000;

  private ChildProcess() {}

  /// Runs `command` with this process's stdout and stderr, and returns its exit code.
  ///
  /// @param variables added to the inherited environment
  public static int run(List<String> command, Map<String, String> variables) {
    return start(command, variables).onExit().join().exitValue();
  }

  /// Like [#run], but does not wait.
  public static Process start(List<String> command, Map<String, String> variables) {
    ProcessBuilder builder =
        new ProcessBuilder(command).inheritIO().redirectInput(new File("/dev/null"));
    restoreCallerVariables(builder.environment());
    builder.environment().putAll(variables);
    try {
      return builder.start();
    } catch (IOException e) {
      throw new CommandException(String.valueOf(e.getMessage()));
    }
  }

  /// Sends SIGTERM to a process and its descendants, and waits for them. Those that still run once
  /// `deadline` has completed get SIGKILL. They are listed first, because a child whose parent has
  /// exited can no longer be found.
  public static void stop(Process process, Future<?> deadline) {
    List<ProcessHandle> tree = withDescendants(process.toHandle()).toList();
    tree.forEach(ProcessHandle::destroy);
    while (!deadline.isDone() && tree.stream().anyMatch(ChildProcess::isRunning)) {
      LockSupport.parkNanos(POLL_NANOS);
    }
    tree.stream()
        .filter(ProcessHandle::isAlive)
        .flatMap(ChildProcess::withDescendants)
        .toList()
        .forEach(ProcessHandle::destroyForcibly);
    var _ = process.onExit().join();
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
  private static void restoreCallerVariables(Map<String, String> environment) {
    for (Map.Entry<String, String> variable : System.getenv().entrySet()) {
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
