package io.kvorum.replica.peer;

/// Why a peer request failed, and what the caller can assume about its effect.
public sealed interface CallFailure {
  /// The request was not sent, so it had no effect. There is no connection, too many requests are
  /// pending, or this member is shutting down.
  record NotSent() implements CallFailure {}

  /// The request timed out or the connection was lost. The peer may have executed it.
  record NoResponse() implements CallFailure {}

  /// The peer rejected the request without executing it.
  record Rejected(RejectionReason reason) implements CallFailure {}

  /// The reason a peer rejected a request.
  enum RejectionReason {
    /// The peer's version does not support the request type.
    UNSUPPORTED,
    /// The peer is not the leader or cannot confirm its leadership.
    NOT_LEADER,
    /// The request timed out on the peer.
    TIMED_OUT,
    /// The peer has too many pending requests.
    OVERLOADED,
    /// The peer is shutting down.
    STOPPED,
    /// A reason introduced in a later version.
    OTHER
  }
}
