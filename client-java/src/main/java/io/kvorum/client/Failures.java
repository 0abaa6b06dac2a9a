package io.kvorum.client;

import io.grpc.Status;
import io.kvorum.client.ClientException.Outcome;
import io.kvorum.client.tls.TlsMistake;
import java.util.List;

/// Classifies gRPC statuses: whether the call took effect, whether it is retryable, and whether to
/// fail over. Relies on etcd's error messages; an unrecognized message leaves the outcome unknown.
final class Failures {
  private static final String NO_LEADER = "etcdserver: no leader";
  private static final String TOO_MANY_REQUESTS = "etcdserver: too many requests";
  private static final String LEARNER = "etcdserver: rpc not supported for learner";
  private static final List<String> OUTDATED_LOGINS =
      List.of(
          "etcdserver: invalid auth token",
          "etcdserver: revision of auth store is old",
          "etcdserver: user name is empty");

  private Failures() {}

  /// Returns the outcome of a write that failed after its request was sent.
  static Outcome ofSentWrite(Status status) {
    if (isOfTls(status)) {
      return Outcome.NOT_DONE;
    }
    String text = text(status);
    return switch (status.getCode()) {
      case INVALID_ARGUMENT,
          NOT_FOUND,
          ALREADY_EXISTS,
          PERMISSION_DENIED,
          UNAUTHENTICATED,
          FAILED_PRECONDITION,
          OUT_OF_RANGE,
          UNIMPLEMENTED ->
          Outcome.NOT_DONE;
      case DATA_LOSS ->
          text.equals("etcdserver: corrupt cluster") ? Outcome.NOT_DONE : Outcome.UNKNOWN;
      case UNAVAILABLE -> ofUnavailability(text);
      case RESOURCE_EXHAUSTED -> ofExhaustion(text);
      case OK, CANCELLED, UNKNOWN, DEADLINE_EXCEEDED, ABORTED, INTERNAL -> Outcome.UNKNOWN;
    };
  }

  private static Outcome ofUnavailability(String text) {
    if (text.equals(NO_LEADER)) {
      return Outcome.NOT_DONE;
    }
    return text.startsWith("kvorum: the request took effect") ? Outcome.DONE : Outcome.UNKNOWN;
  }

  /// Like [#ofSentWrite], for a write whose response contains key-values. The server can run out of
  /// memory reading them after it has applied the write.
  static Outcome ofSentWriteThenRead(Status status) {
    return text(status).equals(TOO_MANY_REQUESTS) ? Outcome.UNKNOWN : ofSentWrite(status);
  }

  private static Outcome ofExhaustion(String text) {
    if (text.startsWith("etcdserver: ") || text.startsWith("grpc: received message larger")) {
      return Outcome.NOT_DONE; // rejected before the write
    }
    if (text.startsWith("gRPC message exceeds maximum size")
        || text.contains("trying to send message larger")
        || text.startsWith("kvorum: answer of ")) {
      return Outcome.DONE; // applied, but the response is too large to send or receive
    }
    return Outcome.UNKNOWN;
  }

  /// Whether the failure is a certificate or URL mismatch, which persists until the configuration
  /// changes.
  static boolean isOfTls(Status status) {
    return status.getCause() instanceof TlsMistake;
  }

  /// Whether the call might succeed later or on another member.
  static boolean isTransient(Status status) {
    return status.getCode() == Status.Code.UNAVAILABLE
        || text(status).equals(TOO_MANY_REQUESTS)
        || text(status).equals(LEARNER);
  }

  /// Whether a call or watch was rejected because the client must re-authenticate.
  static boolean needsNewLogin(Status status) {
    return OUTDATED_LOGINS.stream().anyMatch(text(status)::endsWith);
  }

  /// Whether authentication failed because auth is disabled.
  static boolean needsNoLogin(Status status) {
    return text(status).equals("etcdserver: authentication is not enabled");
  }

  /// Converts an authentication failure into the status of the call that was waiting for it. gRPC
  /// allows only certain codes here.
  static Status ofLogin(Status status) {
    return switch (status.getCode()) {
      case INVALID_ARGUMENT, FAILED_PRECONDITION, UNKNOWN ->
          Status.UNAUTHENTICATED.withDescription(text(status));
      case UNIMPLEMENTED, PERMISSION_DENIED, UNAUTHENTICATED -> status;
      default ->
          Status.UNAVAILABLE
              .withDescription("authentication failed: " + text(status))
              .withCause(status.getCause());
    };
  }

  /// Whether the failure is specific to this member, so that later calls should fail over.
  static boolean isOfMember(Status status) {
    return switch (status.getCode()) {
      case UNAVAILABLE, DEADLINE_EXCEEDED, INTERNAL -> true;
      default -> text(status).equals(LEARNER);
    };
  }

  /// Whether a stream that closed with this status would fail the same way on any member.
  static boolean endsStreams(Status status) {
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

  private static String text(Status status) {
    String text = status.getDescription();
    return text == null ? "" : text;
  }
}
