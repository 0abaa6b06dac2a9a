package io.kvorum.e2e.history;

/// A client request and its outcome.
///
/// @param invokedNanos taken before the request was sent, from a clock shared by all clients
/// @param returnedNanos taken after the response arrived; meaningless if the outcome is unknown
public record Operation(
    String client, long invokedNanos, long returnedNanos, Request request, Outcome outcome) {
  /// Returns a copy with a different outcome.
  Operation withOutcome(Outcome newOutcome) {
    return new Operation(client, invokedNanos, returnedNanos, request, newOutcome);
  }
}
