package io.kvorum.cli.command;

import java.util.List;

/// The commands of the `kvorum` program. The launcher dispatches them, so Java needs their names
/// only for hints.
public final class ProgramCommands {
  public static final List<String> NAMES =
      List.of(
          "server",
          "cluster",
          "ctl",
          "console",
          "snapshot",
          "leave",
          "promote",
          "train",
          "version",
          "help");

  private ProgramCommands() {}
}
