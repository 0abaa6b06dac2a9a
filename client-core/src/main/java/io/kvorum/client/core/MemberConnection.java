package io.kvorum.client.core;

import io.grpc.Channel;
import io.grpc.ClientInterceptors;
import io.grpc.ConnectivityState;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.stub.MetadataUtils;
import io.kvorum.client.core.tls.TlsMismatchException;
import java.net.UnknownHostException;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/// The channel to one endpoint, with what the client knows about the member behind it. Thread-safe.
final class MemberConnection {
  /// What the latest call or health check says about a member.
  enum Health {
    UNKNOWN,
    HEALTHY,
    /// It failed a call, has no leader, or is a learner.
    UNHEALTHY,
    UNREACHABLE
  }

  private static final Metadata.Key<String> REQUIRE_LEADER =
      Metadata.Key.of("hasleader", Metadata.ASCII_STRING_MARSHALLER);

  private final Endpoint endpoint;
  private final ManagedChannel channel;
  private final Channel leaderChannel;
  private final AtomicInteger outstandingCalls = new AtomicInteger();
  private volatile Health health = Health.UNKNOWN;

  MemberConnection(Endpoint endpoint, ManagedChannel channel) {
    this.endpoint = endpoint;
    this.channel = channel;
    Metadata headers = new Metadata();
    headers.put(REQUIRE_LEADER, "true");
    this.leaderChannel =
        ClientInterceptors.intercept(channel, MetadataUtils.newAttachHeadersInterceptor(headers));
  }

  Endpoint endpoint() {
    return endpoint;
  }

  ManagedChannel channel() {
    return channel;
  }

  /// Like [#channel], but a member sends heartbeats until a backup begins, as it does for etcd's Go
  /// client, which it recognizes by this header.
  Channel backupChannel() {
    Metadata headers = new Metadata();
    headers.put(Metadata.Key.of("client-api-version", Metadata.ASCII_STRING_MARSHALLER), "3.7");
    return ClientInterceptors.intercept(
        channel, MetadataUtils.newAttachHeadersInterceptor(headers));
  }

  /// Like [#channel], but calls fail fast if the member has no leader.
  Channel leaderChannel() {
    return leaderChannel;
  }

  AtomicInteger outstandingCalls() {
    return outstandingCalls;
  }

  Health health() {
    return health;
  }

  void setHealth(Health newHealth) {
    health = newHealth;
  }

  /// Whether a call would be sent at once to a healthy member.
  boolean isAvailable() {
    return health == Health.HEALTHY && state() == ConnectivityState.READY;
  }

  ConnectivityState state() {
    return channel.getState(false);
  }

  /// Resets gRPC's connect backoff, because the client decides when to reconnect.
  void resetBackoff() {
    if (state() == ConnectivityState.TRANSIENT_FAILURE) {
      channel.resetConnectBackoff();
    }
  }

  /// Returns the status of a call that failed with `error`. If the connection is at fault, the
  /// description names the endpoint and the cause. The cause of a TLS failure is a
  /// [TlsMismatchException].
  Status statusOf(Throwable error) {
    Status status = StatusClassifier.statusOf(error);
    Optional<TlsMismatchException> tlsFailure = TlsMismatchException.fromStatus(status);
    if (tlsFailure.isPresent()) {
      if (state() != ConnectivityState.READY) {
        // Otherwise the next call would fail with the same status before reconnecting. The state
        // can still be CONNECTING, because gRPC fails pending calls before updating it.
        channel.enterIdle();
      }
      return describe(
          Status.UNAVAILABLE.withCause(tlsFailure.get()), tlsFailure.get().getMessage());
    }
    return StatusClassifier.isConnectionFailure(status)
        ? describe(status, causeOf(status))
        : status;
  }

  /// Returns `status` with a description that blames this endpoint.
  Status describe(Status status, @Nullable String cause) {
    return status.withDescription(endpoint + ": " + cause);
  }

  private String causeOf(Status status) {
    if (status.getCode() == Status.Code.DEADLINE_EXCEEDED) {
      return state() == ConnectivityState.CONNECTING
          ? "timed out connecting"
          : "timed out waiting for a response";
    }
    Throwable cause = status.getCause();
    if (cause instanceof UnknownHostException) {
      return "unknown host";
    }
    while (cause != null && cause.getCause() != null) {
      cause = cause.getCause();
    }
    String message = cause == null ? null : cause.getMessage();
    if (message == null) {
      return status.getDescription() == null ? "connection lost" : status.getDescription();
    }
    // Netty's native transport prepends the name of the system call.
    return message.replaceFirst("^\\w+\\(\\.\\.\\) failed[^:]*: ", "");
  }
}
