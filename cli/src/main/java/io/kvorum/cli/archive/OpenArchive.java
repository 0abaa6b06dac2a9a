package io.kvorum.cli.archive;

import io.kvorum.backup.archive.ArchiveReader;
import io.kvorum.backup.archive.Timeline;
import io.kvorum.proto.admin.RevisionSelector;
import java.io.IOException;
import java.time.Instant;

/// One timeline of an archive, as it was when it was listed.
public record OpenArchive(ArchiveReader reader, Timeline timeline) {
  /// Returns the selected revision, or the last one in the archive if the selector is empty.
  public long resolve(RevisionSelector selector) throws IOException {
    return switch (selector.getSelectorCase()) {
      case SELECTOR_NOT_SET -> timeline.lastRevision();
      case REVISION -> selector.getRevision();
      case TIME_MILLIS ->
          reader.revisionAt(timeline, Instant.ofEpochMilli(selector.getTimeMillis()));
      case AGE_MILLIS ->
          reader.revisionAt(timeline, Instant.now().minusMillis(selector.getAgeMillis()));
    };
  }
}
