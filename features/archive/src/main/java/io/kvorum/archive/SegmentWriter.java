package io.kvorum.archive;

import io.kvorum.archive.ArchiveObject.Base;
import io.kvorum.archive.ArchiveObject.Segment;
import io.kvorum.archive.ArchiveObject.Start;
import io.kvorum.mvcc.MvccStore;
import io.kvorum.mvcc.ReadTxn;
import io.kvorum.mvcc.RevisionOutOfRangeException;
import io.kvorum.mvcc.rocks.RevisionMetadata;
import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.stream.Stream;

/// Extends a timeline's chain of segments. Each call of [#write] reads the changes since the last
/// segment from the store's history, encodes them into a temporary file, and uploads that. Not
/// thread-safe.
///
/// **Merging.** With a segment per second, a day's chain would have 86,400 links. A restore would
/// make a request for each, and the loss of any one would cut off all later writes. Every few
/// minutes, the writer therefore writes the changes of that time once more, as one *merged*
/// segment, and continues the chain from there. Here, each arrow points to a parent:
///
/// ```
///       ┌─ s1 ◀─ s2 ◀─ s3    ┌─ s4 ◀─ s5 ◀─ s6
///       ▼                    ▼
///      s0 ◀───────────────── M1 ◀───────────── M2 ◀─ s7
/// ```
///
/// A restore of the latest point follows the parents from `s7`, and reads only `M1`, `M2`, and
/// `s7`. One that ends in `s5` reads `M1`, `s4`, and `s5`, and so has the leases and users of that
/// second. A merged segment is an ordinary segment, so a reader needs to know nothing of this. It
/// is encoded from the store's history, because a member cannot decrypt what it has uploaded.
///
/// `M1` and `s3` are encoded from the same snapshot of the store, and end in the same state. If
/// either path to that state is damaged, a restore can [take the other][Timeline.Plan#avoiding].
final class SegmentWriter implements AutoCloseable {
  /// The time that a merged segment covers. A restore reads those of up to a day, and then the
  /// small segments of up to this time. At one per second, this value makes the two counts about
  /// equal, which minimizes their sum.
  static final Duration MERGE_INTERVAL = Duration.ofMinutes(5);

  /// The size at which segments are merged sooner. The next segment waits for the upload, so a much
  /// larger one would add to the writes that a restore can lose.
  private static final long MERGE_BYTES = SegmentEncoder.MAX_SEGMENT_BYTES / 2;

  private final TimelineWriter timeline;
  private final MvccStore store;
  private final InstantSource clock;

  /// The log index of a base that no full list of leases and users has followed yet. See
  /// [#onNewBase].
  private OptionalLong newBaseIndex = OptionalLong.empty();

  /// The wall-clock time at which the last call of [#write] began, if that call left the chain with
  /// all of the cluster's writes, and otherwise 0. It becomes the next segment's
  /// [Start#timeMillis].
  private long caughtUpMillis;

  /// A segment is due, even without changes, until the last one has this log index.
  private long requiredIndex;

  private Optional<Segment> last;

  /// The leases and users in the last state record that this writer has uploaded. If it is empty,
  /// the next state record lists all of them.
  private Optional<SegmentEncoder.Metadata> metadata = Optional.empty();

  /// A segment whose upload has failed, but may have arrived anyway. It is retried with the same
  /// bytes and name. Encoding it again could give its parent a second, different child.
  private Optional<Upload> pending = Optional.empty();

  /// The merged segment that ends where the [#pending] one does. It gets only one attempt, so that
  /// a link that is too poor for its size cannot hold up the small segments.
  private Optional<Upload> merged = Optional.empty();

  private Optional<Unmerged> unmerged = Optional.empty();

  /// The segments that the next merged one will cover.
  ///
  /// @param parent the segment that precedes them
  /// @param startNanos when the first of them was encoded
  private record Unmerged(Segment parent, long startNanos, long rawBytes) {
    Unmerged plus(Segment segment) {
      return new Unmerged(parent, startNanos, rawBytes + segment.content().rawBytes());
    }

    boolean isOlderThan(Duration age, long nowNanos) {
      return nowNanos - startNanos >= age.toNanos();
    }
  }

  /// @param metadata empty if the segment has no state record, because it was full before it
  ///   reached the current revision
  private record Upload(
      ObjectOutput file, Segment segment, Optional<SegmentEncoder.Metadata> metadata) {}

  /// @param last the segment to continue from, which must be part of the store's history
  SegmentWriter(TimelineWriter timeline, Optional<Segment> last) {
    this.timeline = timeline;
    this.store = timeline.sources().store();
    this.clock = timeline.sources().clock();
    this.last = last;
  }

  Optional<Segment> last() {
    return last;
  }

  /// Returns the revision after which this writer still has to read the store's history. Segments
  /// are merged only along with a new revision, which an idle store may not get for days. It does
  /// not keep compacted history that long for the sake of a merge.
  Optional<Long> neededRevision() {
    return unmerged
        .filter(it -> !it.isOlderThan(MERGE_INTERVAL.multipliedBy(2), now()))
        .map(Unmerged::parent)
        .or(() -> last)
        .map(Segment::revision);
  }

  /// Makes the next state record list all leases and users, instead of the differences.
  ///
  /// Suppose that a lease is granted, a base is taken, and the lease is revoked, all between two
  /// segments. The differences between those segments never mention the lease, so a restore from
  /// that base would keep it. A full list removes it. For the same reason, any log entry after the
  /// base calls for a segment, even if the store seems not to have changed since the last one.
  void onNewBase(Base base) {
    newBaseIndex = OptionalLong.of(base.position().index());
  }

  /// Makes the chain reach a log index that the store has applied, even if nothing has changed.
  void requireIndex(long index) {
    requiredIndex = index;
  }

  /// Uploads one segment, unless nothing has changed, and then any merged one that is due. If the
  /// store has already dropped the history that follows the last segment, the new one starts a new
  /// chain at the current revision.
  ///
  /// @return true if the archive now has everything that the store had at the start of this call,
  ///   and false if the caller should call again
  boolean write() throws IOException {
    long startMillis = clock.millis();
    boolean isComplete = upload();
    caughtUpMillis =
        isComplete && timeline.sources().hasLeader().getAsBoolean() ? Math.max(0, startMillis) : 0;
    return isComplete;
  }

  private boolean upload() throws IOException {
    boolean isRetry = pending.isPresent();
    if (!isRetry) {
      try (ReadTxn txn = store.read()) {
        if (txn.isRebasing() || !hasChanged(txn)) {
          return !txn.isRebasing();
        }
        pending = Optional.of(encodeNext(txn));
        merged = mergeIfDue(txn, pending.get().segment());
      } catch (RevisionOutOfRangeException e) {
        return false; // the next call starts a new chain
      }
    }
    Upload upload = pending.orElseThrow();
    try {
      timeline.put(upload.segment(), upload.file());
    } catch (IOException e) {
      if (!Files.exists(upload.file().file())) {
        close();
      }
      throw e;
    }
    try {
      last = Optional.of(upload.segment());
      metadata = upload.metadata().or(() -> metadata);
      if (merged.isPresent()) {
        timeline.put(merged.get().segment(), merged.get().file());
        last = merged.map(Upload::segment);
      }
    } finally {
      close();
    }
    return !isRetry && upload.metadata().isPresent();
  }

  /// Returns whether there is anything to archive. A writer that does not know which leases and
  /// users the last segment had assumes that any later log entry has changed them.
  private boolean hasChanged(ReadTxn txn) {
    if (last.isEmpty() || last.get().revision() < txn.currentRevision()) {
      return true;
    }
    if (last.get().position().index() < requiredIndex) {
      return true;
    }
    if (newBaseIndex.isPresent() && newBaseIndex.getAsLong() < txn.appliedIndex()) {
      return true;
    }
    if (metadata.isEmpty()) {
      return last.get().position().index() < txn.appliedIndex();
    }
    if (SegmentEncoder.hasChanged(txn, metadata.get())) {
      return true;
    }
    metadata =
        metadata.map(it -> new SegmentEncoder.Metadata(txn.metadataHash(), it.leases(), it.auth()));
    return false;
  }

  private Upload encodeNext(ReadTxn txn) throws IOException {
    Optional<Segment> parent = last.filter(segment -> segment.revision() >= txn.retainedRevision());
    if (newBaseIndex.isPresent()) {
      newBaseIndex = OptionalLong.empty();
      metadata = Optional.empty();
    }
    return encode(txn, parent, parent.flatMap(segment -> metadata), caughtUpMillis, "segment");
  }

  /// Counts `next` among the unmerged segments, and encodes all their changes if it is time.
  ///
  /// A metadata-only segment never ends a merge. The merged segment would end at the same revision
  /// as an earlier one, but with other leases and users, which would make that point ambiguous.
  ///
  /// @param txn the snapshot that `next` was encoded from
  private Optional<Upload> mergeIfDue(ReadTxn txn, Segment next) throws IOException {
    if (next.startsChain()) {
      unmerged = Optional.empty();
      return Optional.empty();
    }
    Unmerged all = unmerged.orElseGet(() -> new Unmerged(last.orElseThrow(), now(), 0)).plus(next);
    boolean isDue = all.rawBytes() >= MERGE_BYTES || all.isOlderThan(MERGE_INTERVAL, now());
    if (!isDue || next.isMetadataOnly()) {
      unmerged = Optional.of(all);
      return Optional.empty();
    }
    unmerged = Optional.empty();
    boolean canMerge =
        !all.parent().equals(last.orElseThrow())
            && all.rawBytes() < SegmentEncoder.MAX_SEGMENT_BYTES
            && all.parent().revision() >= txn.retainedRevision();
    // It lists all leases and users, because a restore can start from a base in its middle.
    return canMerge
        ? Optional.of(encode(txn, Optional.of(all.parent()), Optional.empty(), 0, "merged"))
        : Optional.empty();
  }

  /// @param parent empty to start a chain
  /// @param previous the leases and users to write the differences from, or empty to write all
  /// @param sinceMillis see [Start#timeMillis]
  private Upload encode(
      ReadTxn txn,
      Optional<Segment> parent,
      Optional<SegmentEncoder.Metadata> previous,
      long sinceMillis,
      String fileName)
      throws IOException {
    long after = parent.map(Segment::revision).orElse(txn.currentRevision());
    ObjectOutput file = timeline.newSegmentFile(fileName);
    try {
      SegmentEncoder encoder = new SegmentEncoder(file.stream(), txn);
      long revision = encoder.writeRevisions(timeline.sources().incarnation().toString(), after);
      Optional<SegmentEncoder.Metadata> written =
          revision == txn.currentRevision()
              ? Optional.of(encoder.writeState(previous))
              : Optional.empty();
      long timeMillis =
          parent.isPresent() && after == revision
              ? Math.max(0, clock.millis())
              : Math.max(encoder.latestMillis(), timeOf(txn, revision));
      Start start =
          parent
              .map(it -> new Start(after, it.id(), it.position().index(), sinceMillis))
              .orElse(new Start(after, Segment.NO_PARENT, 0, 0));
      Segment segment =
          new Segment(
              revision, timeMillis, start, timeline.positionOf(txn.appliedIndex()), file.finish());
      return new Upload(file, segment, written);
    } catch (Throwable failure) {
      try (file) {
        throw failure;
      }
    }
  }

  private static long timeOf(ReadTxn txn, long revision) {
    return txn.metadata(revision).map(RevisionMetadata::timeMillis).orElse(0L);
  }

  private long now() {
    return timeline.sources().nanoClock().getAsLong();
  }

  /// Discards the pending uploads.
  @Override
  public void close() throws IOException {
    List<Upload> uploads = Stream.concat(pending.stream(), merged.stream()).toList();
    pending = Optional.empty();
    merged = Optional.empty();
    for (Upload upload : uploads) {
      upload.file().close();
    }
  }
}
