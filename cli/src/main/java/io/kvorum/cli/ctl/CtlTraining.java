package io.kvorum.cli.ctl;

import io.kvorum.cli.command.CommandMain;
import io.kvorum.cli.command.InputLines;
import java.io.IOException;

/// The training run for the AOT cache of `kvorum ctl`: runs typical commands in one process against
/// a [StubServer]. The launcher starts it in the background, so it must never reach a real cluster.
public final class CtlTraining {
  private static final String COMMANDS =
      """
      put training/key value
      get training/key
      get --prefix training/
      get training/key -w json
      get training/key -w fields
      watch training/key --rev 1 -- false
      del training/key
      lease grant 1
      lease list
      member list
      member list -w table
      endpoint health
      endpoint status -w json
      endpoint status -w table
      alarm list
      --help
      """;

  private CtlTraining() {}

  public static void main(String[] arguments) throws IOException {
    CommandMain.configureJvm();
    // At the lowest priority on a busy machine, a command could exceed the default timeout.
    String flags = "--command-timeout=10m --endpoints=" + StubServer.start();
    COMMANDS
        .lines()
        .map(line -> InputLines.split(flags + " " + line))
        .forEach(command -> CommandMain.run(Ctl::commands, command));
    System.exit(0);
  }
}
