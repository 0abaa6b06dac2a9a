package io.kvorum.cli.archive;

import io.kvorum.backup.archive.ArchiveReader;
import io.kvorum.backup.archive.Timeline;
import io.kvorum.proto.admin.RevisionSelector;
import java.io.IOException;
import java.time.Instant;

/// One timeline of an archive, as it was when it was listed.
///
/// @param highestRevision that of any timeline in the archive
public record OpenArchive(ArchiveReader reader, Timeline timeline, long highestRevision) {
  /// Returns the selected point, or the last one in the archive if the selector is empty.
  public Timeline.Point resolve(RevisionSelector selector) throws IOException {
    return switch (selector.getSelectorCase()) {
      case SELECTOR_NOT_SET -> timeline.endOf(timeline.lastRevision());
      case REVISION -> new Timeline.Point(selector.getRevision(), 0);
      case TIME_MILLIS -> reader.pointAt(timeline, Instant.ofEpochMilli(selector.getTimeMillis()));
      case AGE_MILLIS ->
          reader.pointAt(timeline, Instant.now().minusMillis(selector.getAgeMillis()));
    };
  }
}
