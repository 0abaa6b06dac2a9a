package io.kvorum.cli.admin;

import io.grpc.StatusRuntimeException;
import io.kvorum.admin.inspect.BackupInspector;
import io.kvorum.cli.command.CommandException;
import io.kvorum.proto.admin.DiffRequest;
import io.kvorum.proto.admin.DiffResponse;
import io.kvorum.proto.admin.HistoryRequest;
import io.kvorum.proto.admin.HistoryResponse;
import io.kvorum.proto.admin.RevisionSelector;
import io.kvorum.proto.admin.RollbackRequest;
import io.kvorum.proto.admin.RollbackResponse;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Consumer;
import java.util.function.Supplier;

/// The past according to a restored backup.
record BackupHistory(BackupInspector backup, AdminSession session) implements HistoryProvider {
  @Override
  public HistoryResponse history(HistoryRequest request, Consumer<HistoryResponse> consumer) {
    return call(() -> backup.history(request, consumer));
  }

  @Override
  public DiffResponse diff(DiffRequest request, Consumer<DiffResponse> consumer) {
    return call(() ->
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
