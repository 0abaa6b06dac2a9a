package io.kvorum.cli.features;

import io.kvorum.admin.AdminFeature;
import io.kvorum.adoption.AdoptionFeature;
import io.kvorum.archive.ArchiveFeature;
import io.kvorum.archive.provider.FullArchiveProvider;
import io.kvorum.cli.admin.AdminCommands;
import io.kvorum.cli.admin.ConsoleCommand;
import io.kvorum.cli.command.CommandContext;
import io.kvorum.cli.standby.PromoteCommand;
import io.kvorum.server.feature.Feature;
import io.kvorum.standby.StandbyFeature;
import java.util.List;
import java.util.stream.Stream;

/// The features of the `kvorum` program.
public final class Features {
  public static final List<Feature> ALL =
      List.of(
          new AdoptionFeature(),
          new StandbyFeature(),
          new ArchiveFeature(new FullArchiveProvider()),
          new AdminFeature());

  private Features() {}

  /// The features' subcommands of `kvorum ctl`, which can be loaded without the server's classes.
  public static final class Commands {
    private Commands() {}

    public static List<Object> create(CommandContext context) {
      return Stream.concat(
              Stream.of(new PromoteCommand(context), new ConsoleCommand(context)),
              AdminCommands.create(context).stream())
          .toList();
    }
  }
}
