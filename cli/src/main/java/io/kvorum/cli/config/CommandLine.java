package io.kvorum.cli.config;

import io.kvorum.cli.logging.LogConfig;
import io.kvorum.server.KvorumServerBuilder;
import java.util.List;

/// The action that the process should take, given its arguments and environment.
public sealed interface CommandLine {

  /// Set up logging, log the notices, and start a member.
  record Run(KvorumServerBuilder builder, LogConfig logging, List<Notice> notices)
      implements CommandLine {
    public Run {
      notices = List.copyOf(notices);
    }
  }

  /// Print the output verbatim and exit.
  record Print(String standardOutput, String standardError, int exitCode) implements CommandLine {}

  /// The configuration is invalid: log `notices` and then `reason` using `logging`, and exit with
  /// code 1.
  record Fail(LogConfig logging, List<Notice> notices, Notice reason) implements CommandLine {
    public Fail {
      notices = List.copyOf(notices);
    }
  }
}
