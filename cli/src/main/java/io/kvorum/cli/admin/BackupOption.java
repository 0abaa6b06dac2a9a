package io.kvorum.cli.admin;

import io.grpc.StatusRuntimeException;
import io.kvorum.cli.command.CommandException;
import io.kvorum.common.ErrorMessages;
import io.kvorum.common.FileOperations;
import io.kvorum.mvcc.rocks.StorageException;
import io.kvorum.mvcc.rocks.StoreOpenException;
import io.kvorum.proto.admin.DiffRequest;
import io.kvorum.proto.admin.DiffResponse;
import io.kvorum.proto.admin.HistoryRequest;
import io.kvorum.proto.admin.HistoryResponse;
import io.kvorum.proto.admin.RevisionSelector;
import io.kvorum.proto.admin.RollbackRequest;
import io.kvorum.proto.admin.RollbackResponse;
import io.kvorum.server.admin.inspect.BackupInspector;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/// The `--backup` option.
final class BackupOption {
  @Option(
      names = "--backup",
      paramLabel = "<file>",
      description = "Read the past from this backup, which is restored into a temporary directory.")
  private @Nullable Path file;

  Optional<Path> file() {
    return Optional.ofNullable(file);
  }

  /// Returns the backup if there is one, and otherwise the cluster.
  HistorySource open(AdminSession session) {
    if (file == null) {
      return session;
    }
    try {
      Path directory = Files.createTempDirectory("kvorum-backup");
      // The copy can hold secrets, so it must not outlive a process that is interrupted.
      Runtime.getRuntime().addShutdownHook(new Thread(() -> delete(directory)));
      return new Backup(BackupInspector.open(file, directory), session);
    } catch (IOException | StoreOpenException | StorageException e) {
      throw new CommandException("cannot read the backup " + file + ": " + ErrorMessages.of(e));
    }
  }

  private static void delete(Path directory) {
    try {
      FileOperations.deleteTree(directory);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private record Backup(BackupInspector backup, AdminSession session) implements HistorySource {
    @Override
    public HistoryResponse history(HistoryRequest request, Consumer<HistoryResponse> consumer) {
      return call(() -> backup.history(request, consumer));
    }

    @Override
    public DiffResponse diff(DiffRequest request, Consumer<DiffResponse> consumer) {
      return call(
          () ->
              request.getTo().equals(RevisionSelector.getDefaultInstance())
                  ? backup.diff(request, session.client(), consumer)
                  : backup.diff(request, consumer));
    }

    @Override
    public RollbackResponse rollback(
        RollbackRequest request,
        Consumer<RollbackResponse> consumer,
        CompletableFuture<?> interruption) {
      Consumer<RollbackResponse> interruptible = consumer.andThen(_ -> interruption.getNow(null));
      return call(() -> backup.rollback(request, session.client(), interruptible));
    }

    private static <T> T call(Supplier<T> method) {
      try {
        return method.get();
      } catch (StatusRuntimeException e) {
        throw new CommandException(String.valueOf(e.getStatus().getDescription()));
      } catch (CompletionException e) {
        throw e.getCause() instanceof RuntimeException cause ? cause : e;
      }
    }

    @Override
    public void close() {
      try {
        backup.close();
      } catch (IOException e) {
        throw new CommandException(e);
      }
    }
  }
}
