package io.kvorum.cli.config;

import io.kvorum.cli.logging.LogConfig;
import io.kvorum.server.config.SettingValues;
import java.util.List;

/// The action that the process should take, given its arguments and environment.
public sealed interface CommandLine {

  /// Sets up logging, logs the notices, and starts a member.
  record Run(SettingValues settings, LogConfig logging, List<Notice> notices)
      implements CommandLine {
    public Run {
      notices = List.copyOf(notices);
    }
  }

  /// Prints the output verbatim and exits.
  record Print(String standardOutput, String standardError, int exitCode) implements CommandLine {}

  /// Reports an invalid configuration: logs `notices` and then `reason` using `logging`, and exits
  /// with code 1.
  record Fail(LogConfig logging, List<Notice> notices, Notice reason) implements CommandLine {
    public Fail {
      notices = List.copyOf(notices);
    }
  }
}
