package io.kvorum.replica.command;

/// The levels of replicated behaviour (decision 13). What a command does may depend on the level
/// that the cluster has reached, but on no other difference between programs.
public final class FeatureLevel {
  /// The level that all programs support.
  public static final int FIRST = 1;

  private static final int NEWEST = FIRST;

  private FeatureLevel() {}

  /// The highest level that this program understands, at which it bootstraps clusters.
  public static int newest() {
    return NEWEST;
  }

  /// Throws [ProgramOutdated] if this program does not understand the level.
  public static void check(int level) {
    if (level > NEWEST) {
      throw new ProgramOutdated(
          "the cluster makes use of feature level %d, this program knows up to %d"
              .formatted(level, NEWEST));
    }
  }
}
