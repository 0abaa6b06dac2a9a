package io.kvorum.mvcc;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.kvorum.common.Invariant;
import io.kvorum.mvcc.rocks.AuthTable;
import io.kvorum.mvcc.rocks.HistoryGapException;
import io.kvorum.mvcc.rocks.HistoryTable;
import io.kvorum.mvcc.rocks.LeaseTable;
import io.kvorum.mvcc.rocks.MetaTable;
import io.kvorum.mvcc.rocks.RevisionMetadata;
import io.kvorum.mvcc.rocks.RowRange;
import io.kvorum.mvcc.rocks.SkippedRevisions;
import io.kvorum.mvcc.rocks.StateRecord;
import io.kvorum.mvcc.rocks.StorageException;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Accumulates the changes from one batch of committed log entries and writes them atomically
/// across all column families (mvcc-W2).
///
/// Reads see the database plus the batch's own writes. Confined to the `apply` thread. A store has
/// at most one open batch, and a batch has at most one open [WriteTxn].
public final class ApplyBatch {
  private static final int CHUNK_KEYS = 256;

  private final MvccStore store;
  private final ApplierView view;
  private final Runnable yieldHook;
  private final ChangeCollector collector;
  private @Nullable WriteTxn openTxn;
  private boolean finished;

  ApplyBatch(MvccStore store, ApplierView view, Runnable yieldHook) {
    this.store = store;
    this.view = view;
    this.yieldHook = yieldHook;
    this.collector = new ChangeCollector(new HistoryTable(view.rows));
  }

  /// Returns the current revision, including this batch's writes.
  public long currentRevision() {
    return view.counters.currentRevision;
  }

  /// Returns the logical compacted revision, including this batch's compactions.
  public long compactedRevision() {
    return view.counters.compactedRevision;
  }

  /// Returns the main revision of the latest delete, or 0 if there is none.
  long lastDeleteRevision() {
    return view.counters.lastDeleteRevision;
  }

  /// Lets the following commands of this batch take records from a finished prefetch.
  public void use(Prefetch records) {
    checkOpen();
    view.latestRecords.use(records);
  }

  /// Begins the write transaction for one command. If it creates a revision, `metadata` is stored
  /// with it, with the time raised to that of the previous revision if it is slightly behind
  /// (mvcc-T1).
  public WriteTxn beginWrite(RevisionMetadata metadata) {
    return begin(metadata);
  }

  /// Begins a write transaction whose time and principal are unknown.
  public WriteTxn beginWrite() {
    return begin(null);
  }

  private WriteTxn begin(@Nullable RevisionMetadata metadata) {
    checkNoOpenTxn();
    view.keyWriter.beginRevision(metadata);
    WriteTxn txn = new WriteTxn(this, view.keyWriter, view.counters.currentRevision + 1);
    openTxn = txn;
    return txn;
  }

  /// Records a change made by the open transaction.
  void onChange(KeyWriter.Update update) {
    collector.add(update, view.latestRecords);
    if (view.rows.spillableBytes() > store.options().spillThresholdBytes()) {
      view.rows.spill();
      view.rows.spillDeletesAbove(store.options().maxPendingDeleteBytes());
    }
  }

  /// Returns a scanner over the live keys that the open transaction is about to delete.
  LiveKeyScanner liveKeys(LiveKeyScanner.Source source) {
    return new LiveKeyScanner(source, view.rows);
  }

  /// Records that the open transaction has deleted every row in these ranges.
  void onRangesDeleted(List<RowRange> ranges) {
    ranges.forEach(view.rows::markRangeDeleted);
  }

  /// Yields to urgent work on this thread, which must not write to the store. Commands call this
  /// between steps, with no database cursor open.
  public void yieldNow() {
    yieldHook.run();
  }

  /// Returns whether the batch is too large to accept another command. A small command can produce
  /// a large number of changes.
  public boolean isFull() {
    return view.rows.changedBytes() > store.options().spillThresholdBytes();
  }

  long onTxnEnd(long revision, int changes) {
    openTxn = null;
    if (changes > 0) {
      view.counters.currentRevision = revision;
      collector.endRevision();
    }
    return view.counters.currentRevision;
  }

  /// Advances the logical compacted revision to `revision`. Takes effect immediately, without a
  /// scan; files and tombstones are deleted later (spec/mvcc.md §4, §11).
  public CompactResult compact(long revision) {
    checkNoOpenTxn();
    if (revision <= view.counters.compactedRevision) {
      return new CompactResult.Compacted(view.counters.compactedRevision);
    }
    if (revision > view.counters.currentRevision) {
      return new CompactResult.FutureRevision(view.counters.currentRevision);
    }
    view.counters.compactedRevision = revision;
    view.counters.compactedHistoryBytes = view.cumulativeHistoryBytes(revision);
    store.advanceUndoWindow();
    return new CompactResult.Success();
  }

  /// Drops the undo window before `revision`, or all of it if that has not been compacted. The next
  /// defragmentation also erases the values that the new start of the window has replaced.
  public void purge(long revision) {
    checkNoOpenTxn();
    view.clearReadCaches();
    view.retainFrom(Math.min(revision, view.counters.compactedRevision));
    StateRecord.Retention start = view.counters.retention;
    if (start.revision() <= view.nextUsed(revision)) {
      view.counters.retention =
          new StateRecord.Retention(start.revision(), start.cumulativeHistoryBytes(), true);
    }
  }

  /// Makes `revision`, which must be in the future, both the current and the compacted revision.
  /// Unlike after a [#rebase], the earlier history stays in the undo window (spec/mvcc.md §11.9).
  public void skipTo(long revision, RevisionMetadata metadata) {
    checkNoOpenTxn();
    Invariant.check(
        !view.isRebasing && revision > currentRevision(), "cannot skip to %d", revision);
    byte[] skips = SkippedRevisions.read(view.rows).encodeWith(currentRevision(), revision);
    putMeta(SkippedRevisions.META_NAME, UnsafeByteOperations.unsafeWrap(skips));
    view.keyWriter.beginRevision(metadata);
    view.keyWriter.skipTo(revision);
    store.advanceUndoWindow();
  }

  /// Returns the means to begin or continue a rebase.
  public StoreRebase rebase() {
    checkNoOpenTxn();
    return new StoreRebase(this, view);
  }

  public StagingArea staging() {
    checkOpen();
    return new StagingArea(view.rows);
  }

  /// Inserts or updates a lease.
  public void putLease(LeaseRecord lease) {
    checkOpen();
    LeaseTable.Row previous = LeaseTable.get(view.rows, lease.id());
    if (previous == null) {
      view.counters.leaseCount++;
    }
    LeaseTable.Row row =
        new LeaseTable.Row(
            lease.id(), lease.ttlSeconds(), lease.remainingMillis(), lease.generation());
    view.metadataHash.replaceLease(previous, row);
    LeaseTable.put(view.rows, row);
  }

  /// Removes a lease, if it exists. Its keys must already have been deleted.
  public void removeLease(long id) {
    checkOpen();
    LeaseTable.Row previous = LeaseTable.get(view.rows, id);
    if (previous != null) {
      view.counters.leaseCount--;
      view.metadataHash.replaceLease(previous, null);
      LeaseTable.remove(view.rows, id);
    }
  }

  public Optional<LeaseRecord> lease(long id) {
    checkOpen();
    LeaseTable.Row row = LeaseTable.get(view.rows, id);
    return row == null ? Optional.empty() : Optional.of(MvccStore.toLeaseRecord(row));
  }

  /// Returns whether at least `keys` keys are attached to the lease.
  public boolean hasAttachedKeys(long leaseId, int keys) {
    checkOpen();
    return LeaseTable.hasAttachedKeys(view.rows, leaseId, keys);
  }

  /// Returns whether a key is attached to the lease.
  public boolean isAttached(long leaseId, ByteString key) {
    checkNoOpenTxn();
    return LeaseTable.isAttached(view.rows, leaseId, key.toByteArray());
  }

  /// Returns whether all keys attached to the lease match `condition`. Yields between chunks.
  public boolean allAttachedKeysMatch(long leaseId, Predicate<ByteString> condition) {
    checkNoOpenTxn();
    byte[] startAfter = null;
    do {
      yieldNow();
      KeyChunk chunk = new KeyChunk(condition);
      LeaseTable.allAttachedKeysMatch(view.rows, leaseId, startAfter, chunk);
      if (chunk.hasMismatch) {
        return false;
      }
      startAfter = chunk.resumeAfter;
    } while (startAfter != null);
    return true;
  }

  /// Tests keys until one fails or the chunk is full. Does not buffer the keys, which can be large.
  private static final class KeyChunk implements Predicate<byte[]> {
    private final Predicate<ByteString> condition;
    private int keyCount;
    private boolean hasMismatch;
    private byte @Nullable [] resumeAfter;

    KeyChunk(Predicate<ByteString> condition) {
      this.condition = condition;
    }

    @Override
    public boolean test(byte[] key) {
      hasMismatch = !condition.test(UnsafeByteOperations.unsafeWrap(key));
      if (++keyCount == CHUNK_KEYS) {
        resumeAfter = key;
      }
      return !hasMismatch && resumeAfter == null;
    }
  }

  /// Returns whether `range` might contain at least `keys` live keys. The estimate needs no scan
  /// and can overcount by up to two blocks.
  public boolean mightContainAtLeast(KeyRange range, int keys) {
    checkOpen();
    return view.blocks.current().mightContainAtLeast(range.startBytes(), range.endBytes(), keys);
  }

  /// Returns up to `limit` keys attached to the lease, in ascending order, starting after
  /// `startAfter`, or from the beginning if it is `null`.
  List<byte[]> attachedKeys(long leaseId, byte @Nullable [] startAfter, int limit) {
    return LeaseTable.attachedKeys(view.rows, leaseId, startAfter, limit);
  }

  /// Stores a small replicated metadata value under its owner's name. The value is included in the
  /// store hash, so it must be identical on all members (mvcc-H4).
  public void putMeta(String name, ByteString value) {
    checkOpen();
    byte[] bytes = value.toByteArray();
    view.metadataHash.replaceMeta(name.getBytes(UTF_8), MetaTable.get(view.rows, name), bytes);
    MetaTable.put(view.rows, name, bytes);
  }

  /// Stores an auth record. The key layout is defined by the auth store.
  public void putAuth(ByteString key, ByteString value) {
    checkOpen();
    byte[] rowKey = key.toByteArray();
    byte[] bytes = value.toByteArray();
    view.metadataHash.replaceAuth(rowKey, AuthTable.get(view.rows, rowKey), bytes);
    AuthTable.put(view.rows, rowKey, bytes);
    store.onAuthChanged(new DecodedAuth());
  }

  public void removeAuth(ByteString key) {
    checkOpen();
    byte[] rowKey = key.toByteArray();
    view.metadataHash.replaceAuth(rowKey, AuthTable.get(view.rows, rowKey), null);
    AuthTable.remove(view.rows, rowKey);
    store.onAuthChanged(new DecodedAuth());
  }

  /// Caches the decoded auth records so that readers can skip decoding. `decoded` must equal what
  /// the decoder passed to [ReadTxn#auth] would return.
  public void cacheDecodedAuth(Object decoded) {
    checkOpen();
    store.onAuthChanged(new DecodedAuth(decoded));
  }

  CurrentKeySpace currentKeys() {
    return view.currentKeys();
  }

  HistoricalKeySpace historicalKeys(Revision end, Revision historyEnd) {
    return new HistoricalKeySpace(
        view.currentKeys(), end, historyEnd, view.counters.lastDeleteRevision, PastCounts.NONE);
  }

  void checkReadable(long revision) {
    if (revision > view.counters.currentRevision) {
      throw RevisionOutOfRangeException.future(revision, view.counters.compactedRevision);
    }
    if (revision < view.counters.compactedRevision) {
      throw RevisionOutOfRangeException.compacted(revision, view.counters.compactedRevision);
    }
  }

  /// Runs a read against the applier's view. The applier never races with compaction, so a missing
  /// history entry indicates corruption.
  <T> T read(Supplier<T> body) {
    try {
      return body.get();
    } catch (HistoryGapException e) {
      throw StorageException.corruption("%s", String.valueOf(e.getMessage()));
    }
  }

  /// Writes and publishes all changes together with their log position. They become durable at the
  /// next flush; until then they are recoverable from the log.
  ///
  /// Throws [StorageException] on a disk error, in which case nothing is published and the store
  /// must be closed.
  public void commit(long appliedIndex, long appliedTerm) {
    checkNoOpenTxn();
    finished = true;
    store.commit(view.counters, appliedIndex, appliedTerm);
  }

  /// Returns the committed changes in revision order, omitting oversized revisions, which watchers
  /// read from history instead. This reads the previous values, so call it only if there are
  /// watchers. Must be called before the next commit.
  public List<ChangeSet> changes() {
    Invariant.check(finished, "the batch has not been committed");
    return store.withPinnedState(state -> collector.changeSets(state.view()));
  }

  /// Discards all changes in this batch.
  public void rollback() {
    checkOpen();
    finished = true;
    store.rollback();
  }

  private void checkNoOpenTxn() {
    checkOpen();
    Invariant.check(openTxn == null, "a transaction is already open");
  }

  private void checkOpen() {
    Invariant.check(!finished, "batch was already committed or rolled back");
    store.checkApplyThread();
  }
}
