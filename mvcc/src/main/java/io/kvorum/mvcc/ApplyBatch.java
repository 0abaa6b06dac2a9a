package io.kvorum.mvcc;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.kvorum.invariant.Invariant;
import io.kvorum.mvcc.rocks.AuthTable;
import io.kvorum.mvcc.rocks.HistoryEntry;
import io.kvorum.mvcc.rocks.HistoryGap;
import io.kvorum.mvcc.rocks.LeaseTable;
import io.kvorum.mvcc.rocks.MetaTable;
import io.kvorum.mvcc.rocks.RowRange;
import io.kvorum.mvcc.rocks.StorageFailure;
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
  private static final long FIRST_ENTRY = 2;
  private static final int CHUNK_KEYS = 256;

  private final MvccStore store;
  private final ApplierView view;
  private final Runnable pause;
  private final ChangeCollector collected = new ChangeCollector();
  private @Nullable WriteTxn open;
  private boolean finished;

  ApplyBatch(MvccStore store, ApplierView view, Runnable pause) {
    this.store = store;
    this.view = view;
    this.pause = pause;
  }

  /// Returns the current revision, including this batch's writes.
  public long head() {
    return view.totals.head;
  }

  /// Returns the logical compacted revision, including this batch's compactions.
  public long compactedRevision() {
    return view.totals.compacted;
  }

  /// Returns the main revision of the latest delete, or 0 if there is none.
  long newestDelete() {
    return view.totals.newestDelete;
  }

  /// Begins the write transaction for one command.
  public WriteTxn write() {
    checkBetweenTxns();
    WriteTxn txn = new WriteTxn(this, view.keys, view.totals.head + 1);
    open = txn;
    return txn;
  }

  /// Records a change made by the open transaction.
  void changed(Change change) {
    collected.add(change);
    if (view.rows.earlyBytes() > store.options().earlyBytes()) {
      view.rows.writeEarly();
    }
  }

  /// Returns a scanner over the live keys that the open transaction is about to delete.
  LiveKeySlices liveKeys(LiveKeySlices.Source source) {
    return new LiveKeySlices(source, view.rows);
  }

  /// Records that the open transaction has deleted every row in these ranges.
  void emptied(List<RowRange> ranges) {
    ranges.forEach(view.rows::removedAll);
  }

  /// Yields to urgent work on this thread, which must not write to the store. Commands call this
  /// between steps, with no database cursor open.
  public void pause() {
    pause.run();
  }

  /// Returns whether the batch is too large to take another command. A small command can produce a
  /// large number of changes.
  public boolean isLarge() {
    return view.rows.changedBytes() > store.options().earlyBytes();
  }

  long ended(long revision, int changes) {
    open = null;
    if (changes > 0) {
      view.totals.head = revision;
      collected.endRevision(revision);
    }
    return view.totals.head;
  }

  /// Advances the logical compacted revision to `revision`. Takes effect immediately, without a
  /// scan; files and tombstones are deleted later (spec/mvcc.md §4, §11).
  public CompactOutcome compact(long revision) {
    checkBetweenTxns();
    if (revision <= view.totals.compacted) {
      return new CompactOutcome.Compacted(view.totals.compacted);
    }
    if (revision > view.totals.head) {
      return new CompactOutcome.Future(view.totals.head);
    }
    view.totals.compacted = revision;
    if (revision >= FIRST_ENTRY) {
      HistoryEntry last = view.rows.lastHistoryOf(revision);
      if (last == null) {
        throw StorageFailure.damaged("revision %d has no history", revision);
      }
      view.totals.historyBase = last.cum();
    }
    return new CompactOutcome.Done();
  }

  /// Inserts or updates a lease.
  public void putLease(LeaseRecord lease) {
    checkOpen();
    if (LeaseTable.get(view.rows, lease.id()) == null) {
      view.totals.leases++;
    }
    LeaseTable.put(
        view.rows,
        new LeaseTable.Row(
            lease.id(), lease.ttlSeconds(), lease.remainingMillis(), lease.generation()));
  }

  /// Removes a lease, if it exists. Its keys must already have been deleted.
  public void removeLease(long id) {
    checkOpen();
    if (LeaseTable.get(view.rows, id) != null) {
      view.totals.leases--;
      LeaseTable.remove(view.rows, id);
    }
  }

  public Optional<LeaseRecord> lease(long id) {
    checkOpen();
    LeaseTable.Row row = LeaseTable.get(view.rows, id);
    return row == null ? Optional.empty() : Optional.of(MvccStore.leaseOf(row));
  }

  /// Returns whether at least `keys` keys are attached to the lease.
  public boolean hasAttached(long leaseId, int keys) {
    checkOpen();
    return LeaseTable.hasAttached(view.rows, leaseId, keys);
  }

  /// Returns whether all keys attached to the lease match `condition`. Yields between chunks.
  public boolean allAttached(long leaseId, Predicate<ByteString> condition) {
    checkBetweenTxns();
    byte[] after = null;
    do {
      pause();
      KeyChunk chunk = new KeyChunk(condition);
      LeaseTable.allAttached(view.rows, leaseId, after, chunk);
      if (chunk.hasFailed) {
        return false;
      }
      after = chunk.resumeAfter;
    } while (after != null);
    return true;
  }

  /// Tests keys until one fails or the chunk is full. Does not buffer the keys, which can be large.
  private static final class KeyChunk implements Predicate<byte[]> {
    private final Predicate<ByteString> condition;
    private int keys;
    private boolean hasFailed;
    private byte @Nullable [] resumeAfter;

    KeyChunk(Predicate<ByteString> condition) {
      this.condition = condition;
    }

    @Override
    public boolean test(byte[] key) {
      hasFailed = !condition.test(UnsafeByteOperations.unsafeWrap(key));
      if (++keys == CHUNK_KEYS) {
        resumeAfter = key;
      }
      return !hasFailed && resumeAfter == null;
    }
  }

  /// Returns whether `range` might contain at least `keys` live keys. The estimate needs no scan
  /// and can overcount by up to two blocks.
  public boolean mayHold(KeyRange range, int keys) {
    checkOpen();
    return view.blocks.current().mayHold(range.startBytes(), range.endBytes(), keys);
  }

  /// Returns the lease's next attached keys following `after` in ascending order, or its first ones
  /// if `after` is `null`.
  List<byte[]> attachedKeys(long leaseId, byte @Nullable [] after, int most) {
    return LeaseTable.attachedKeys(view.rows, leaseId, after, most);
  }

  /// Stores a small replicated metadata value under its owner's name. The value is included in the
  /// store hash, so it must be identical on all members (mvcc-H4).
  public void putMeta(String name, ByteString value) {
    checkOpen();
    MetaTable.put(view.rows, name, value.toByteArray());
  }

  public Optional<ByteString> meta(String name) {
    checkOpen();
    return MvccStore.wrap(MetaTable.get(view.rows, name));
  }

  /// Stores an auth record. The key layout is defined by the auth store.
  public void putAuth(ByteString key, ByteString value) {
    checkOpen();
    AuthTable.put(view.rows, key.toByteArray(), value.toByteArray());
    store.authChanged(new DecodedAuth());
  }

  public void removeAuth(ByteString key) {
    checkOpen();
    AuthTable.remove(view.rows, key.toByteArray());
    store.authChanged(new DecodedAuth());
  }

  /// Caches the decoded auth records so that readers can skip decoding. `decoded` must equal the
  /// result of their decoder ([ReadTxn#auth]).
  public void decodedAuth(Object decoded) {
    checkOpen();
    store.authChanged(new DecodedAuth(decoded));
  }

  public Optional<ByteString> auth(ByteString key) {
    checkOpen();
    return MvccStore.wrap(AuthTable.get(view.rows, key.toByteArray()));
  }

  HeadKeys headKeys() {
    return view.headKeys();
  }

  PastKeys pastKeys(Revision end, Revision reached) {
    return new PastKeys(view.headKeys(), end, reached, view.totals.newestDelete);
  }

  void checkReadable(long revision) {
    if (revision > view.totals.head) {
      throw RevisionRefused.future(revision, view.totals.compacted);
    }
    if (revision < view.totals.compacted) {
      throw RevisionRefused.compacted(revision, view.totals.compacted);
    }
  }

  /// Runs a read against the applier's view. The applier never races with compaction, so a missing
  /// history entry indicates corruption.
  <T> T read(Supplier<T> body) {
    try {
      return body.get();
    } catch (HistoryGap gap) {
      throw StorageFailure.damaged("%s", String.valueOf(gap.getMessage()));
    }
  }

  /// Writes and publishes all changes together with their log position. Returns the change sets in
  /// revision order, omitting oversized ones, which watchers read from history instead. The changes
  /// become durable at the next flush; until then they are recoverable from the log.
  ///
  /// Throws [StorageFailure] on a disk error, in which case nothing is published and the store must
  /// be closed.
  public List<ChangeSet> commit(long appliedIndex, long appliedTerm) {
    checkBetweenTxns();
    finished = true;
    store.commit(view.totals, appliedIndex, appliedTerm);
    return collected.sets();
  }

  /// Discards all changes in this batch.
  public void abandon() {
    checkOpen();
    finished = true;
    store.abandon();
  }

  private void checkBetweenTxns() {
    checkOpen();
    Invariant.check(open == null, "a transaction is still open");
  }

  private void checkOpen() {
    Invariant.check(!finished, "the batch is finished");
    store.checkApplyThread();
  }
}
