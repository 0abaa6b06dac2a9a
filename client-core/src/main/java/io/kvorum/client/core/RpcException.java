package io.kvorum.client.core;

import io.grpc.Status;

/// Signals that a call failed, and indicates whether it might have taken effect.
///
/// If the connection failed, the message names the endpoint and the cause. After a certificate or
/// URL mismatch, [#getCause] returns an [javax.net.ssl.SSLException].
public class RpcException extends RuntimeException {
  private static final long serialVersionUID = 1;

  /// The message for anything that failed because the client was closed.
  public static final String CLIENT_CLOSED = "the client was closed";

  /// The message that a [CallObserver] sees for a call that the caller has canceled.
  public static final String ABANDONED = "the caller abandoned the call";

  /// The server's message for a write to a store that has exceeded its quota.
  public static final String NO_SPACE = "etcdserver: mvcc: database space exceeded";

  /// Whether a failed call took effect.
  public enum Outcome {
    /// The call took effect, but its response was lost.
    APPLIED,
    /// The call did not and will not take effect, so it is safe to retry. Failed reads always have
    /// this outcome.
    NOT_APPLIED,
    /// The call might have taken effect, or still might. Retry it only if it is idempotent.
    UNKNOWN
  }

  private final Outcome outcome;
  private final Status.Code code;

  RpcException(Outcome outcome, Status status) {
    super(message(status), status.getCause());
    this.outcome = outcome;
    this.code = status.getCode();
  }

  private static String message(Status status) {
    String description = status.getDescription();
    return description == null ? status.getCode().toString() : description;
  }

  public Outcome outcome() {
    return outcome;
  }

  /// The gRPC status code. [#getMessage] returns the server's error message.
  public Status.Code code() {
    return code;
  }

  /// Whether the cluster has rejected the client's credentials, or found a permission missing.
  public boolean isAccessDenied() {
    return code == Status.Code.PERMISSION_DENIED
        || code == Status.Code.UNAUTHENTICATED
        || StatusClassifier.needsReauthentication(code.toStatus().withDescription(getMessage()));
  }
}
