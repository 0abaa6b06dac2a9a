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

/// Reads a whole snapshot of the source, to decide whether it may replace the standby's copy: it
/// must be intact, fit the limits, and continue the same history (decision 28).
final class SnapshotCheck {
  /// What the quota charges for a version besides its key and value.
  private static final int VERSION_OVERHEAD_BYTES = 48;

  private final MvccStore store;
  private final Capacity capacity;
  private final StepProposer steps;
  private final Set<Long> leases = new HashSet<>();
  private long bytes;
  private boolean sharesKeyWithCopy;

  SnapshotCheck(MvccStore store, Capacity capacity, StepProposer steps) {
    this.store = store;
    this.capacity = capacity;
    this.steps = steps;
  }

  /// @throws SourceMismatchException if the snapshot has another history than the copy
  void run(BackupContents contents, SourceSnapshot snapshot) throws CorruptBackupException {
    long compacted = contents.file().compactedRevision();
    boolean replacesCopy = steps.record().hasSnapshot();
    if (replacesCopy) {
      checkIdentity(steps.record().getSnapshot(), snapshot);
      if (compacted <= store.currentRevision() || contents.isCompactionPending()) {
        throw new StallException("the source has not finished a compaction");
      }
    }
    contents.forEachEvent(
        event -> {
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

  /// Keys with leases can all expire during an ordinary outage.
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

  /// A restore gives Kvorum a new incarnation. It resets etcd's log index, which otherwise grows by
  /// at least one for each revision.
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

  /// A key that was created before the standby's revision must be in its copy, and can differ only
  /// by later puts.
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
