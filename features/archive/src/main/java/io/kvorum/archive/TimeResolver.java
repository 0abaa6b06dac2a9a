package io.kvorum.archive;

import io.kvorum.archive.ArchiveObject.Base;
import io.kvorum.archive.ArchiveObject.Segment;
import java.io.IOException;
import java.time.Instant;
import java.util.NavigableMap;
import java.util.Optional;

/// Translates between times and the points of a [Timeline]. Mostly, the names of its objects
/// suffice, and at most one segment is downloaded.
public final class TimeResolver {
  /// How much later than its timestamp a revision may be applied before the timestamp counts as
  /// wrong. A write is stamped before it is committed, so some delay is normal. A much lower limit
  /// would reject times on a healthy cluster, and a much higher one would let a restore include a
  /// write from that long after the requested time.
  private static final long MAX_COMMIT_MILLIS = 1_000;

  private final ObjectDownloader downloader;

  TimeResolver(ObjectDownloader downloader) {
    this.downloader = downloader;
  }

  /// Returns the last archived point at or before `time`.
  ///
  /// Someone who restores to a time usually wants to exclude a mistake that was made just after it.
  /// But each revision is stamped by the member that proposed it, and clocks can disagree, so the
  /// timestamps need not be in order. Instead of guessing, this method fails in two cases:
  ///
  /// - A revision that is stamped before `time` follows one that is stamped after it.
  /// - A revision is *backdated*: it is stamped before `time`, but the writer's own clock shows
  ///   that it was applied after `time`, and long after its timestamp. For example, the writer sees
  ///   the store at revision 40 at 12:00:40, and revision 41 then arrives from a member whose clock
  ///   is 30 seconds slow, stamped 12:00:13. A restore to 12:00:30 must not silently include it.
  ///
  /// @throws ArchiveException if the archive does not cover that time, or if the time is ambiguous
  public Timeline.Point pointAt(Timeline timeline, Instant time) throws IOException {
    long revision = revisionAt(timeline, time);
    long metadataSegments =
        timeline.metadataSegmentsAt(revision).stream()
            .takeWhile(it -> it.timeMillis() <= time.toEpochMilli())
            .count();
    return new Timeline.Point(revision, (int) metadataSegments);
  }

  /// Returns the revision that precedes the first one after `time`.
  ///
  /// A segment's name has the latest time of its revisions, so the names identify the first segment
  /// with a later revision, and only that one has to be downloaded. If one segment ends with
  /// revision 14 at 12:00:01, and the next with 19 at 12:00:03, the result for 12:00:02 is between
  /// 14 and 18, and the times in the second segment decide.
  ///
  /// A base that was taken by `time` can raise the result, which matters where there are no
  /// segments. It never raises it into that first later segment, because the revisions' own times
  /// are better evidence than the clock of the member that took the base.
  private long revisionAt(Timeline timeline, Instant time) throws IOException {
    long millis = time.toEpochMilli();
    long revision = 0;
    Optional<Segment> firstLater = Optional.empty();
    for (Segment segment :
        timeline.segments().stream().filter(it -> !it.isMetadataOnly()).toList()) {
      if (segment.timeMillis() > millis || isBackdated(segment, segment.timeMillis(), millis)) {
        firstLater = firstLater.or(() -> Optional.of(segment));
      } else if (firstLater.isEmpty()) {
        revision = segment.revision();
      } else if (segment.timeMillis() != 0) {
        throw ambiguous(
            time,
            firstLater.get().afterRevision(),
            timeline.segments().stream()
                .filter(it -> it.timeMillis() <= millis)
                .toList()
                .getLast()
                .revision());
      }
    }
    // A segment that starts a chain has no revisions. Its time is that of the revision that it
    // starts from, so that revision is already too late.
    long maxBaseRevision =
        firstLater
            .map(it -> it.startsChain() ? it.afterRevision() - 1 : it.afterRevision())
            .orElse(Long.MAX_VALUE);
    for (Base base : timeline.bases()) {
      if (base.timeMillis() <= millis && base.revision() <= maxBaseRevision) {
        revision = Math.max(revision, base.revision());
      }
    }
    if (firstLater.isPresent()) {
      revision = revisionIn(timeline, firstLater.get(), time, revision);
    }
    long found = revision;
    if (timeline.bases().stream()
        .noneMatch(
            it -> it.revision() < found || (it.revision() == found && it.timeMillis() <= millis))) {
      throw tooEarly(timeline, time);
    }
    if (firstLater.isPresent() && firstLater.get().afterRevision() > revision) {
      // The time falls in a gap, so the missing revisions could be on either side of it.
      throw timeline.unreachable(revision + 1);
    }
    return revision;
  }

  /// Downloads a segment, and returns its last revision at or before `time`.
  ///
  /// @param before the result if all of the segment's revisions are later
  private long revisionIn(Timeline timeline, Segment segment, Instant time, long before)
      throws IOException {
    long revision = before;
    boolean hasSeenLater = false;
    for (var entry : readTimes(timeline, segment).entrySet()) {
      if (entry.getValue() > time.toEpochMilli()) {
        hasSeenLater = true;
      } else if (hasSeenLater || isBackdated(segment, entry.getValue(), time.toEpochMilli())) {
        throw ambiguous(time, revision, entry.getKey());
      } else {
        revision = Math.max(revision, entry.getKey());
      }
    }
    return revision;
  }

  /// Throws if one member's copy of the timeline shows that a revision up to `revision` is
  /// [backdated][#pointAt] to before `time`. Call it for every copy: a member with a slow clock
  /// sees nothing wrong with the writes that it has stamped itself, but the other members do.
  public static void checkNotBackdated(Timeline copy, long revision, Instant time)
      throws ArchiveException {
    for (Segment segment : copy.segments()) {
      if (segment.afterRevision() < revision
          && !segment.isMetadataOnly()
          && isBackdated(segment, segment.timeMillis(), time.toEpochMilli())) {
        throw ambiguous(time, segment.afterRevision(), revision);
      }
    }
  }

  /// Returns whether the writer's clock shows that a revision in `segment` was applied after the
  /// requested time, and too long after its own timestamp for that to be right.
  ///
  /// @param revisionMillis the revision's timestamp, or 0 if it has none
  /// @param millis the requested time
  private static boolean isBackdated(Segment segment, long revisionMillis, long millis) {
    return revisionMillis != 0
        && segment.start().timeMillis() > Math.max(millis, revisionMillis + MAX_COMMIT_MILLIS);
  }

  private static ArchiveException tooEarly(Timeline timeline, Instant time) {
    if (timeline.bases().isEmpty()) {
      return new ArchiveException(timeline.fullName() + " has no base backup");
    }
    Base oldest = timeline.bases().getFirst();
    return new ArchiveException(
        "the archive does not reach back to %s; the earliest time that can be restored is %s, when the oldest base backup of incarnation %s was taken at revision %d"
            .formatted(
                time,
                Instant.ofEpochMilli(oldest.timeMillis()),
                timeline.fullName(),
                oldest.revision()));
  }

  private static ArchiveException ambiguous(Instant time, long first, long last) {
    return new ArchiveException(
        "the members' clocks disagree about %s, which can be any revision from %d to about %d; find it with `kvorum ctl history --backup`, and use a revision"
            .formatted(time, first, last));
  }

  /// Returns the time of the plan's point: when its revision or its last metadata-only segment was
  /// written or, failing that, when a base at that revision was taken. Returns empty if the archive
  /// does not record it.
  public Optional<Instant> timeOf(Timeline.Plan plan) throws IOException {
    long revision = plan.revision();
    if (plan.point().metadataSegments() > 0) {
      return Optional.of(
          Instant.ofEpochMilli(
              plan.timeline()
                  .metadataSegmentsAt(revision)
                  .get(plan.point().metadataSegments() - 1)
                  .timeMillis()));
    }
    long millis = plan.base().revision() == revision ? plan.base().timeMillis() : 0;
    for (Segment segment : plan.timeline().segments()) {
      if (segment.revision() == revision
          && !segment.isMetadataOnly()
          && segment.timeMillis() != 0) {
        millis = segment.timeMillis();
      }
    }
    if (millis == 0 && !plan.segments().isEmpty()) {
      millis = readTimes(plan.timeline(), plan.segments().getLast()).getOrDefault(revision, 0L);
    }
    return millis == 0 ? Optional.empty() : Optional.of(Instant.ofEpochMilli(millis));
  }

  private NavigableMap<Long, Long> readTimes(Timeline timeline, Segment segment)
      throws IOException {
    if (segment.content().bytes() > SegmentDecoder.MAX_RECORD_BYTES) {
      throw new ArchiveException(
          timeline.pathOf(segment) + " is too large to search for a time; use a revision");
    }
    try (SegmentDecoder records = downloader.open(timeline, segment)) {
      return records.readTimes();
    }
  }
}
