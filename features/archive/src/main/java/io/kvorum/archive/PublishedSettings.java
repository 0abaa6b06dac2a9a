package io.kvorum.archive;

import io.kvorum.server.health.SettingsComparison;

/// What the settings that the members have published allow a writer to do.
record PublishedSettings(SettingsComparison comparison) {
  /// Returns whether enough members have started that one with wrong settings would stand out.
  boolean isPublishedByMajority() {
    int started = comparison.members().size() - comparison.unpublished().size();
    return 2L * started > comparison.members().stream().filter(it -> !it.getLearner()).count();
  }

  boolean hasArchive() {
    return comparison.isSetOnAny(ArchiveFeature.ARCHIVE);
  }

  boolean hasRecipients() {
    return comparison.isSetOnAny(ArchiveFeature.ARCHIVE_RECIPIENTS);
  }

  /// Deleting cannot be undone, so it takes the agreement of every member. A majority would not do,
  /// because the one member that has yet to start can be the one with the right settings.
  boolean allowsPruning() {
    return comparison.unpublished().isEmpty() && comparison.differences().isEmpty();
  }
}
