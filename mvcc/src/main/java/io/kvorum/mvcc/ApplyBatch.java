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

/// The changes of one committed batch of log entries. All families are written in a single atomic
/// write (mvcc-W2).
///
/// Its reads see the database and everything that this batch has changed so far. Owned by the
/// thread `apply`. A store has at most one open batch, and a batch has at most one open [WriteTxn].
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

  /// The newest main revision, including those of this batch.
  public long head() {
    return view.totals.head;
  }

  /// The logical compacted revision, including this batch's own compactions.
  public long compactedRevision() {
    return view.totals.compacted;
  }

  /// Main revision of the newest delete, 0 if there was none.
  long newestDelete() {
    return view.totals.newestDelete;
  }

  /// Starts the changes of one command.
  public WriteTxn write() {
    checkBetweenTxns();
    WriteTxn txn = new WriteTxn(this, view.keys, view.totals.head + 1);
    open = txn;
    return txn;
  }

  /// The open command has made one change.
  void changed(Change change) {
    collected.add(change);
    if (view.rows.earlyBytes() > store.options().earlyBytes()) {
      view.rows.writeEarly();
    }
  }

  /// The live keys that the open command is about to delete.
  LiveKeySlices liveKeys(LiveKeySlices.Source source) {
    return new LiveKeySlices(source, view.rows);
  }

  /// The open command has removed every row of these ranges.
  void emptied(List<RowRange> ranges) {
    ranges.forEach(view.rows::removedAll);
  }

  /// Lets this thread do urgent other work, which must not write to the store. A command calls this
  /// between its steps, while no database cursor is open.
  public void pause() {
    pause.run();
  }

  /// Whether so much has changed that no further command should be added to this batch. A command
  /// may change much more than it contains.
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

  /// Moves the logical compacted revision to `revision`. This takes effect at once and scans
  /// nothing. Files and tombstones are deleted later (spec/mvcc.md §4, §11).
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

  /// Stores a new or a changed lease.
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

  /// Removes a lease whose keys were deleted before. Does nothing if there is no such lease.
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

  /// Whether at least `keys` keys are attached to a lease.
  public boolean hasAttached(long leaseId, int keys) {
    checkOpen();
    return LeaseTable.hasAttached(view.rows, leaseId, keys);
  }

  /// Whether `condition` holds for every key that is attached to a lease. Pauses between chunks.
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

  /// Tests keys until one fails or the chunk is full. It keeps none of them, as keys may be large.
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

  /// Whether `range` may contain at least `keys` live keys. This is an estimate without a scan; the
  /// real number may be lower by up to two blocks.
  public boolean mayHold(KeyRange range, int keys) {
    checkOpen();
    return view.blocks.current().mayHold(range.startBytes(), range.endBytes(), keys);
  }

  /// The first keys after `after` that are attached to a lease, ascending. `null` stands before all
  /// keys.
  List<byte[]> attachedKeys(long leaseId, byte @Nullable [] after, int most) {
    return LeaseTable.attachedKeys(view.rows, leaseId, after, most);
  }

  /// Stores a small replicated fact under its owner's name. It must be the same on all members,
  /// because it is part of the hash of the whole store (mvcc-H4).
  public void putMeta(String name, ByteString value) {
    checkOpen();
    MetaTable.put(view.rows, name, value.toByteArray());
  }

  public Optional<ByteString> meta(String name) {
    checkOpen();
    return MvccStore.wrap(MetaTable.get(view.rows, name));
  }

  /// Stores a record of the auth store, which chooses the key.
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

  /// Spares readers the decoding of the auth records, as they are now. `decoded` must equal what
  /// their decoder would return ([ReadTxn#auth]).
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

  /// Runs a read on the applier's view. No compaction can overtake the applier, so a missing entry
  /// means a damaged disk.
  <T> T read(Supplier<T> body) {
    try {
      return body.get();
    } catch (HistoryGap gap) {
      throw StorageFailure.damaged("%s", String.valueOf(gap.getMessage()));
    }
  }

  /// Writes all changes and makes them visible, together with the log position from which they
  /// come. Returns the change sets in revision order, without those that are too large to keep;
  /// watchers read these from history. The changes become durable with the next flush. Until then
  /// the log can replay them.
  ///
  /// Throws [StorageFailure] if the disk fails. Nothing is published then, and the store must be
  /// closed.
  public List<ChangeSet> commit(long appliedIndex, long appliedTerm) {
    checkBetweenTxns();
    finished = true;
    store.commit(view.totals, appliedIndex, appliedTerm);
    return collected.sets();
  }

  /// Discards all changes of this batch.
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
