package io.kvorum.cli.snapshot;

import static io.kvorum.cli.command.Rpcs.await;
import static java.util.function.Predicate.not;

import io.kvorum.backup.ByteProgress;
import io.kvorum.backup.OfflineBackup;
import io.kvorum.cli.command.CommandContext;
import io.kvorum.cli.command.CommandException;
import io.kvorum.cli.command.ExitCode;
import io.kvorum.client.core.MaintenanceClient;
import io.kvorum.client.core.RpcException;
import io.kvorum.common.FileOperations;
import io.kvorum.common.PrivateFiles;
import io.kvorum.proto.etcd.SnapshotResponse;
import io.kvorum.raft.log.LogOptions;
import io.kvorum.replica.data.DataDirectoryException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Optional;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/// Implements both `kvorum snapshot save` and `kvorum ctl snapshot save`.
@Command(
    name = "save",
    description = "Save a backup of a running member, or of a stopped one with --data-dir.",
    exitCodeOnExecutionException = ExitCode.INTERRUPTED)
public final class SaveCommand implements Callable<Integer> {
  private static final int SECTOR_BYTES = 512;
  private static final int SHA256_BYTES = 32;

  private final CommandContext context;

  @Parameters private Path file = Path.of("");

  @Option(
      names = "--data-dir",
      paramLabel = "<dir>",
      description = "Data directory of a stopped member.")
  private @Nullable Path dataDirectory;

  @Option(
      names = "--wal-dir",
      paramLabel = "<dir>",
      description = "Raft log directory of the stopped member, if separate.")
  private String walDirectory = "";

  @Option(
      names = "--without-log",
      description =
          "With --data-dir, ignore a lost or damaged log. The latest writes may be missing.")
  private boolean withoutLog;

  public SaveCommand(CommandContext context) {
    this.context = context;
  }

  @Override
  public Integer call() throws IOException {
    if (dataDirectory == null && withoutLog) {
      throw CommandException.badArguments("--without-log requires --data-dir");
    } else if (dataDirectory == null) {
      saveOnline();
    } else {
      saveOffline(dataDirectory);
    }
    return 0;
  }

  static ByteProgress progressOf(CommandContext context) {
    return (done, total) -> context.progress().show("Saving", done, total);
  }

  private void saveOffline(Path directory) {
    if (directory.toString().isEmpty()) {
      throw CommandException.badArguments("--data-dir must not be empty");
    }
    Optional<Path> wal = Optional.of(walDirectory).filter(not(String::isEmpty)).map(Path::of);
    try {
      OfflineBackup backup = new OfflineBackup(directory, wal, progressOf(context));
      if (withoutLog) {
        context.warn(
            "The backup ends at revision %d. Unless the member was stopped gracefully, later writes may be missing."
                .formatted(backup.saveDatabaseTo(file)));
      } else {
        backup.saveTo(file, LogOptions.defaults(System::nanoTime));
      }
    } catch (IOException | DataDirectoryException e) {
      throw new CommandException(e);
    }
    context.println("Snapshot saved at " + file);
  }

  /// Downloads to a temporary file, so that `file` is either complete or untouched.
  private void saveOnline() throws IOException {
    if (context.endpoints().size() != 1) {
      throw new CommandException(
          ExitCode.INTERRUPTED, "--endpoints must specify exactly one member");
    }
    Path tempFile = Path.of(file + ".part");
    Files.deleteIfExists(
        tempFile); // a leftover file could have different permissions or hard links
    String version;
    try {
      version = download(tempFile);
      FileOperations.rename(tempFile, file);
    } finally {
      Files.deleteIfExists(tempFile);
    }
    context.println("Snapshot saved at " + file);
    if (!version.isEmpty()) {
      context.println("Server version " + version);
    }
  }

  /// Returns the snapshot's storage version.
  private String download(Path target) throws IOException {
    try (FileChannel channel =
        PrivateFiles.open(target, StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE)) {
      MaintenanceClient member = context.clientWithoutDefaultTimeout().maintenance();
      progressOf(context).report(0, 0);
      SnapshotResponse last = await(member.snapshot(message -> write(message, channel)));
      if (channel.size() % SECTOR_BYTES != SHA256_BYTES) {
        throw new IOException("the snapshot does not end with a SHA-256 checksum");
      }
      channel.force(true);
      return last.getVersion();
    } catch (RpcException e) {
      if (e.getCause() instanceof UncheckedIOException failure) {
        throw new IOException("cannot write " + target, failure);
      }
      throw e;
    }
  }

  private void write(SnapshotResponse message, FileChannel channel) {
    try {
      message.getBlob().writeTo(Channels.newOutputStream(channel));
      long savedBytes = channel.position();
      progressOf(context).report(savedBytes, savedBytes + message.getRemainingBytes());
    } catch (IOException e) {
      throw new UncheckedIOException(e.getMessage(), e);
    }
  }
}
