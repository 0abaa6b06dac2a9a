package io.kvorum.replica.peer;

import io.kvorum.replica.proto.peer.CallResponse.RejectionReason;

/// Why a peer request failed, and what the caller can assume about its effect.
public sealed interface CallFailure {
  /// The request was not sent, so it had no effect. There is no connection, too many requests are
  /// pending, or this member is shutting down.
  record NotSent() implements CallFailure {}

  /// The request timed out or the connection was lost. The peer may have executed it.
  record NoResponse() implements CallFailure {}

  /// The peer rejected the request without executing it.
  record Rejected(RejectionReason reason) implements CallFailure {}
}
