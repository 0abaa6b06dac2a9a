package io.kvorum.archive;

import io.kvorum.server.health.SettingsComparison;

/// What the settings that the members have published allow a writer to do.
record ArchiveSettings(SettingsComparison published) {
  /// Returns whether enough members have started that one with wrong settings would stand out.
  boolean isKnown() {
    int started = published.members().size() - published.unpublished().size();
    return 2L * started > published.members().stream().filter(it -> !it.getLearner()).count();
  }

  boolean hasArchive() {
    return published.isSetOnAny(ArchiveFeature.ARCHIVE);
  }

  boolean hasRecipients() {
    return published.isSetOnAny(ArchiveFeature.ARCHIVE_RECIPIENTS);
  }

  /// Deleting cannot be undone, so it takes the agreement of every member. A majority would not do,
  /// because the one member that has yet to start can be the one with the right settings.
  boolean allowsPruning() {
    return published.unpublished().isEmpty() && published.differences().isEmpty();
  }
}
