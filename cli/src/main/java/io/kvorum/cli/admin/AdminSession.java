package io.kvorum.cli.admin;

import static io.kvorum.cli.command.Rpcs.await;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import com.google.protobuf.Message;
import io.kvorum.admin.client.AdminClient;
import io.kvorum.cli.command.CommandContext;
import io.kvorum.cli.command.CommandException;
import io.kvorum.client.core.RpcClient;
import io.kvorum.client.core.RpcException;
import io.kvorum.proto.admin.DiffRequest;
import io.kvorum.proto.admin.DiffResponse;
import io.kvorum.proto.admin.HistoryRequest;
import io.kvorum.proto.admin.HistoryResponse;
import io.kvorum.proto.admin.RevisionsRequest;
import io.kvorum.proto.admin.RollbackRequest;
import io.kvorum.proto.admin.RollbackResponse;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Makes the admin calls of one command, and prints their responses in the selected format.
final class AdminSession implements HistoryProvider {
  private final CommandContext context;
  private final ResponsePrinter printer;
  private @Nullable RpcClient client; // null until it is needed

  /// A streaming method of [AdminClient].
  interface StreamingMethod<ReqT, R> {
    CompletableFuture<R> call(AdminClient admin, ReqT request, Consumer<R> consumer);
  }

  AdminSession(CommandContext context) {
    this.context = context;
    this.printer = new ResponsePrinter(context);
  }

  RpcClient client() {
    if (client == null) {
      client = context.client();
    }
    return client;
  }

  AdminClient admin() {
    return new AdminClient(client());
  }

  @CanIgnoreReturnValue
  @Override
  public HistoryResponse history(HistoryRequest request, Consumer<HistoryResponse> consumer) {
    return readStream(AdminClient::history, request, consumer);
  }

  @Override
  public DiffResponse diff(DiffRequest request, Consumer<DiffResponse> consumer) {
    return readStream(AdminClient::diff, request, consumer);
  }

  @Override
  public RollbackResponse rollback(
      RollbackRequest request,
      Consumer<RollbackResponse> consumer,
      CompletableFuture<?> interruption) {
    CompletableFuture<RollbackResponse> call =
        startStream(AdminClient::rollback, request, consumer);
    var _ = interruption.whenComplete((_, failure) -> call.completeExceptionally(failure));
    return awaitStream(call);
  }

  ResponsePrinter printer() {
    return printer;
  }

  /// Prints each response of a stream as it arrives.
  ///
  /// @param asText prints a response unless the format is JSON
  <ReqT, R extends Message> R printStream(
      StreamingMethod<ReqT, R> method, ReqT request, Consumer<R> asText) {
    return readStream(method, request, response -> printer.print(response, asText));
  }

  /// Passes each response of a stream to `consumer`, and returns the last one.
  <ReqT, R> R readStream(StreamingMethod<ReqT, R> method, ReqT request, Consumer<R> consumer) {
    return awaitStream(startStream(method, request, consumer));
  }

  private static <R> R awaitStream(CompletableFuture<R> stream) {
    try {
      return await(stream);
    } catch (RpcException e) {
      throw e.getCause() instanceof CommandException fromConsumer ? fromConsumer : e;
    }
  }

  /// Starts a stream, which times out only if `--command-timeout` is set explicitly. A unary call
  /// goes first, which fails over to a working member, or times out if there is none.
  private <ReqT, R> CompletableFuture<R> startStream(
      StreamingMethod<ReqT, R> method, ReqT request, Consumer<R> consumer) {
    await(admin().revisions(RevisionsRequest.getDefaultInstance()));
    CompletableFuture<R> stream = method.call(admin(), request, consumer);
    context.explicitTimeout().ifPresent(timeout -> failAfter(timeout, stream));
    return stream;
  }

  private static void failAfter(Duration timeout, CompletableFuture<?> stream) {
    CommandException error = new CommandException("request timed out (see --command-timeout)");
    CompletableFuture.delayedExecutor(timeout.toNanos(), TimeUnit.NANOSECONDS)
        .execute(() -> stream.completeExceptionally(error));
  }
}
