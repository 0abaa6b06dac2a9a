package io.kvorum.archive;

import io.kvorum.server.health.SettingsComparison;

/// The settings that all members have published to the cluster, as far as they restrict the writer.
/// They keep one misconfigured member from writing plaintext to an encrypted archive, or from
/// deleting backups that the others would retain (decision 31).
record PublishedSettings(SettingsComparison comparison) {
  /// Returns whether the members that have published their settings outnumber half of the voters.
  /// Nobody writes before that, because a misconfigured member would have too few others to compare
  /// itself with.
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

  /// Returns whether every member has published the same settings. Pruning cannot be undone, and a
  /// majority would not be enough: the one member that has not started yet could be the only one
  /// with the right settings.
  boolean allowsPruning() {
    return comparison.unpublished().isEmpty() && comparison.differences().isEmpty();
  }
}
