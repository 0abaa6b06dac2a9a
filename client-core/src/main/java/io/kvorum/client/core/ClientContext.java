package io.kvorum.client.core;

import io.grpc.CallOptions;
import io.grpc.Status;
import io.grpc.SynchronizationContext;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ThreadLocalRandom;

/// State shared by the components of a client.
///
/// @param tokenManager empty if the client has no credentials
/// @param scheduler runs timers, never application code
/// @param executor completes futures
record ClientContext(
    EndpointPool endpointPool,
    Optional<AuthTokenManager> tokenManager,
    RetryPolicy retryPolicy,
    ScheduledExecutorService scheduler,
    Executor executor,
    CallObserver callObserver) {
  static SynchronizationContext newSyncContext() {
    return new SynchronizationContext(
        (thread, error) -> thread.getUncaughtExceptionHandler().uncaughtException(thread, error));
  }

  ClientContext withoutToken() {
    return new ClientContext(
        endpointPool, Optional.empty(), retryPolicy, scheduler, executor, callObserver);
  }

  /// Returns the options for a new call on `connection`.
  CallOptions callOptions(MemberConnection connection) {
    return tokenManager
        .map(manager -> manager.callOptions(connection.channel()))
        .orElse(CallOptions.DEFAULT);
  }

  /// If a call with these options failed only because its token was stale, invalidates the token so
  /// that later calls re-authenticate, and returns true.
  boolean invalidateIfStaleToken(CallOptions options, Status status) {
    return tokenManager.isPresent()
        && StatusClassifier.needsReauthentication(status)
        && tokenManager.get().invalidate(options.getCredentials());
  }

  /// Returns the backoff after the given number of consecutive failures.
  long backoffNanos(int failures) {
    return retryPolicy.delayNanos(
        failures, endpointPool.connections().size(), ThreadLocalRandom.current());
  }
}
