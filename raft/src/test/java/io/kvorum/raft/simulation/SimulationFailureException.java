package io.kvorum.raft.simulation;

import java.util.Locale;

/// Thrown when an invariant of spec/raft.md §2 is violated.
final class SimulationFailureException extends RuntimeException {
  private final String invariant;

  SimulationFailureException(String invariant, String message) {
    super(invariant + ": " + message);
    this.invariant = invariant;
  }

  String invariant() {
    return invariant;
  }

  /// Fails with `invariant` unless `condition` holds; the arguments are formatted only then.
  @SuppressWarnings("AnnotateFormatMethod") // the annotation would add a dependency
  static void check(boolean condition, String invariant, String format, Object... arguments) {
    if (!condition) {
      throw new SimulationFailureException(
          invariant, String.format(Locale.ROOT, format, arguments));
    }
  }
}
