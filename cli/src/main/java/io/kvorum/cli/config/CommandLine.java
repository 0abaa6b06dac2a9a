package io.kvorum.cli.config;

import io.kvorum.cli.logging.LogConfig;
import io.kvorum.server.KvorumServerBuilder;
import java.util.List;

/// What the process has to do, according to its arguments and environment.
public sealed interface CommandLine {

  /// Set up logging, log the notices, and start a member.
  record Run(KvorumServerBuilder builder, LogConfig logging, List<Notice> notices)
      implements CommandLine {
    public Run {
      notices = List.copyOf(notices);
    }
  }

  /// Write these texts unchanged, and exit.
  record Print(String standardOutput, String standardError, int exitCode) implements CommandLine {}

  /// The settings cannot be used: log `notices` and then `reason`, in the way that `logging`
  /// describes, and exit with code 1.
  record Refuse(LogConfig logging, List<Notice> notices, Notice reason) implements CommandLine {
    public Refuse {
      notices = List.copyOf(notices);
    }
  }
}
