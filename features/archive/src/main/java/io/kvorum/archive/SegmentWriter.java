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
import java.time.InstantSource;
import java.util.Optional;
import java.util.OptionalLong;

/// Extends a timeline's chain of segments. Each call of [#write] reads the changes since the last
/// segment from the store's history, encodes them into a temporary file, and uploads that. Not
/// thread-safe.
final class SegmentWriter implements AutoCloseable {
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

  /// Uploads one segment, unless nothing has changed. If the store has already dropped the history
  /// that follows the last segment, the new one starts a new chain at the current revision.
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
        pending = Optional.of(encode(txn));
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
    close();
    last = Optional.of(upload.segment());
    metadata = upload.metadata().or(() -> metadata);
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

  private Upload encode(ReadTxn txn) throws IOException {
    Optional<Segment> parent = last.filter(segment -> segment.revision() >= txn.retainedRevision());
    long after = parent.map(Segment::revision).orElse(txn.currentRevision());
    if (newBaseIndex.isPresent()) {
      newBaseIndex = OptionalLong.empty();
      metadata = Optional.empty();
    }
    ObjectOutput file = timeline.newSegmentFile();
    try {
      SegmentEncoder encoder = new SegmentEncoder(file.stream(), txn);
      long revision = encoder.writeRevisions(timeline.sources().incarnation().toString(), after);
      Optional<SegmentEncoder.Metadata> written =
          revision == txn.currentRevision()
              ? Optional.of(encoder.writeState(parent.flatMap(segment -> metadata)))
              : Optional.empty();
      long timeMillis =
          parent.isPresent() && after == revision
              ? Math.max(0, clock.millis())
              : Math.max(encoder.latestMillis(), timeOf(txn, revision));
      Start start =
          parent
              .map(it -> new Start(after, it.id(), it.position().index(), caughtUpMillis))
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

  /// Discards the pending upload.
  @Override
  public void close() throws IOException {
    Optional<Upload> upload = pending;
    pending = Optional.empty();
    if (upload.isPresent()) {
      upload.get().file().close();
    }
  }
}
