package io.kvorum.client;

import io.kvorum.client.core.Op;
import io.kvorum.client.core.Put;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/// An operation of a batch or transaction.
///
/// @param ttl if present, `op` is a [Put] that gets its lease when it is committed
record Operation(Op op, Optional<Duration> ttl) {
  static Operation of(Op op) {
    return new Operation(op, Optional.empty());
  }

  static Operation expiring(Put put, Duration ttl) {
    return new Operation(put, Optional.of(Durations.requirePositive(ttl, "ttl")));
  }

  CompletableFuture<Op> resolve(Function<Duration, CompletableFuture<Long>> leaseFor) {
    return ttl.isEmpty()
        ? CompletableFuture.completedFuture(op)
        : leaseFor.apply(ttl.get()).thenApply(((Put) op)::lease);
  }
}
