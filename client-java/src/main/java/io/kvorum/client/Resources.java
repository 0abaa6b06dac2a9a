package io.kvorum.client;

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
/// @param login empty if the client has no credentials
/// @param scheduler runs timers, never application code
/// @param executor runs future callbacks and listeners
record Resources(
    Endpoints endpoints,
    Optional<Login> login,
    RetryPolicy retryPolicy,
    ScheduledExecutorService scheduler,
    Executor executor) {
  private static final Metadata HAS_LEADER = new Metadata();

  static {
    HAS_LEADER.put(Metadata.Key.of("hasleader", Metadata.ASCII_STRING_MARSHALLER), "true");
  }

  /// Wraps a channel so that calls fail fast if the member has no leader.
  static Channel requiringLeader(Channel channel) {
    return ClientInterceptors.intercept(
        channel, MetadataUtils.newAttachHeadersInterceptor(HAS_LEADER));
  }

  /// Returns the options for a new call.
  CallOptions options() {
    return login
        .map(user -> CallOptions.DEFAULT.withCallCredentials(user.credentials()))
        .orElse(CallOptions.DEFAULT);
  }

  /// If a call with these options failed only because its token was stale, invalidates the token so
  /// that later calls re-authenticate, and returns true.
  boolean wasLoggedOut(CallOptions options, Status status) {
    return login.isPresent()
        && Failures.needsNewLogin(status)
        && login.get().ended(options.getCredentials());
  }

  /// Returns the backoff after this many consecutive failures.
  long delayNanos(int failures) {
    return retryPolicy.delayNanos(failures, endpoints.count(), ThreadLocalRandom.current());
  }
}
