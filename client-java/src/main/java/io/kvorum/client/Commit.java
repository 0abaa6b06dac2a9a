package io.kvorum.client;

import io.kvorum.client.ClientException.Outcome;
import io.kvorum.client.ClientException.Reason;
import io.kvorum.client.core.Guard;
import io.kvorum.client.core.Op;
import io.kvorum.client.core.RpcFuture;
import io.kvorum.client.core.Txn;
import io.kvorum.proto.etcd.TxnResponse;
import java.util.List;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

/// Obtains the leases for the TTLs of an if-then-else, and then sends it, without blocking.
final class Commit {
  private final StoreWriter<?, ?> writer;
  private final Txn condition;
  private final List<Operation> success;
  private final List<Operation> failure;
  private final CompletableFuture<Boolean> abandoned = new CompletableFuture<>();
  private final CompletableFuture<TxnResponse> result =
      new RpcFuture<>(() -> abandoned.complete(true));

  Commit(
      StoreWriter<?, ?> writer,
      List<Guard> guards,
      List<Operation> success,
      List<Operation> failure) {
    this.writer = writer;
    this.condition = Txn.when(guards.toArray(Guard[]::new));
    this.success = List.copyOf(success);
    this.failure = List.copyOf(failure);
  }

  /// Canceling the result cancels the write, but not a grant, which other writes can share.
  CompletableFuture<TxnResponse> start() {
    attempt(Stream.concat(success.stream(), failure.stream()).anyMatch(op -> op.ttl().isPresent()));
    return result;
  }

  private void attempt(boolean canReplaceLeases) {
    var unused =
        resolve(success)
            .thenCombine(
                resolve(failure), (then, otherwise) -> condition.then(then).otherwise(otherwise))
            .thenCompose(this::send)
            .whenComplete((response, error) -> {
              if (abandoned.isDone()) {
                return;
              }
              if (error == null) {
                result.complete(response);
              } else if (canReplaceLeases
                  && Failures.translate(error).reason() == Reason.LEASE_LOST) {
                // A shared lease has been revoked, or lost in a restore.
                writer.runtime().ttlLeases().clear();
                attempt(false);
              } else {
                result.completeExceptionally(error);
              }
            });
  }

  private CompletableFuture<Op[]> resolve(List<Operation> operations) {
    TtlLeases leases = writer.runtime().ttlLeases();
    List<CompletableFuture<Op>> resolved =
        operations.stream()
            .map(op -> op.resolve(ttl -> leases.leaseFor(ttl, writer.timeout())))
            .toList();
    return CompletableFuture.allOf(resolved.toArray(CompletableFuture<?>[]::new))
        .handle((granted, error) -> {
          if (error != null) {
            throw Failures.withOutcome(Failures.translate(error), Outcome.NOT_APPLIED);
          }
          return resolved.stream().map(CompletableFuture::join).toArray(Op[]::new);
        });
  }

  private CompletableFuture<TxnResponse> send(Txn txn) {
    if (abandoned.isDone()) {
      throw new CancellationException();
    }
    CompletableFuture<TxnResponse> call =
        writer.kv().txn(writer.fence().isEmpty() ? txn : writer.fence().around(txn));
    var unused = abandoned.thenRun(() -> call.cancel(false));
    return call;
  }
}
