package io.kvorum.cli.admin;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import io.kvorum.proto.admin.DiffRequest;
import io.kvorum.proto.admin.DiffResponse;
import io.kvorum.proto.admin.HistoryRequest;
import io.kvorum.proto.admin.HistoryResponse;
import io.kvorum.proto.admin.RollbackRequest;
import io.kvorum.proto.admin.RollbackResponse;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/// Where the past comes from: the cluster's own history, a backup, or an archive. The methods
/// block, pass each response to a consumer, and return the last one.
interface HistoryProvider extends AutoCloseable {
  @CanIgnoreReturnValue
  HistoryResponse history(HistoryRequest request, Consumer<HistoryResponse> consumer);

  DiffResponse diff(DiffRequest request, Consumer<DiffResponse> consumer);

  /// Previews or runs a rollback.
  ///
  /// @param interruption fails to make this method throw the same exception as soon as possible
  RollbackResponse rollback(
      RollbackRequest request,
      Consumer<RollbackResponse> consumer,
      CompletableFuture<?> interruption);

  @Override
  default void close() {}
}
