package io.kvorum.cli.archive;

import io.kvorum.archive.ArchiveException;
import io.kvorum.archive.ArchiveReader;
import io.kvorum.archive.TimeResolver;
import io.kvorum.archive.Timeline;
import java.io.IOException;
import java.time.Instant;
import java.util.List;

/// One timeline of an archive, as it was when it was listed.
///
/// @param copies those of all members, including `timeline`
/// @param highestRevision that of any timeline in the archive
public record OpenArchive(
    ArchiveReader reader, Timeline timeline, List<Timeline> copies, long highestRevision) {
  public Timeline.Point lastPoint() {
    return timeline.endOf(timeline.lastRevision());
  }

  /// A member whose clock is wrong sees nothing odd about its own writes, but the others do.
  public Timeline.Point pointAt(Instant time) throws IOException {
    if (time.isAfter(Instant.now())) {
      throw new ArchiveException(time + " is in the future; a time without a zone is local");
    }
    Timeline.Point point = reader.times().pointAt(timeline, time);
    for (Timeline copy : copies) {
      TimeResolver.checkNotBackdated(copy, point.revision(), time);
    }
    return point;
  }
}
