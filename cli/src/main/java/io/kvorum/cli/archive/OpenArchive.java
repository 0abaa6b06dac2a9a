package io.kvorum.cli.archive;

import io.kvorum.archive.ArchiveException;
import io.kvorum.archive.ArchiveReader;
import io.kvorum.archive.Timeline;
import io.kvorum.proto.admin.RevisionSelector;
import java.io.IOException;
import java.time.Instant;
import java.util.List;

/// One timeline of an archive, as it was when it was listed.
///
/// @param copies those of all members, including `timeline`
/// @param highestRevision that of any timeline in the archive
public record OpenArchive(
    ArchiveReader reader, Timeline timeline, List<Timeline> copies, long highestRevision) {
  /// Returns the selected point, or the last one in the archive if the selector is empty.
  public Timeline.Point resolve(RevisionSelector selector) throws IOException {
    return switch (selector.getSelectorCase()) {
      case SELECTOR_NOT_SET -> timeline.endOf(timeline.lastRevision());
      case REVISION -> new Timeline.Point(selector.getRevision(), 0);
      case TIME_MILLIS -> pointAt(Instant.ofEpochMilli(selector.getTimeMillis()));
      case AGE_MILLIS -> pointAt(Instant.now().minusMillis(selector.getAgeMillis()));
    };
  }

  /// A member whose clock is wrong sees nothing odd about its own writes, but the others do.
  private Timeline.Point pointAt(Instant time) throws IOException {
    if (time.isAfter(Instant.now())) {
      throw new ArchiveException(time + " is in the future; a time without a zone is local");
    }
    Timeline.Point point = reader.pointAt(timeline, time);
    for (Timeline copy : copies) {
      ArchiveReader.checkNotBackdated(copy, point.revision(), time);
    }
    return point;
  }
}
