package io.kvorum.cli.admin;

import io.kvorum.admin.inspect.BackupInspector;
import io.kvorum.archive.provider.FullArchiveProvider;
import io.kvorum.cli.archive.ArchiveOptions;
import io.kvorum.cli.command.CommandContext;
import io.kvorum.cli.command.CommandException;
import io.kvorum.cli.command.ScratchDirectory;
import io.kvorum.common.ErrorMessages;
import io.kvorum.mvcc.rocks.StorageException;
import io.kvorum.mvcc.rocks.StoreOpenException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/// The `--backup` option.
final class BackupOption {
  @Option(
      names = "--backup",
      paramLabel = "<file|archive>",
      description =
          "Read the past from this backup or archive, which is restored into a temporary directory.")
  private @Nullable String location;

  @Mixin private ArchiveOptions archive = new ArchiveOptions();

  Optional<String> location() {
    return Optional.ofNullable(location);
  }

  /// Returns the options as a user would type them.
  List<String> toArguments() {
    return location == null
        ? List.of()
        : Stream.concat(Stream.of("--backup", location), archive.toArguments().stream()).toList();
  }

  /// Returns the backup if there is one, and otherwise the cluster.
  HistoryProvider open(AdminSession session, CommandContext context) {
    if (location == null) {
      return session;
    }
    try {
      return FullArchiveProvider.isArchive(location)
          ? new ArchiveHistory(archive.open(location), session, context)
          : new BackupHistory(
              BackupInspector.open(Path.of(location), ScratchDirectory.create().path()), session);
    } catch (IOException | StoreOpenException | StorageException e) {
      throw new CommandException("cannot read the backup " + location + ": " + ErrorMessages.of(e));
    }
  }
}
