package io.kvorum.cli.mirror;

import static io.kvorum.cli.command.Rpcs.await;

import io.grpc.Status;
import io.kvorum.cli.command.CommandException;
import io.kvorum.cli.command.Rpcs;
import io.kvorum.client.core.Get;
import io.kvorum.client.core.RpcClient;
import io.kvorum.client.core.RpcException;
import io.kvorum.proto.etcd.RangeResponse;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;

/// Makes blocking calls to one cluster, and retries transient failures until the mirror is stopped.
/// Requests must be idempotent.
///
/// Calls are not retried until one has succeeded, because an initial failure usually means that the
/// address is wrong.
final class RetryingClient {
  private static final long BACKOFF_MILLIS = 500;
  private static final int MAX_CONCURRENT_CALLS = 256;

  private static final Set<Status.Code> NON_RETRYABLE =
      Set.of(
          Status.Code.INVALID_ARGUMENT,
          Status.Code.FAILED_PRECONDITION,
          Status.Code.OUT_OF_RANGE,
          Status.Code.PERMISSION_DENIED,
          Status.Code.UNAUTHENTICATED,
          Status.Code.UNIMPLEMENTED);

  private final String name;
  private final RpcClient client;
  private final CompletableFuture<Void> stopSignal;
  private final StatusLog log;
  private boolean hasResponded;

  /// @param name identifies the cluster in messages
  RetryingClient(
      String name, RpcClient client, Consumer<String> output, CompletableFuture<Void> stopSignal) {
    this.name = name;
    this.client = client;
    this.stopSignal = stopSignal;
    this.log = new StatusLog(output);
  }

  RpcClient client() {
    return client;
  }

  RangeResponse get(Get get) {
    return call(cluster -> cluster.kv().get(get));
  }

  <R> R call(Function<RpcClient, CompletableFuture<R>> request) {
    return awaitWithRetries(request.apply(client), () -> request.apply(client));
  }

  /// Makes a best-effort call without retries. The result is empty if it fails.
  <R> Optional<R> tryCall(Function<RpcClient, CompletableFuture<R>> request) {
    return request.apply(client).handle((response, _) -> Optional.ofNullable(response)).join();
  }

  /// Makes one call per item, concurrently, and returns the responses in the same order.
  <T, R> List<R> callEach(List<T> items, BiFunction<RpcClient, T, CompletableFuture<R>> request) {
    List<R> responses = new ArrayList<>();
    for (int first = 0; first < items.size(); first += MAX_CONCURRENT_CALLS) {
      List<T> batch = items.subList(first, Math.min(items.size(), first + MAX_CONCURRENT_CALLS));
      List<CompletableFuture<R>> calls =
          batch.stream().map(item -> request.apply(client, item)).toList();
      for (int i = 0; i < batch.size(); i++) {
        T item = batch.get(i);
        responses.add(awaitWithRetries(calls.get(i), () -> request.apply(client, item)));
      }
    }
    return responses;
  }

  private <R> R awaitWithRetries(CompletableFuture<R> first, Supplier<CompletableFuture<R>> retry) {
    for (CompletableFuture<R> attempt = first; ; attempt = retry.get()) {
      try {
        R response = await(attempt);
        hasResponded = true;
        return response;
      } catch (RpcException e) {
        backOffOrThrow(e);
      }
    }
  }

  /// Returns after a delay if the failed call should be retried, and throws otherwise.
  void backOffOrThrow(RpcException error) {
    if (NON_RETRYABLE.contains(error.code()) || isTooLarge(error)) {
      throw error;
    }
    if (!hasResponded) {
      throw new CommandException("cannot reach " + name + ": " + Rpcs.describe(error));
    }
    log.printThrottled("waiting for " + name + ": " + Rpcs.describe(error));
    stopSignal.copy().completeOnTimeout(null, BACKOFF_MILLIS, TimeUnit.MILLISECONDS).join();
    if (stopSignal.isDone()) {
      throw new CommandException(
          "stopped while waiting for " + name + "; rerun the command to resume");
    }
  }

  /// Whether the response exceeded the server's send limit or the client's receive limit.
  static boolean isTooLarge(RpcException error) {
    return error.code() == Status.Code.RESOURCE_EXHAUSTED
        && !String.valueOf(error.getMessage()).startsWith("etcdserver: ");
  }
}
