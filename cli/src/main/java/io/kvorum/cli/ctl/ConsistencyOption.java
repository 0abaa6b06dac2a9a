package io.kvorum.cli.ctl;

import picocli.CommandLine.Option;

/// The `--consistency` option of read commands.
final class ConsistencyOption {
  private enum Level {
    L,
    S
  }

  @Option(
      names = "--consistency",
      paramLabel = "l|s",
      description = "Linearizable (default) or serializable. A serializable read may be stale.")
  private Level level = Level.L;

  boolean isSerializable() {
    return level == Level.S;
  }
}
