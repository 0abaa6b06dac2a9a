package io.kvorum.mvcc;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.kvorum.common.Invariant;
import io.kvorum.mvcc.LatestRecordLookup.LatestRecord;
import io.kvorum.mvcc.rocks.BlockCountTracker;
import io.kvorum.mvcc.rocks.ColumnFamily;
import io.kvorum.mvcc.rocks.HistoryEntry;
import io.kvorum.mvcc.rocks.KeyLayout;
import io.kvorum.mvcc.rocks.LeaseTable;
import io.kvorum.mvcc.rocks.RecordEncoder;
import io.kvorum.mvcc.rocks.RecordEncoder.Generation;
import io.kvorum.mvcc.rocks.RecordEncoder.ValueField;
import io.kvorum.mvcc.rocks.RevisionMetadata;
import io.kvorum.mvcc.rocks.StateBatch;
import io.kvorum.mvcc.rocks.StateRecord;
import io.kvorum.mvcc.rocks.StoredRecord;
import io.kvorum.mvcc.rocks.ValueRef;
import io.kvorum.mvcc.rocks.ValueTable;
import org.jspecify.annotations.Nullable;

/// Applies single-key puts and deletes, updating all affected rows and counters (spec/mvcc.md §4).
/// Confined to the `apply` thread.
final class KeyWriter {
  private final StateBatch rows;
  private final BlockCountTracker blocks;
  private final LatestRecordLookup latestRecords;
  private final RecordHasher hasher;
  private final StoreCounters counters;
  private final EventHashSums eventHashes;
  private final ScanStarts scanStarts;
  private @Nullable RevisionMetadata metadata; // null if unknown
  private int restoredEvents; // the number of events restored at the compacted revision

  KeyWriter(
      StateBatch rows,
      BlockCountTracker blocks,
      LatestRecordLookup latestRecords,
      RecordHasher hasher,
      StoreCounters counters,
      EventHashSums eventHashes,
      ScanStarts scanStarts) {
    this.rows = rows;
    this.blocks = blocks;
    this.latestRecords = latestRecords;
    this.hasher = hasher;
    this.counters = counters;
    this.eventHashes = eventHashes;
    this.scanStarts = scanStarts;
  }

  /// Sets the metadata of the next revision (mvcc-T1).
  void beginRevision(@Nullable RevisionMetadata proposed) {
    metadata = proposed == null ? null : proposed.following(counters.revisionTimeMillis);
  }

  /// A put or delete that has been applied.
  ///
  /// @param oldRecord the record that `newRecord` links to (mvcc-K1)
  /// @param value empty for a delete. A large one is the store's copy, which retains nothing else
  @SuppressWarnings("ArrayRecordComponent") // short-lived and never compared
  record Update(
      byte[] key, StoredRecord newRecord, @Nullable StoredRecord oldRecord, ByteString value) {}

  /// Puts a key at the given revision.
  Update put(byte[] key, ByteString value, long lease, Revision revision) {
    LatestRecord previous = latestRecords.get(key);
    StoredRecord predecessor = predecessor(key, previous.record());
    StoredValue stored = store(value);
    StoredRecord newRecord =
        RecordEncoder.forRevision(revision.main(), revision.sub(), counters.retention.revision())
            .writtenBy(metadata)
            .encodePut(predecessor, stored.field(), lease);

    appendHistory(key, newRecord, predecessor);
    long hash = putLiveRecord(key, newRecord, previous);
    eventHashes.add(revision, hasher.hashEvent(key, newRecord, hash));
    return new Update(key, newRecord, predecessor, stored.bytes());
  }

  /// @param field what the record holds
  private record StoredValue(ValueField field, ByteString bytes) {}

  /// Writes a value to the value table if it is large.
  private StoredValue store(ByteString value) {
    if (value.size() < ValueTable.MIN_VALUE_BYTES) {
      return new StoredValue(ValueField.inline(value), value);
    }
    byte[] copy = value.toByteArray();
    ValueRef ref = ValueTable.put(rows, ++counters.lastValueId, copy);
    return new StoredValue(ValueField.of(ref), UnsafeByteOperations.unsafeWrap(copy));
  }

  /// Lets a compaction past `revision` delete the value of a record that is no longer live.
  private void releaseValue(StoredRecord record, long revision) {
    ValueRef ref = record.valueRef();
    if (ref != null) {
      ValueTable.release(rows, ref, revision);
    }
  }

  /// Returns the hash of the new record.
  @CanIgnoreReturnValue
  private long putLiveRecord(byte[] key, StoredRecord newRecord, LatestRecord previous) {
    StoredRecord liveRecord = previous.liveRecord();
    rows.put(ColumnFamily.LATEST, key, newRecord.bytes());
    if (liveRecord == null) {
      if (previous.record() != null) {
        rows.remove(ColumnFamily.DELETED, key);
      }
      counters.liveKeyCount++;
      counters.liveBytes += StateRecord.versionBytes(key, newRecord);
      blocks.onKeyCreated(key, newRecord.valueSize());
      scanStarts.onCreatedOrDeleted(key);
    } else {
      releaseValue(liveRecord, newRecord.modRevision());
      int growth = newRecord.valueSize() - liveRecord.valueSize();
      if (growth != 0) {
        counters.liveBytes += growth;
        blocks.onValueResized(key, growth);
      }
    }
    updateLeaseAttachment(key, liveRecord == null ? 0 : liveRecord.lease(), newRecord.lease());
    return updateLatest(key, newRecord, previous.hash());
  }

  /// Returns the key's live record in the applier's view.
  @Nullable StoredRecord getLive(ByteString key) {
    return latestRecords.get(key.toByteArray()).liveRecord();
  }

  /// Deletes a live key at the given revision, given its current record.
  Update delete(byte[] key, StoredRecord liveRecord, Revision revision) {
    long oldHash = hasher.hash(key, liveRecord);
    StoredRecord tombstone =
        RecordEncoder.forRevision(revision.main(), revision.sub(), counters.retention.revision())
            .encodeDelete(liveRecord);

    appendHistory(key, tombstone, liveRecord);
    rows.putTombstone(key, tombstone.bytes());
    counters.lastDeleteRevision = revision.main();
    onKeyRemoved(key, liveRecord, revision.main());
    long hash = updateLatest(key, tombstone, oldHash);
    eventHashes.add(revision, hasher.hashEvent(key, tombstone, hash));
    return new Update(key, tombstone, liveRecord, ByteString.EMPTY);
  }

  /// Updates the value, counters and lease attachment after a key is removed from the `latest`
  /// column family.
  private void onKeyRemoved(byte[] key, StoredRecord liveRecord, long revision) {
    releaseValue(liveRecord, revision);
    counters.liveKeyCount--;
    counters.liveBytes -= StateRecord.versionBytes(key, liveRecord);
    blocks.onKeyRemoved(key, liveRecord.valueSize());
    scanStarts.onCreatedOrDeleted(key);
    updateLeaseAttachment(key, liveRecord.lease(), 0);
  }

  /// Like [#skipTo], and ends the undo window, so that keys can be restored at `revision`.
  void beginRestore(long revision) {
    skipTo(revision);
    counters.retainNothing();
  }

  /// Makes `revision` the current and the compacted revision.
  void skipTo(long revision) {
    counters.currentRevision = revision;
    counters.compactedRevision = revision;
    counters.compactedHistoryBytes = counters.cumulativeHistoryBytes;
    restoredEvents = 0;
    // History must not start with a gap, and this revision's events may be gone. Use the empty
    // key, which cannot be watched, as a placeholder.
    restoreDelete(ByteString.EMPTY, revision);
  }

  /// Continues a restore whose compacted revision already has this many events.
  void resumeRestore(int events) {
    restoredEvents = events;
  }

  /// Removes a key, if it is live, without an event or a tombstone.
  ///
  /// @param revision the revision that releases its value
  void evict(byte[] key, long revision) {
    LatestRecord previous = latestRecords.get(key);
    StoredRecord liveRecord = previous.liveRecord();
    if (liveRecord != null) {
      rows.remove(ColumnFamily.LATEST, key);
      onKeyRemoved(key, liveRecord, revision);
      counters.liveHashSum -= previous.hash();
      latestRecords.invalidate(key);
    }
  }

  /// Restores a key-value as it existed in the source store at the compacted revision (spec/mvcc.md
  /// §11.6).
  void restore(StoredKeyValue kv) {
    byte[] key = kv.key().toByteArray();
    installRestored(key, recordRestoredPut(key, kv));
  }

  /// The first half of [#restore], which must follow the order of the changes: stores the value and
  /// the event, and returns the record for [#installRestored].
  StoredRecord recordRestoredPut(byte[] key, StoredKeyValue kv) {
    long modRevision = kv.modRevision();
    int subRevision = modRevision == counters.compactedRevision ? restoredEvents++ : 0;
    Generation generation =
        new Generation(
            kv.createRevision(),
            kv.createRevision() == modRevision ? subRevision : 0,
            kv.version());
    StoredRecord newRecord =
        RecordEncoder.forRevision(modRevision, subRevision, counters.compactedRevision)
            .encodeRestoredPut(generation, store(kv.value()).field(), kv.lease());
    if (modRevision == counters.compactedRevision) {
      appendHistory(key, newRecord, null);
    }
    return newRecord;
  }

  /// Restores a delete that the source store performed at `revision`, at or below the compacted
  /// revision. Older versions of the key may already have been restored.
  void restoreDelete(ByteString userKey, long revision) {
    byte[] key = userKey.toByteArray();
    installRestored(key, recordRestoredDelete(key, revision));
  }

  /// Like [#recordRestoredPut], for [#restoreDelete].
  StoredRecord recordRestoredDelete(byte[] key, long revision) {
    boolean isRetained = revision == counters.compactedRevision;
    StoredRecord tombstone =
        RecordEncoder.forRevision(
                revision, isRetained ? restoredEvents++ : 0, counters.compactedRevision)
            .encodeDelete(null);
    if (isRetained) {
      appendHistory(key, tombstone, null);
      counters.lastDeleteRevision = revision;
    }
    return tombstone;
  }

  /// Makes a restored record the key's latest. Only the records of one key must come in order.
  void installRestored(byte[] key, StoredRecord record) {
    if (record.isLive()) {
      putLiveRecord(key, record, latestRecords.get(key));
      return;
    }
    evict(key, record.modRevision());
    if (record.modRevision() == counters.compactedRevision) {
      rows.put(ColumnFamily.DELETED, key, record.bytes());
      updateLatest(key, record, 0);
    }
  }

  /// Like [#installRestored], for a live record whose key is known to have no earlier one.
  void installFirstRestored(byte[] key, StoredRecord record) {
    putLiveRecord(key, record, LatestRecord.NONE);
  }

  /// Takes a key's tombstone out of the clients' way if it is below the compacted revision, and
  /// removes it if it is also below the undo window. Rereads the rows, because the key may have
  /// been deleted again since the purge was scheduled (spec/mvcc.md §11.4).
  void purge(byte[] key) {
    byte[] retired = rows.get(ColumnFamily.RETIRED, key);
    if (retired != null && !isRetained(StoredRecord.parse(retired))) {
      rows.remove(ColumnFamily.RETIRED, key);
    }
    byte[] row = rows.get(ColumnFamily.DELETED, key);
    if (row != null && StoredRecord.parse(row).modRevision() < counters.compactedRevision) {
      rows.remove(ColumnFamily.DELETED, key);
      latestRecords.invalidate(key);
      if (isRetained(StoredRecord.parse(row))) {
        rows.put(ColumnFamily.RETIRED, key, row);
      }
    }
  }

  private boolean isRetained(StoredRecord tombstone) {
    return tombstone.modRevision() >= counters.retention.revision();
  }

  /// Returns the record that the new one links to (mvcc-K1). It does not depend on which tombstones
  /// have been purged so far.
  private @Nullable StoredRecord predecessor(byte[] key, @Nullable StoredRecord latest) {
    StoredRecord previous = latest;
    if (previous == null && counters.retention.revision() < counters.compactedRevision) {
      byte[] retired = rows.get(ColumnFamily.RETIRED, key);
      previous = retired == null ? null : StoredRecord.parse(retired);
    }
    return previous != null && (previous.isLive() || isRetained(previous)) ? previous : null;
  }

  private void appendHistory(byte[] key, StoredRecord newRecord, @Nullable StoredRecord oldRecord) {
    Invariant.check(
        oldRecord == null
            || oldRecord.modRevision() < newRecord.modRevision()
            || (oldRecord.modRevision() == newRecord.modRevision()
                && oldRecord.modSubRevision() < newRecord.modSubRevision()),
        "change %d.%d would overwrite a newer record",
        newRecord.modRevision(),
        newRecord.modSubRevision());
    if (oldRecord != null && oldRecord.isLive()) {
      counters.cumulativeHistoryBytes += StateRecord.versionBytes(key, oldRecord);
    }
    RevisionMetadata entryMetadata = newRecord.modSubRevision() == 0 ? metadata : null;
    if (entryMetadata != null) {
      if (entryMetadata.timeMillis() < counters.revisionTimeMillis) {
        counters.timeDecreaseRevision = newRecord.modRevision();
      }
      counters.revisionTimeMillis = entryMetadata.timeMillis();
    }
    rows.put(
        ColumnFamily.HISTORY,
        KeyLayout.historyKey(newRecord.modRevision(), newRecord.modSubRevision()),
        HistoryEntry.encode(
            counters.cumulativeHistoryBytes, entryMetadata, key, newRecord, oldRecord));
  }

  private void updateLeaseAttachment(byte[] key, long oldLease, long newLease) {
    if (oldLease == newLease) {
      return;
    }
    if (oldLease != 0) {
      LeaseTable.detach(rows, oldLease, key);
    }
    if (newLease != 0) {
      LeaseTable.attach(rows, newLease, key);
    }
  }

  /// Returns the hash of the new record.
  @CanIgnoreReturnValue
  private long updateLatest(byte[] key, StoredRecord newRecord, long oldHash) {
    long newHash = hasher.hash(key, newRecord);
    counters.liveHashSum += newHash - oldHash;
    latestRecords.update(key, newRecord, newHash);
    return newHash;
  }
}
