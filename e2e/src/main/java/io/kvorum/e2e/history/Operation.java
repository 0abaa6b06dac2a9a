package io.kvorum.e2e.history;

/// One request of one client, and its outcome.
///
/// @param invokedNanos a time before the request was sent, on the clock that all clients share
/// @param returnedNanos a time after the answer came; has no meaning if the outcome is unknown
public record Operation(
    String client, long invokedNanos, long returnedNanos, Request request, Outcome outcome) {
  /// The same request with another outcome.
  Operation with(Outcome other) {
    return new Operation(client, invokedNanos, returnedNanos, request, other);
  }
}
