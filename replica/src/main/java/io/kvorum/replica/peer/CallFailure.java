package io.kvorum.replica.peer;

/// Why a question to another member got no answer, and what the asker may conclude.
public sealed interface CallFailure {
  /// The question was not sent, so the peer has done nothing. There is no connection, too many
  /// questions wait, or this member stops.
  record NotSent() implements CallFailure {}

  /// The question timed out, or the connection was lost. The peer may have done what it was asked.
  record NoAnswer() implements CallFailure {}

  /// The peer refused, and says that it has done nothing.
  record Refused(Refusal why) implements CallFailure {}

  /// Why a member refuses a question.
  enum Refusal {
    /// The question is of a later version than the member that was asked.
    UNSUPPORTED,
    /// The member that was asked does not lead, or cannot prove that it does.
    NOT_LEADER,
    /// The member that was asked has itself waited too long for something.
    TIMED_OUT,
    /// Too many questions wait at the member that was asked.
    OVERLOADED,
    /// The member that was asked is stopping.
    STOPPED,
    /// A reason that only a later version knows.
    OTHER
  }
}
