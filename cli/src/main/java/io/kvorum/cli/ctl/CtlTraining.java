package io.kvorum.cli.ctl;

import io.kvorum.cli.command.CommandMain;
import io.kvorum.cli.command.InputLines;

/// The training run for the AOT cache of `kvorum ctl`: runs typical commands in one process against
/// the server at `ETCDCTL_ENDPOINTS`.
public final class CtlTraining {
  private static final String COMMANDS =
      """
      put training/key value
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
      """;

  private CtlTraining() {}

  public static void main(String[] arguments) {
    CommandMain.configureJvm();
    COMMANDS
        .lines()
        .map(InputLines::split)
        .forEach(command -> CommandMain.run(Ctl::commands, command));
    System.exit(0);
  }
}
