package io.kvorum.client;

import io.kvorum.client.ClientException.Outcome;
import io.kvorum.client.ClientException.Reason;
import org.jspecify.annotations.Nullable;

/// Signals that a call failed. The [#reason()] tells why, and the [#outcome()] whether it took
/// effect. If the server rejected the call, the message is the server's.
public final class ClientException extends RuntimeException {
  private static final long serialVersionUID = 1;

  /// Why a call failed.
  public enum Reason {
    /// No member was reachable, the cluster had no leader, or the connection was lost.
    UNAVAILABLE,
    /// The cluster did not respond in time.
    TIMEOUT,
    /// The cluster was too busy to accept the call before the timeout.
    OVERLOADED,
    /// The calling thread was interrupted. Its interrupt status remains set.
    INTERRUPTED,
    /// The client has been closed.
    CLOSED,
    /// The TLS settings of the client and the server do not match.
    TLS_FAILED,
    /// The credentials are missing or wrong.
    UNAUTHENTICATED,
    /// The user's roles do not allow the call.
    PERMISSION_DENIED,
    /// The server rejected the request as malformed, such as for an empty key.
    INVALID_ARGUMENT,
    /// The request or response exceeds a size limit, or a transaction has too many operations.
    TOO_LARGE,
    /// The store has exceeded its quota. A write has the outcome `UNKNOWN`, because etcd, unlike
    /// Kvorum, can store it and still report this error.
    NO_SPACE,
    /// The revision has been compacted. Scan the keys again and watch from the next revision, or
    /// use a [Cache], which does that by itself.
    COMPACTED,
    /// The revision does not exist yet.
    FUTURE_REVISION,
    /// The lease has expired or was revoked.
    LEASE_LOST,
    /// The lock, semaphore permit, or leadership is no longer held.
    PERMIT_LOST,
    /// An update or transaction kept conflicting with other writes until the timeout.
    CONFLICT,
    /// A [Codec] threw the exception that is the cause.
    CODEC_FAILED,
    /// A watch's listener threw the exception that is the cause.
    CALLBACK_FAILED,
    /// Any other failure of the server.
    INTERNAL
  }

  /// Whether a failed call took effect.
  public enum Outcome {
    /// The call took effect, but its response is not available.
    APPLIED,
    /// The call did not and will not take effect, so it is safe to retry. Failed reads always have
    /// this outcome.
    NOT_APPLIED,
    /// The call might have taken effect, or still might. Retry it only if it is idempotent.
    UNKNOWN
  }

  private final Reason reason;
  private final Outcome outcome;

  /// Creates an exception. Applications need this only to fake a client.
  public ClientException(
      Reason reason, Outcome outcome, String message, @Nullable Throwable cause) {
    super(message, cause);
    this.reason = reason;
    this.outcome = outcome;
  }

  public Reason reason() {
    return reason;
  }

  public Outcome outcome() {
    return outcome;
  }
}
