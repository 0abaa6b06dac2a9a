package io.kvorum.e2e;

/// Chooses the random seed for a test run.
public final class Seeds {
  private static final long DEFAULT_SEED = 20_261;

  private Seeds() {}

  /// Returns `-Dkvorum.seed`, or a fixed default. The `full` profile sets a new seed for each
  /// build.
  public static long current() {
    return Long.getLong("kvorum.seed", DEFAULT_SEED);
  }
}
