package io.kvorum.benchmarks.calls;

import java.util.List;
import java.util.Optional;
import java.util.random.RandomGenerator;

/// One kind of operation: a call, or a few calls that leave the store as they found it.
///
/// @param scope how it is timed
/// @param check how the two servers' responses are compared
record Call(
    String name,
    Scope scope,
    Check check,
    Operation<GrpcClient> overGrpc,
    Optional<Operation<Client>> overAnyInterface) {
  enum Scope {
    /// By one client and by many.
    CONCURRENT,
    /// By one client.
    SERIAL,
    /// A single run, because it takes seconds or cannot be repeated.
    ONCE
  }

  @FunctionalInterface
  interface Operation<C> {
    List<? extends Response<?>> run(C client, RandomGenerator random) throws InterruptedException;
  }

  static Call of(String name, Scope scope, Check check, Operation<GrpcClient> operation) {
    return new Call(name, scope, check, operation, Optional.empty());
  }

  /// Returns a call that is also timed with TLS and authentication, and through the gateway.
  static Call common(String name, Check check, Operation<Client> operation) {
    return new Call(name, Scope.CONCURRENT, check, operation::run, Optional.of(operation));
  }
}
