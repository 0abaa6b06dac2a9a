package io.kvorum.client;

import io.grpc.Status;
import io.kvorum.client.ClientException.Outcome;
import io.kvorum.client.ClientException.Reason;
import io.kvorum.client.core.RpcException;
import io.kvorum.client.core.coordination.LockLostException;
import java.util.Optional;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import javax.net.ssl.SSLException;

/// Creates [ClientException]s. This is the only class in the package that knows the servers' status
/// codes and error messages.
final class Failures {
  private Failures() {}

  /// Converts the failure of one of the core's futures or streams.
  static ClientException translate(Throwable failure) {
    Throwable cause = failure.getCause();
    if (cause != null
        && (failure instanceof CompletionException || failure instanceof ExecutionException)) {
      return translate(cause);
    }
    if (failure instanceof ClientException translated) {
      return translated;
    }
    if (failure instanceof RpcException rpc) {
      String message = String.valueOf(rpc.getMessage());
      return new ClientException(reasonOf(rpc), outcomeOf(rpc), message, cause);
    }
    if (failure instanceof LockLostException) {
      return new ClientException(
          Reason.PERMIT_LOST, Outcome.NOT_APPLIED, String.valueOf(failure.getMessage()), cause);
    }
    if (failure instanceof IllegalArgumentException) {
      return new ClientException(
          Reason.INVALID_ARGUMENT,
          Outcome.NOT_APPLIED,
          String.valueOf(failure.getMessage()),
          cause);
    }
    return new ClientException(Reason.INTERNAL, Outcome.UNKNOWN, failure.toString(), failure);
  }

  static Reason reasonOf(RpcException failure) {
    if (failure.getCause() instanceof SSLException) {
      return Reason.TLS_FAILED;
    }
    String message = String.valueOf(failure.getMessage());
    if (message.startsWith("kvorum: key is too large")) {
      return Reason.TOO_LARGE;
    }
    return switch (message) {
      case "etcdserver: mvcc: required revision has been compacted" -> Reason.COMPACTED;
      case "etcdserver: mvcc: required revision is a future revision" -> Reason.FUTURE_REVISION;
      case RpcException.NO_SPACE -> Reason.NO_SPACE;
      case "etcdserver: requested lease not found" -> Reason.LEASE_LOST;
      case "etcdserver: request is too large", "etcdserver: too many operations in txn request" ->
          Reason.TOO_LARGE;
      case "etcdserver: user name is empty", "etcdserver: revision of auth store is old" ->
          Reason.UNAUTHENTICATED;
      case RpcException.ABANDONED -> Reason.INTERRUPTED;
      case RpcException.CLIENT_CLOSED -> Reason.CLOSED;
      case "etcdserver: rpc not supported for learner" -> Reason.UNAVAILABLE;
      default ->
          message.startsWith("etcdserver: request timed out")
              ? Reason.TIMEOUT
              : reasonOf(failure.code(), message);
    };
  }

  private static Reason reasonOf(Status.Code code, String message) {
    return switch (code) {
      case UNAVAILABLE, CANCELLED -> Reason.UNAVAILABLE;
      case DEADLINE_EXCEEDED -> Reason.TIMEOUT;
      case UNAUTHENTICATED -> Reason.UNAUTHENTICATED;
      case PERMISSION_DENIED -> Reason.PERMISSION_DENIED;
      case INVALID_ARGUMENT, OUT_OF_RANGE -> Reason.INVALID_ARGUMENT;
      case RESOURCE_EXHAUSTED ->
          message.contains(": too many ") ? Reason.OVERLOADED : Reason.TOO_LARGE;
      default -> Reason.INTERNAL;
    };
  }

  private static Outcome outcomeOf(RpcException failure) {
    return switch (failure.outcome()) {
      case APPLIED -> Outcome.APPLIED;
      case NOT_APPLIED -> Outcome.NOT_APPLIED;
      case UNKNOWN -> Outcome.UNKNOWN;
    };
  }

  /// Returns `failure` with the outcome of the larger operation that it has ended.
  static ClientException withOutcome(ClientException failure, Outcome outcome) {
    return failure.outcome() == outcome
        ? failure
        : new ClientException(
            failure.reason(), outcome, String.valueOf(failure.getMessage()), failure.getCause());
  }

  /// Whether background work that failed this way can succeed if it starts over.
  static boolean isTransient(ClientException failure) {
    return switch (failure.reason()) {
      case UNAVAILABLE,
          TIMEOUT,
          OVERLOADED,
          NO_SPACE,
          COMPACTED,
          FUTURE_REVISION,
          LEASE_LOST,
          INTERNAL ->
          true;
      default -> false;
    };
  }

  /// Whether someone has to repair a password, a permission, or a certificate. A call reports that
  /// at once, whereas a long-lived object retries (decision 38).
  static boolean isDenial(ClientException failure) {
    return switch (failure.reason()) {
      case UNAUTHENTICATED, PERMISSION_DENIED, TLS_FAILED -> true;
      default -> false;
    };
  }

  /// Whether a long-lived object should retry after this failure.
  static boolean canHeal(ClientException failure) {
    return isTransient(failure) || isDenial(failure);
  }

  /// Whether a grant was rejected because its lease ID is in use.
  static boolean isLeaseExists(Throwable failure) {
    return "etcdserver: lease already exists".equals(translate(failure).getMessage());
  }

  /// Replaces the timeout of a wait for background work with the failure that held the work up.
  static ClientException explainTimeout(ClientException failure, Optional<ClientException> cause) {
    return cause
        .filter(last -> failure.reason() == Reason.TIMEOUT)
        .map(last -> withOutcome(last, failure.outcome()))
        .orElse(failure);
  }

  /// Returns an equal exception with the caller's stack trace.
  static ClientException copyOf(ClientException failure) {
    return new ClientException(
        failure.reason(),
        failure.outcome(),
        String.valueOf(failure.getMessage()),
        failure.getCause());
  }

  static ClientException permitLost() {
    return new ClientException(
        Reason.PERMIT_LOST, Outcome.NOT_APPLIED, "the permit is no longer held", null);
  }

  static ClientException listenerFailed(Throwable thrown) {
    return new ClientException(
        Reason.CALLBACK_FAILED, Outcome.NOT_APPLIED, "the listener threw " + thrown, thrown);
  }

  static ClientException closed(Outcome outcome) {
    return new ClientException(Reason.CLOSED, outcome, "the client was closed", null);
  }

  static ClientException interrupted(Outcome outcome) {
    return new ClientException(Reason.INTERRUPTED, outcome, "the thread was interrupted", null);
  }
}
