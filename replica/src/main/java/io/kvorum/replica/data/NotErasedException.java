package io.kvorum.replica.data;

/// Thrown if a [HistoryEraser] cannot show that purged data has left the member's files. The member
/// is unharmed, and a later attempt can succeed. The message is meant for the operator.
public final class NotErasedException extends Exception {
  private static final long serialVersionUID = 1;

  NotErasedException(String message) {
    super(message);
  }
}
