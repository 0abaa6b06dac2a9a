package io.kvorum.mvcc;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.kvorum.invariant.Invariant;
import io.kvorum.invariant.OwnerThread;
import io.kvorum.mvcc.rocks.FailureLatch;
import io.kvorum.mvcc.rocks.HistoryGapException;
import io.kvorum.mvcc.rocks.LeaseTable;
import io.kvorum.mvcc.rocks.MetaTable;
import io.kvorum.mvcc.rocks.SnapshotView;
import io.kvorum.mvcc.rocks.StateDb;
import io.kvorum.mvcc.rocks.StateDbOptions;
import io.kvorum.mvcc.rocks.StateRecord;
import io.kvorum.mvcc.rocks.StorageException;
import java.nio.file.Path;
import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/// A member's persistent multi-version key-value store.
///
/// The `apply` thread writes through [#newBatch()]; any thread can read through [#read()]. A
/// committed batch is visible immediately and durable after the next flush. The Raft log is the
/// only WAL: after a crash the store recovers to an earlier batch boundary, and replay resumes from
/// [#appliedIndex()].
public final class MvccStore implements AutoCloseable {
  private final StoreOptions options;
  private final PurgeQueue purges = new PurgeQueue();
  private final FailureLatch failures;
  private final DbMaintenance maintenance;
  private final OwnerThread applyThread = new OwnerThread("MvccStore");

  // Published in this order (mvcc-W2). Readers pin a state before reading `compacted`, so they
  // detect when a later state has compacted the requested revision.
  private volatile long compacted;
  private volatile PinnedState published;
  private volatile boolean closed;
  private final LongAdder openReads = new LongAdder();

  private ApplierView view;
  private DecodedAuth auth = new DecodedAuth(); // for the next published state
  private @Nullable ApplyBatch openBatch;
  private long unflushedBytes;
  // Completes once all replaced databases have been closed.
  private CompletableFuture<Void> replacedDbsClosed = CompletableFuture.completedFuture(null);

  MvccStore(StateDb db, StoreOptions options) {
    this.options = options;
    StateRecord state = readState(db);
    this.view = new ApplierView(db, options, state);
    this.compacted = state.compacted();
    this.published = view.pin(state, auth);
    this.failures = db.failures();
    this.maintenance =
        new DbMaintenance(purges, this::retainPublished, failures, state.appliedIndex());
  }

  private static StateRecord readState(StateDb db) {
    try (SnapshotView snapshot = db.newSnapshotView()) {
      return MetaTable.state(snapshot);
    }
  }

  /// Opens or creates the store in `directory`. Throws [io.kvorum.mvcc.rocks.StoreOpenException] on
  /// failure.
  public static MvccStore open(Path directory, StoreOptions options) {
    StateDb db = database(directory, options);
    try {
      return new MvccStore(db, options);
    } catch (Throwable failure) {
      db.close();
      throw failure;
    }
  }

  static StateDb database(Path directory, StoreOptions options) {
    return StateDb.open(
        directory,
        new StateDbOptions(options.nativeBudgetBytes(), options.nativeLibraryDirectory()));
  }

  StoreOptions options() {
    return options;
  }

  StateDb database() {
    return view.db;
  }

  PurgeQueue purges() {
    return purges;
  }

  /// Returns the latest published revision, which is 1 for an empty store.
  public long currentRevision() {
    return published.state().currentRevision();
  }

  /// Returns the ID of the in-flight RocksDB write, if any. Writes only touch memory, so one that
  /// remains in flight indicates a write stall caused by a flush or compaction. Thread-safe and
  /// non-blocking.
  public OptionalLong pendingWrite() {
    return published.view().pendingWrite();
  }

  /// Returns the published compacted revision, or −1 before the first compaction.
  public long compactedRevision() {
    return compacted;
  }

  /// Returns the index of the last log entry whose effects are visible, or 0 for an empty store.
  public long appliedIndex() {
    return published.state().appliedIndex();
  }

  public long appliedTerm() {
    return published.state().appliedTerm();
  }

  /// Returns the highest applied index that is guaranteed to survive a crash.
  public long durableIndex() {
    return maintenance.durableIndex();
  }

  /// Opens a read transaction on the latest published state. The caller must close it.
  public ReadTxn read() {
    while (!closed) {
      PinnedState pinnedState = published;
      if (pinnedState.retain()) {
        openReads.increment();
        return new ReadTxn(this, pinnedState);
      }
    }
    throw new IllegalStateException("the store is closed");
  }

  /// Opens a cursor over the changes in `revision`, which must not exceed the current revision. The
  /// caller must close it. Throws [RevisionOutOfRangeException] if the revision has been compacted.
  public RevisionCursor changes(long revision, RevisionCursor.PrevKvMode prevKvMode) {
    return RevisionCursor.open(read(), revision, prevKvMode);
  }

  /// Pins the published state for [DbMaintenance], which is closed before the last pin is released.
  private PinnedState retainPublished() {
    PinnedState pinnedState = published;
    while (!pinnedState.retain()) {
      pinnedState = published;
    }
    return pinnedState;
  }

  /// Returns the size counted against the quota, which approximates etcd's size for the same data.
  /// It is identical on all members at the same applied index (decision 22) and cheap enough to
  /// check on every write.
  public long sizeBytes() {
    return published.state().quotaUsageBytes();
  }

  /// Returns the size of this member's SST files, at most about twice [#sizeBytes()].
  public long fileBytes() {
    return withPinnedState(pinnedState -> pinnedState.database().fileBytes());
  }

  /// Returns the number of live keys.
  public long liveKeys() {
    return published.state().liveKeys();
  }

  /// Returns the number of leases in the published state.
  public long leaseCount() {
    return published.state().leases();
  }

  /// Returns the number of open read transactions.
  public long openReads() {
    return openReads.sum();
  }

  void onReadClosed() {
    openReads.decrement();
  }

  /// Returns all leases in the published state.
  public List<LeaseRecord> leases() {
    return withPinnedState(
        pinnedState ->
            LeaseTable.all(pinnedState.view()).stream().map(MvccStore::toLeaseRecord).toList());
  }

  /// Returns the keys attached to a lease in the published state, in ascending order.
  public List<ByteString> attachedKeys(long leaseId) {
    return withPinnedState(
        pinnedState ->
            LeaseTable.attachedKeys(pinnedState.view(), leaseId, null, Integer.MAX_VALUE).stream()
                .map(UnsafeByteOperations::unsafeWrap)
                .toList());
  }

  /// Returns a replicated metadata value from the published state.
  public Optional<ByteString> meta(String name) {
    return withPinnedState(pinnedState -> wrap(MetaTable.get(pinnedState.view(), name)));
  }

  /// Returns the auth records of the published state, decoded by `decoder`; see [ReadTxn#auth].
  public <T> T auth(Function<NavigableMap<ByteString, ByteString>, T> decoder) {
    PinnedState latest = published;
    return latest.auth().isDecoded()
        ? latest.auth(decoder)
        : withPinnedState(pinnedState -> pinnedState.auth(decoder));
  }

  private <T> T withPinnedState(Function<PinnedState, T> body) {
    try (ReadTxn txn = read()) {
      return txn.reportFailures(() -> body.apply(txn.pinnedState()));
    }
  }

  static LeaseRecord toLeaseRecord(LeaseTable.Row row) {
    return new LeaseRecord(row.id(), row.ttlSeconds(), row.remainingMillis(), row.generation());
  }

  static Optional<ByteString> wrap(byte @Nullable [] value) {
    return value == null ? Optional.empty() : Optional.of(UnsafeByteOperations.unsafeWrap(value));
  }

  /// Begins a batch for a sequence of committed log entries. Must be called on the `apply` thread.
  public ApplyBatch newBatch() {
    return newBatch(() -> {});
  }

  /// Like [#newBatch()], for commands that can modify many keys.
  ///
  /// @param yieldHook invoked between the steps of a command to run work that cannot wait for it to
  ///   finish; sees the published state and must not write
  public ApplyBatch newBatch(Runnable yieldHook) {
    checkApplyThread();
    Invariant.check(openBatch == null, "a batch is already open");
    Optional<Throwable> failure = failures.failure();
    if (failure.isPresent()) {
      throw new IllegalStateException("the store has already failed", failure.get());
    }
    ApplyBatch batch = new ApplyBatch(this, view, yieldHook);
    openBatch = batch;
    return batch;
  }

  void checkApplyThread() {
    applyThread.check();
    Invariant.check(!closed, "the store is closed");
  }

  void commit(StoreCounters counters, long appliedIndex, long appliedTerm) {
    StateRecord before = published.state();
    StateRecord state = counters.toRecord(appliedIndex, appliedTerm);
    checkMonotonic(before, state);
    PurgeQueue.Slice purge = purges.peek();
    if (purge != null) {
      purge.applyTo(view);
    }
    unflushedBytes += view.write(state);
    publish(state);
    openBatch = null;
    if (purge != null) {
      purges.complete(purge);
    }
    if (unflushedBytes >= options.flushBytes()) {
      unflushedBytes = 0;
      maintenance.requestFlush();
    }
  }

  /// Replaces the state with the checkpoint in `directory`, taken by another member at a later
  /// index of the same log. Must be called on the `apply` thread, between batches.
  ///
  /// Open reads continue on the old state; reads started after this returns see the new one. The
  /// returned future completes once the last old read has finished and the old database is closed,
  /// at which point its files can be deleted.
  ///
  /// Throws [io.kvorum.mvcc.rocks.StoreOpenException] if the checkpoint cannot be opened, leaving
  /// the old state in place.
  public CompletableFuture<Void> install(Path directory) {
    checkApplyThread();
    Invariant.check(openBatch == null, "a batch is already open");
    ApplierView before = view;
    StateDb db = before.db.openSibling(directory);
    StateRecord state;
    try {
      state = readState(db);
      checkMonotonic(published.state(), state);
      view = new ApplierView(db, options, state);
    } catch (RuntimeException e) {
      db.close();
      throw e;
    }
    auth = new DecodedAuth();
    publish(state);
    unflushedBytes = 0;
    before.close();
    maintenance.onInstalled();
    CompletableFuture<Void> closeFuture = maintenance.retire(before.db);
    replacedDbsClosed = CompletableFuture.allOf(replacedDbsClosed, closeFuture);
    return closeFuture;
  }

  private static void checkMonotonic(StateRecord before, StateRecord state) {
    Invariant.check(
        state.currentRevision() >= before.currentRevision()
            && state.compacted() >= before.compacted()
            && state.appliedIndex() >= before.appliedIndex(),
        "the state regressed from %s to %s",
        before,
        state);
  }

  private void publish(StateRecord state) {
    compacted = state.compacted();
    PinnedState before = published;
    published = view.pin(state, auth);
    before.release();
  }

  /// Called when the open batch modifies auth records.
  void onAuthChanged(DecodedAuth next) {
    auth = next;
  }

  void rollback() {
    view.revert(published.state());
    auth = published.auth();
    openBatch = null;
  }

  /// Registers a listener that receives the durable applied index after each flush, on a background
  /// thread, so that the Raft log prefix can be dropped.
  public void onDurable(LongConsumer listener) {
    maintenance.onDurable(listener);
  }

  /// Registers a listener for the first storage error from a read, write or background task. It
  /// runs on the failing thread, before the error is thrown. No further batch can be started, and
  /// the member must stop.
  public void onFailure(Consumer<Throwable> listener) {
    failures.onFailure(listener);
  }

  /// Marks the store as failed because of a disk error encountered by the caller; see [#onFailure].
  public void fail(Throwable cause) {
    failures.report(cause);
  }

  /// Marks the store as failed after an error creating or reading a checkpoint, since checkpoints
  /// share the store's files. Running out of disk space or file descriptors does not imply
  /// corruption and is ignored.
  public void onCheckpointFailure(RuntimeException cause) {
    switch (StorageException.kindOf(cause)) {
      case CORRUPTION, IO_ERROR -> fail(cause);
      case DISK_FULL, TOO_MANY_OPEN_FILES -> {}
    }
  }

  /// Registers a listener that is notified when a tombstone purge is waiting for a commit. An idle
  /// applier should commit an empty batch at its current index; a busy one can ignore the
  /// notification.
  public void onPurgePending(Runnable listener) {
    purges.onPending(listener);
  }

  /// Reclaims the data compacted at `revision`: flushes the state, drops history files, and purges
  /// tombstones as part of the applier's next commits. The future completes when all three are
  /// done.
  @CanIgnoreReturnValue
  public CompletableFuture<Void> compactPhysically(long revision) {
    Invariant.check(revision <= compacted, "revision %d has not been compacted yet", revision);
    return maintenance.compact();
  }

  /// Schedules a flush of all committed changes without waiting for it.
  public void flushAsync() {
    maintenance.requestFlush();
  }

  /// Flushes all committed changes, blocking until they are durable.
  public void flush() {
    await(maintenance.flush());
  }

  /// Rewrites all files to drop deleted rows, blocking until done or until the store is closed.
  /// Reads and commits must continue meanwhile because, as with [#compactPhysically], part of the
  /// work piggybacks on the applier's commits.
  public void defragment() {
    try {
      await(maintenance.rewrite());
    } catch (CancellationException | CompletionException | RejectedExecutionException e) {
      if (!closed) {
        throw e;
      }
    }
  }

  /// Creates a durable, hard-linked copy of a published state in `directory`, which must not exist.
  /// Use [CheckpointMetadata#inspect] to determine which state was captured. Must not be called on
  /// the `apply` thread.
  public void checkpoint(Path directory) {
    try (ReadTxn txn = read()) {
      txn.pinnedState()
          .database()
          .checkpoint(directory); // the caller decides whether a failure is fatal
    }
  }

  private static void await(CompletableFuture<Void> future) {
    try {
      future.join();
    } catch (CompletionException e) {
      if (e.getCause() instanceof StorageException failure) {
        throw failure;
      }
      throw e;
    }
  }

  /// Checks that `revision` is readable and computes a hash at it.
  HashResult hash(long revision, Function<StoreHasher, HashResult> scan) {
    return hashWithRetry(
        txn -> {
          StateRecord state = txn.pinnedState().state();
          if (revision > state.currentRevision()) {
            throw RevisionOutOfRangeException.future(revision, state.compacted());
          }
          if (revision < state.compacted()) {
            throw RevisionOutOfRangeException.compacted(revision, state.compacted());
          }
          return scan.apply(new StoreHasher(txn.pinnedState().view(), state));
        });
  }

  int hash() {
    return hashWithRetry(
        txn -> new StoreHasher(txn.pinnedState().view(), txn.pinnedState().state()).hashAll());
  }

  /// Runs a scan, retrying on a newer state if a concurrent compaction invalidates it (mvcc-H2).
  private <T> T hashWithRetry(Function<ReadTxn, T> scan) {
    while (true) {
      try (ReadTxn txn = read()) {
        try {
          return txn.reportFailures(() -> scan.apply(txn));
        } catch (HistoryGapException gap) {
          if (compacted <= txn.pinnedState().state().compacted()) {
            throw txn.reportDataLoss(gap);
          }
        }
      }
    }
  }

  /// Waits for open reads to finish, flushes, and closes the store. The `apply` thread must have
  /// stopped. A failed store is not flushed.
  @Override
  public void close() {
    try {
      if (!closed && failures.failure().isEmpty()) {
        flush();
      }
    } finally {
      closeWithoutFlush();
    }
  }

  /// Closes the store as if it had crashed. Unflushed changes are lost and will be replayed.
  void closeWithoutFlush() {
    if (closed) {
      return;
    }
    closed = true;
    ApplierView last = view;
    StateDb db = last.db;
    try (db;
        last) {
      try (maintenance) {
        purges.close();
        replacedDbsClosed.join();
      } finally {
        published.release();
      }
    }
  }
}
