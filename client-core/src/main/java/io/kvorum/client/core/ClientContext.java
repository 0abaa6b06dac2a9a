package io.kvorum.client.core;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientInterceptors;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.stub.MetadataUtils;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ThreadLocalRandom;

/// State shared by the components of a client.
///
/// @param tokenManager empty if the client has no credentials
/// @param scheduler runs timers, never application code
/// @param executor runs future callbacks and listeners
record ClientContext(
    EndpointPool endpointPool,
    Optional<AuthTokenManager> tokenManager,
    RetryPolicy retryPolicy,
    ScheduledExecutorService scheduler,
    Executor executor) {
  private static final Metadata REQUIRE_LEADER_HEADERS = new Metadata();

  static {
    REQUIRE_LEADER_HEADERS.put(
        Metadata.Key.of("hasleader", Metadata.ASCII_STRING_MARSHALLER), "true");
  }

  /// Wraps a channel so that calls fail fast if the member has no leader.
  static Channel withRequireLeader(Channel channel) {
    return ClientInterceptors.intercept(
        channel, MetadataUtils.newAttachHeadersInterceptor(REQUIRE_LEADER_HEADERS));
  }

  /// Returns the options for a new call.
  CallOptions callOptions() {
    return tokenManager
        .map(manager -> CallOptions.DEFAULT.withCallCredentials(manager.credentials()))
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
    return retryPolicy.delayNanos(failures, endpointPool.count(), ThreadLocalRandom.current());
  }
}
