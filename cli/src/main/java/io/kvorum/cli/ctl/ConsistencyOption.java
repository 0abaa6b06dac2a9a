package io.kvorum.cli.ctl;

import picocli.CommandLine.Option;

/// The `--consistency` option for read commands.
final class ConsistencyOption {
  private enum Consistency {
    L,
    S
  }

  @Option(
      names = "--consistency",
      paramLabel = "l|s",
      description = "Linearizable (default) or serializable. A serializable read may be stale.")
  private Consistency level = Consistency.L;

  boolean isSerializable() {
    return level == Consistency.S;
  }
}
