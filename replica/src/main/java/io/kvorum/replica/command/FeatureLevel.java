package io.kvorum.replica.command;

import io.kvorum.replica.proto.storage.Membership;

/// Feature levels, which version the behavior of the replicated state machine (decision 17). The
/// effect of a command may depend on the cluster's feature level, but must otherwise be the same in
/// every build.
///
/// An earlier build refuses the data of a cluster whose level it does not support. The level
/// therefore rises only when a member needs it, which each member publishes when it starts.
public final class FeatureLevel {
  /// The initial level, supported by every build.
  public static final int INITIAL = 1;

  /// The archive's bases can be compressed. An earlier build would ignore such a base, so as the
  /// leader, it would report a gap, and as a tool, it could not restore the archive.
  public static final int COMPRESSED_BASES = 2;

  /// A forced recovery takes its revision from the clock, and keeps the undo window. An earlier
  /// build would take the skipped revisions in that window for lost data.
  public static final int SKIPPED_REVISIONS = 3;

  /// The name under which a member publishes the level that it needs. The entry is in the list of
  /// its settings, because earlier builds store that list without interpreting it.
  public static final String NEEDED = "needed feature-level";

  private static final int LATEST = SKIPPED_REVISIONS;

  private FeatureLevel() {}

  /// Returns the highest level that this build supports.
  public static int latest() {
    return LATEST;
  }

  /// Returns the highest level that any of the members has published as [#NEEDED], among those up
  /// to `supportedLevel`. A level that falls short of a need would serve nobody.
  public static int neededBy(Membership membership, int supportedLevel) {
    return membership.getMembersList().stream()
        .flatMap(member -> member.getSettingsList().stream())
        .filter(entry -> entry.getName().equals(NEEDED))
        .mapToInt(entry -> Integer.parseInt(entry.getValue()))
        .filter(level -> level <= supportedLevel)
        .reduce(INITIAL, Math::max);
  }

  /// Throws [IncompatibleVersionException] if this build does not support the level.
  public static void checkSupported(int level) {
    if (level > LATEST) {
      throw new IncompatibleVersionException(
          "the cluster uses feature level %d, but this build supports up to %d"
              .formatted(level, LATEST));
    }
  }
}
