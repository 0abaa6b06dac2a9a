package io.kvorum.cli.admin;

import io.kvorum.cli.command.CommandContext;
import java.util.List;

/// Lists the picocli commands of this package.
public final class AdminCommands {
  private AdminCommands() {}

  public static List<Object> create(CommandContext context) {
    return List.of(
        new DoctorCommand(context),
        new HistoryCommand(context),
        new DiffCommand(context),
        new RollbackCommand(context),
        new UndoCommand(context),
        new PurgeCommand(context),
        new RevisionCommand(context),
        new ShowCommand(context),
        new LsCommand(context),
        new DuCommand(context),
        new SearchCommand(context),
        new LeasesCommand(context),
        new LocksCommand(context),
        new TopCommand(context),
        new ClientsCommand(context));
  }
}
