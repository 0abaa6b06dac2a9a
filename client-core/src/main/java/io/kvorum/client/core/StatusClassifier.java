package io.kvorum.client.core;

import io.grpc.Status;
import io.kvorum.client.core.RpcException.Outcome;
import io.kvorum.client.core.tls.TlsMismatchException;
import java.nio.channels.ClosedChannelException;
import java.util.List;

/// Classifies gRPC statuses: whether the call took effect, whether it is retryable, and whether to
/// fail over. Relies on etcd's error messages; an unrecognized message leaves the outcome unknown.
final class StatusClassifier {
  private static final String NO_LEADER = "etcdserver: no leader";
  private static final String NOT_SERVING = "there is no connection available";
  private static final String TOO_MANY_REQUESTS = "etcdserver: too many requests";
  private static final String LEARNER = "etcdserver: rpc not supported for learner";
  private static final List<String> STALE_TOKEN_MESSAGES =
      List.of(
          "etcdserver: invalid auth token",
          "etcdserver: revision of auth store is old",
          "etcdserver: user name is empty");

  private StatusClassifier() {}

  /// Returns the status of a failed call. A lost connection is always UNAVAILABLE, although gRPC
  /// reports UNKNOWN if the call writes to a connection that has just closed.
  static Status statusOf(Throwable error) {
    Status status = Status.fromThrowable(error);
    return status.getCode() == Status.Code.UNKNOWN
            && status.getCause() instanceof ClosedChannelException
        ? Status.UNAVAILABLE.withDescription(status.getDescription()).withCause(status.getCause())
        : status;
  }

  /// Returns the outcome of a write that failed after its request was sent.
  static Outcome writeOutcome(Status status) {
    if (isTlsFailure(status)) {
      return Outcome.NOT_APPLIED;
    }
    String description = description(status);
    return switch (status.getCode()) {
      case INVALID_ARGUMENT,
          NOT_FOUND,
          ALREADY_EXISTS,
          PERMISSION_DENIED,
          UNAUTHENTICATED,
          FAILED_PRECONDITION,
          OUT_OF_RANGE,
          UNIMPLEMENTED ->
          Outcome.NOT_APPLIED;
      case DATA_LOSS ->
          description.equals("etcdserver: corrupt cluster") ? Outcome.NOT_APPLIED : Outcome.UNKNOWN;
      case UNAVAILABLE -> unavailableOutcome(description);
      case RESOURCE_EXHAUSTED -> resourceExhaustedOutcome(description);
      case OK, CANCELLED, UNKNOWN, DEADLINE_EXCEEDED, ABORTED, INTERNAL -> Outcome.UNKNOWN;
    };
  }

  private static Outcome unavailableOutcome(String description) {
    if (description.equals(NO_LEADER) || description.equals(NOT_SERVING)) {
      return Outcome.NOT_APPLIED;
    }
    return description.startsWith("kvorum: the request took effect")
        ? Outcome.APPLIED
        : Outcome.UNKNOWN;
  }

  /// Like [#writeOutcome], for a write whose response contains key-values. The server can run out
  /// of memory reading them after it has applied the write.
  static Outcome writeThenReadOutcome(Status status) {
    return description(status).equals(TOO_MANY_REQUESTS) ? Outcome.UNKNOWN : writeOutcome(status);
  }

  private static Outcome resourceExhaustedOutcome(String description) {
    if (description.equals(RpcException.NO_SPACE)) {
      return Outcome.UNKNOWN; // etcd also reports this after applying a write that did not fit
    }
    if (description.startsWith("etcdserver: ")
        || description.startsWith("grpc: received message larger")) {
      return Outcome.NOT_APPLIED; // rejected before the write
    }
    if (description.startsWith("gRPC message exceeds maximum size")
        || description.contains("trying to send message larger")
        || description.startsWith("kvorum: response of ")) {
      return Outcome.APPLIED; // applied, but the response is too large to send or receive
    }
    return Outcome.UNKNOWN;
  }

  /// Whether the failure is a certificate or URL mismatch, which persists until the configuration
  /// changes.
  static boolean isTlsFailure(Status status) {
    return status.getCause() instanceof TlsMismatchException;
  }

  /// Whether the call got no response, as opposed to an error from the server.
  static boolean isConnectionFailure(Status status) {
    return (status.getCode() == Status.Code.UNAVAILABLE
            || status.getCode() == Status.Code.DEADLINE_EXCEEDED)
        && !description(status).startsWith("etcdserver: ")
        && !description(status).startsWith("kvorum: ")
        && !description(status).equals(NOT_SERVING)
        && !description(status).equals("context deadline exceeded");
  }

  /// Returns the status of a watch that the server has rejected or canceled for `reason`.
  static Status fromCancelReason(String reason) {
    Status status = Status.CANCELLED.withDescription(reason);
    if (reason.endsWith("etcdserver: permission denied")) {
      return Status.PERMISSION_DENIED.withDescription(reason);
    }
    if (reason.startsWith("mvcc: watcher range is empty")) {
      return Status.INVALID_ARGUMENT.withDescription(reason);
    }
    return needsReauthentication(status) ? Status.UNAUTHENTICATED.withDescription(reason) : status;
  }

  /// Whether the call might succeed later or on another member.
  static boolean isTransient(Status status) {
    return status.getCode() == Status.Code.UNAVAILABLE
        || description(status).equals(TOO_MANY_REQUESTS)
        || description(status).equals(LEARNER);
  }

  /// Whether a call or watch was rejected because the client must re-authenticate.
  static boolean needsReauthentication(Status status) {
    return STALE_TOKEN_MESSAGES.stream().anyMatch(description(status)::endsWith);
  }

  /// Whether authentication failed because auth is disabled.
  static boolean isAuthDisabled(Status status) {
    return description(status).equals("etcdserver: authentication is not enabled");
  }

  /// Converts an authentication failure into the status for the call that was waiting for the
  /// token. gRPC allows only certain codes here.
  static Status fromAuthFailure(Status status) {
    return switch (status.getCode()) {
      case INVALID_ARGUMENT, FAILED_PRECONDITION, UNKNOWN ->
          Status.UNAUTHENTICATED.withDescription(description(status));
      case UNIMPLEMENTED, PERMISSION_DENIED, UNAUTHENTICATED -> status;
      default ->
          Status.UNAVAILABLE
              .withDescription("authentication failed: " + description(status))
              .withCause(status.getCause());
    };
  }

  /// Whether the failure is specific to this member, so that later calls should fail over.
  static boolean isMemberFailure(Status status) {
    return switch (status.getCode()) {
      case UNAVAILABLE, DEADLINE_EXCEEDED, INTERNAL -> true;
      default -> description(status).equals(LEARNER);
    };
  }

  /// Whether a stream that closed with this status would fail the same way on any member.
  static boolean isFatalForStream(Status status) {
    return switch (status.getCode()) {
      case INVALID_ARGUMENT,
          UNAUTHENTICATED,
          PERMISSION_DENIED,
          UNIMPLEMENTED,
          RESOURCE_EXHAUSTED ->
          !isTransient(status);
      default -> false;
    };
  }

  private static String description(Status status) {
    String description = status.getDescription();
    return description == null ? "" : description;
  }
}
