package io.kvorum.e2e;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.util.List;

/// Starts and kills child processes. Any that are still running when the JVM exits are killed,
/// along with their descendants.
public final class Processes {
  static {
    Runnable reaper = () -> ProcessHandle.current().children().forEach(Processes::killTree);
    Runtime.getRuntime().addShutdownHook(new Thread(reaper, "kill-child-processes"));
  }

  private Processes() {}

  /// Starts a process that will not outlive the JVM.
  public static Process start(ProcessBuilder builder) throws IOException {
    return builder.start();
  }

  /// Runs a command to completion and returns its combined stdout and stderr.
  ///
  /// @throws IOException if it exits with a nonzero status; the message includes the output
  public static String run(List<String> command) throws IOException {
    Process process = start(new ProcessBuilder(command).redirectErrorStream(true));
    String output = new String(process.getInputStream().readAllBytes(), UTF_8);
    int status = process.onExit().join().exitValue();
    if (status != 0) {
      throw new IOException("%s exited with status %d:%n%s".formatted(command, status, output));
    }
    return output;
  }

  /// See [#run(List)].
  public static String run(String... command) throws IOException {
    return run(List.of(command));
  }

  /// Sends a signal, such as `STOP`, to a process. Does nothing if the process has exited.
  public static void signal(ProcessHandle process, String signal) throws IOException {
    try {
      if (process.isAlive()) {
        run("/bin/sh", "-c", "kill -%s %d".formatted(signal, process.pid()));
      }
    } catch (IOException e) {
      if (process.isAlive()) {
        throw e;
      }
    }
  }

  /// Sends SIGKILL to a process and all of its descendants, without waiting for them to exit.
  public static void killTree(ProcessHandle process) {
    if (!process.isAlive()) {
      return;
    }
    try {
      signal(process, "STOP"); // Otherwise it could fork a child that we would miss.
    } catch (IOException e) {
      System.err.println("cannot suspend process " + process.pid() + ": " + e);
    }
    process.children().forEach(Processes::killTree);
    process.destroyForcibly();
  }
}
