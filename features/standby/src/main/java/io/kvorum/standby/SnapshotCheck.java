package io.kvorum.standby;

import io.kvorum.backup.BackupContents;
import io.kvorum.backup.CorruptBackupException;
import io.kvorum.mvcc.KeyRange;
import io.kvorum.mvcc.MvccStore;
import io.kvorum.mvcc.Projection;
import io.kvorum.mvcc.RangeCursor;
import io.kvorum.mvcc.RangeQuery;
import io.kvorum.mvcc.ReadTxn;
import io.kvorum.proto.mvcc.Event;
import io.kvorum.proto.mvcc.KeyValue;
import io.kvorum.replica.proto.storage.SourceSnapshot;
import java.util.HashSet;
import java.util.Set;
import java.util.function.Predicate;

/// Reads a whole snapshot of the source before any of it is copied, and throws unless it is intact,
/// fits the standby's [Capacity], and continues the history of the standby's copy, if there is one
/// (decision 28). An instance checks one snapshot.
///
/// The last condition is the hard one. A snapshot replaces a copy only when the source has
/// compacted the revisions between them, so the two cannot be compared at a common revision. But
/// each key records the revision that created it, and how often it has been written, and those must
/// be consistent with the copy.
///
/// For example, the copy is at revision 100, and the snapshot is compacted at 300:
///
/// ```
/// key in the snapshot           the copy must have
/// created 40, modified 90       the identical key and value
/// created 40, modified 250      the key, created at 40, with a lower version
/// created 180                   (nothing is required)
/// ```
///
/// A key that only the copy has proves nothing, because it may have been deleted. So this check
/// cannot detect every loss, which is why replacing a copy requires `--standby-auto-resync`.
final class SnapshotCheck {
  /// What the quota charges for a version besides its key and value.
  private static final int VERSION_OVERHEAD_BYTES = 48;

  private final MvccStore store;
  private final Capacity capacity;
  private final StepProposer steps;
  private final Set<Long> leases = new HashSet<>();
  private long bytes;

  /// Whether the snapshot has any key that already existed at the copy's revision.
  private boolean sharesKeyWithCopy;

  SnapshotCheck(MvccStore store, Capacity capacity, StepProposer steps) {
    this.store = store;
    this.capacity = capacity;
    this.steps = steps;
  }

  /// Checks the snapshot.
  ///
  /// @throws SourceMismatchException if the snapshot has another history than the copy
  /// @throws StallException if it exceeds a limit, or cannot be compared with the copy yet
  void run(BackupContents contents, SourceSnapshot snapshot) throws CorruptBackupException {
    long compacted = contents.file().compactedRevision();
    boolean replacesCopy = steps.record().hasSnapshot();
    if (replacesCopy) {
      checkIdentity(steps.record().getSnapshot(), snapshot);
      // The comparison assumes that the snapshot is compacted beyond the copy, and has only the
      // last version of each key up to there. Older versions would look like contradictions.
      if (compacted <= store.currentRevision() || contents.isCompactionPending()) {
        throw new StallException("the source has not finished a compaction");
      }
    }
    contents.forEachEvent(event -> {
      steps.checkCurrent();
      KeyValue kv = event.getKv();
      capacity.check(kv);
      if (event.getType() == Event.EventType.PUT) {
        bytes += VERSION_OVERHEAD_BYTES + (long) kv.getKey().size() + kv.getValue().size();
        if (kv.getLease() != 0 && kv.getModRevision() <= compacted) {
          addLease(kv.getLease()); // loading the key recreates it if it has been revoked
        }
        if (replacesCopy && kv.getModRevision() <= compacted) {
          checkDescendsFromCopy(kv);
        }
      }
    });
    if (replacesCopy
        && snapshot.getIncarnation().isEmpty()
        && !sharesKeyWithCopy
        && hasKeyWithoutLease()) {
      throw new SourceMismatchException("the source has none of the standby's keys any more");
    }
    contents.forEachLease(0, lease -> addLease(lease.id()));
    capacity.checkSize(bytes);
  }

  private void addLease(long id) {
    leases.add(id);
    capacity.checkLeases(leases.size());
  }

  /// Returns whether the copy has a key without a lease. If it does, and the snapshot shares no key
  /// with it, an etcd source has probably been emptied and reused. Keys with leases are no
  /// evidence, because they can all expire during an ordinary outage.
  private boolean hasKeyWithoutLease() {
    RangeCursor keys;
    try (ReadTxn txn = store.read()) {
      keys = txn.cursor(RangeQuery.all(KeyRange.all()).withProjection(Projection.METADATA), 0);
    }
    while (!keys.isExhausted()) {
      if (keys.next(1_000, 1 << 20).stream().anyMatch(kv -> kv.lease() == 0)) {
        return true;
      }
    }
    return false;
  }

  /// Throws if the source has been restored between two snapshots.
  ///
  /// A restore gives Kvorum a new incarnation. etcd has none, but a restore resets its log index,
  /// which otherwise grows by at least one for each revision. So if the revision has grown by 5,000
  /// and the index by only 200, the source has been restored.
  private static void checkIdentity(SourceSnapshot previous, SourceSnapshot next) {
    if (!next.getIncarnation().equals(previous.getIncarnation())) {
      throw new SourceMismatchException(
          "the source has been restored, replaced, or switched from etcd: its incarnation has changed");
    }
    long revisions = next.getRevision() - previous.getRevision();
    long entries = next.getAppliedIndex() - previous.getAppliedIndex();
    // Some releases of etcd record the index of an entry just before they apply it.
    if (next.getIncarnation().isEmpty() && revisions > 0 && entries + 1 < revisions) {
      throw new SourceMismatchException(
          "the source has been restored or replaced: its log is too short for its revision");
    }
  }

  /// Throws unless a key in the snapshot is consistent with the copy. If it was created at or
  /// before the copy's revision, the copy must have it, and it can differ only by later puts.
  private void checkDescendsFromCopy(KeyValue kv) {
    long revision = store.currentRevision();
    if (kv.getCreateRevision() > revision) {
      return;
    }
    sharesKeyWithCopy = true;
    Predicate<KeyValue> isAncestor =
        kv.getModRevision() <= revision
            ? kv::equals
            : old ->
                old.getCreateRevision() == kv.getCreateRevision()
                    && old.getVersion() < kv.getVersion();
    if (CopyVerifier.read(store, kv.getKey()).stream().noneMatch(isAncestor)) {
      throw CopyVerifier.mismatch(kv.getKey(), revision);
    }
  }
}
