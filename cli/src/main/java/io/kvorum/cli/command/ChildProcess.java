package io.kvorum.cli.command;

import java.io.File;
import java.io.IOException;
import java.util.List;
import java.util.Map;

/// Runs the user's command for `lock` and `watch`.
public final class ChildProcess {
  private ChildProcess() {}

  /// Runs `command` with this process's stdout and stderr, and returns its exit code.
  ///
  /// @param variables added to the inherited environment
  public static int run(List<String> command, Map<String, String> variables) {
    ProcessBuilder builder =
        new ProcessBuilder(command).inheritIO().redirectInput(new File("/dev/null"));
    restoreLocale(builder.environment());
    builder.environment().putAll(variables);
    try {
      return builder.start().onExit().join().exitValue();
    } catch (IOException e) {
      throw new CommandException(String.valueOf(e.getMessage()));
    }
  }

  /// Undoes the launcher's override of `LC_ALL`. The launcher passes the caller's setting as
  /// `LC_ALL=value`, or as an empty string if there was none.
  private static void restoreLocale(Map<String, String> environment) {
    String setting = System.getProperty("kvorum.caller.locale");
    if (setting == null) {
      return;
    }
    if (setting.isEmpty()) {
      environment.remove("LC_ALL");
    } else {
      environment.put("LC_ALL", setting.substring(setting.indexOf('=') + 1));
    }
  }
}
