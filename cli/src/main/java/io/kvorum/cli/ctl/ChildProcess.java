package io.kvorum.cli.ctl;

import io.kvorum.cli.ctl.golang.Quoted;
import io.kvorum.cli.ctl.golang.Utf8;
import java.io.File;
import java.io.IOException;
import java.util.List;
import java.util.Map;

/// Runs a command that the user has given, with the output streams of this process, and waits for
/// its end.
final class ChildProcess {
  private ChildProcess() {}

  /// The result of a command.
  ///
  /// @param status the exit status of the process, or 1 if it could not be started
  /// @param problem Go's description of the failure; empty if the status is 0
  record End(int status, String problem) {}

  /// Runs the command.
  ///
  /// @param variables added to the environment of the command
  static End run(List<String> command, Map<String, String> variables) {
    ProcessBuilder builder =
        new ProcessBuilder(command.stream().map(Utf8::decode).toList())
            .redirectOutput(ProcessBuilder.Redirect.INHERIT)
            .redirectError(ProcessBuilder.Redirect.INHERIT)
            .redirectInput(new File("/dev/null"));
    variables.forEach((name, value) -> builder.environment().put(name, Utf8.decode(value)));
    int status;
    try {
      status = builder.start().onExit().join().exitValue();
    } catch (IOException e) {
      return new End(1, notStarted(command.get(0)));
    }
    return new End(status, status == 0 ? "" : "exit status " + status);
  }

  private static String notStarted(String program) {
    return program.contains("/")
        ? "fork/exec " + program + ": no such file or directory"
        : "exec: " + Quoted.quote(program) + ": executable file not found in $PATH";
  }
}
