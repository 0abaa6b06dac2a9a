package io.kvorum.raft.simulation;

import java.util.Optional;

/// The result of a run.
///
/// @param traceHash equal for two runs with the same events
/// @param recentEvents the last events, and a line for each member
record Outcome(
    Scenario scenario,
    long events,
    long traceHash,
    Coverage coverage,
    Optional<Failure> failure,
    String recentEvents) {

  /// A failure of the run.
  ///
  /// @param invariant its number in spec/raft.md §2, or `P` for an assertion in production code
  record Failure(String invariant, Throwable cause) {}

  /// Returns the command that reproduces the run, the failure and the preceding events.
  String report() {
    StringBuilder text = new StringBuilder();
    failure.ifPresent(it ->
        text.append(it.invariant()).append(": ").append(it.cause().getMessage()).append('\n'));
    text.append("reproduce: ").append(scenario.command()).append('\n').append(recentEvents);
    return text.toString();
  }
}
