package io.kvorum.archive;

import io.kvorum.archive.ArchiveObject.Segment;
import io.kvorum.archive.proto.SegmentRecord;
import io.kvorum.backup.BackupRestore;
import io.kvorum.lease.GrantedLease;
import io.kvorum.mvcc.ApplyBatch;
import io.kvorum.mvcc.LeaseRecord;
import io.kvorum.mvcc.MvccStore;
import io.kvorum.mvcc.ReadTxn;
import io.kvorum.mvcc.WriteTxn;
import io.kvorum.mvcc.rocks.RevisionMetadata;
import io.kvorum.replica.kv.RevisionReplayer;
import io.kvorum.replica.kv.StagedEvents;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/// Applies the segments of a plan to a store that holds the plan's base. Confined to the `apply`
/// thread.
///
/// The first segment can begin before the base, and the last can end after the requested revision,
/// so the records outside that range are skipped. The replay also checks that the segments belong
/// to this base: each event must yield the version that it records, and the live keys must match
/// the hash in each state record.
///
/// The batches are committed with index 0 and term 0, because they do not come from a Raft log.
final class SegmentReplayer {
  private final MvccStore store;
  private final Timeline.Plan plan;
  private final long baseIndex;
  private final boolean keepsHistory;
  private ApplyBatch batch;

  /// The number of records of an unfinished revision that are staged in the store. A large revision
  /// spans several records, and is applied as a whole when the last one arrives.
  private long stagedChunks;

  /// The store's revision before the current segment. That segment can overlap the base, or the
  /// ones that were applied before a restore had to change to a merged one.
  private long startRevision;

  /// @param baseIndex the last log entry in the base. State records up to that index are skipped,
  ///   because the base is at least as recent
  /// @param keepsHistory true to skip the compactions that the state records report
  SegmentReplayer(MvccStore store, Timeline.Plan plan, long baseIndex, boolean keepsHistory) {
    this.store = store;
    this.plan = plan;
    this.baseIndex = baseIndex;
    this.keepsHistory = keepsHistory;
    this.batch = store.newBatch();
  }

  /// Applies the records of a segment that lie between the store's revision and the plan's.
  ///
  /// @throws DamageException if the records are not those of that segment, or contradict the store
  void apply(Segment segment, SegmentDecoder records) throws IOException {
    checkHeader(segment, records.next());
    startRevision = revision();
    for (var record = records.next(); record != null; record = records.next()) {
      if (record.hasRevision()) {
        apply(segment, record.getRevision());
      } else if (record.getState().getAppliedIndex() > baseIndex) {
        apply(segment, record.getState());
      }
    }
    commit();
    if (store.currentRevision() < Math.min(segment.revision(), plan.revision())) {
      throw damage(segment, "is misplaced: it ends at revision " + store.currentRevision());
    }
  }

  /// Returns the revision that the store has reached.
  long revision() {
    return store.currentRevision();
  }

  /// Closes the batch, so that the store can be written again.
  void finish() {
    batch.commit(0, 0);
  }

  private void checkHeader(Segment segment, @Nullable SegmentRecord first) throws IOException {
    SegmentRecord.Header header =
        first == null ? SegmentRecord.Header.getDefaultInstance() : first.getHeader();
    if (header.getVersion() != SegmentEncoder.VERSION) {
      throw damage(
          segment,
          "has format %d, but this build reads format %d"
              .formatted(header.getVersion(), SegmentEncoder.VERSION));
    }
    if (!header.getIncarnation().equals(plan.timeline().incarnation())
        || header.getAfterRevision() != segment.afterRevision()) {
      throw damage(
          segment,
          "is misplaced: it follows revision %d of incarnation %s"
              .formatted(header.getAfterRevision(), header.getIncarnation()));
    }
  }

  private void apply(Segment segment, SegmentRecord.Revision changes) throws IOException {
    long revision =
        changes.getEventsCount() == 0 ? 0 : changes.getEvents(0).getKv().getModRevision();
    if (revision <= startRevision || revision > plan.revision()) {
      return;
    }
    StagedEvents staged = new StagedEvents(batch, stagedChunks);
    if (changes.getMore()) {
      stagedChunks = staged.append(changes.getEventsList());
      commit();
      return;
    }
    if (!RevisionReplayer.replay(
        () -> staged.followedBy(changes.getEventsList()), begin(changes))) {
      throw damage(segment, "contradicts the keys before revision " + revision);
    }
    staged.discard();
    stagedChunks = 0;
    if (batch.isFull()) {
      commit();
    }
  }

  private WriteTxn begin(SegmentRecord.Revision changes) {
    return switch (changes.getCause()) {
      case UNKNOWN, UNRECOGNIZED -> batch.beginWrite();
      case REQUEST, INTERNAL, LEASE_EXPIRY ->
          batch.beginWrite(
              new RevisionMetadata(
                  Math.max(0, changes.getTimeMillis()),
                  changes.getUser(),
                  RevisionMetadata.Cause.valueOf(changes.getCause().name())));
    };
  }

  /// Applies the leases, users, and compaction that a segment ends with.
  ///
  /// If the restore stops in the middle of the segment, that state is from too late a time, and
  /// only the leases that it grants are applied. The restored keys may already be attached to them.
  private void apply(Segment segment, SegmentRecord.State state) throws IOException {
    commit();
    boolean isReached = segment.revision() <= plan.revision();
    if (isReached) {
      try (ReadTxn txn = store.read()) {
        if (txn.liveHash() != state.getLiveHash()) {
          throw damage(segment, "does not match the keys that precede it");
        }
        (state.getHasAllLeases()
                ? txn.leases().stream().map(LeaseRecord::id)
                : state.getRevokedList().stream())
            .forEach(batch::removeLease);
        if (state.getHasAuth()) {
          txn.authRecords().keySet().forEach(batch::removeAuth);
          state.getAuthRowsList().forEach(row -> batch.putAuth(row.getKey(), row.getValue()));
        }
      }
      if (!keepsHistory && state.getCompactRevision() > batch.compactedRevision()) {
        var unused = batch.compact(state.getCompactRevision());
      }
    }
    for (SegmentRecord.State.Lease lease : state.getGrantedList()) {
      if (lease.getId() == 0
          || lease.getTtlSeconds() < 1
          || lease.getTtlSeconds() > GrantedLease.MAX_TTL_SECONDS) {
        throw damage(segment, "has an invalid lease");
      }
      batch.putLease(
          new LeaseRecord(
              lease.getId(), lease.getTtlSeconds(), 0, BackupRestore.RESTORED_ENTRY_ID.index()));
    }
  }

  private void commit() {
    batch.commit(0, 0);
    batch = store.newBatch();
  }

  private IOException damage(Segment segment, String problem) {
    return new DamageException(plan.timeline(), segment, problem);
  }
}
