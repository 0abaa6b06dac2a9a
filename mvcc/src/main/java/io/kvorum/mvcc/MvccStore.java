package io.kvorum.mvcc;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.kvorum.common.FileOperations;
import io.kvorum.common.Invariant;
import io.kvorum.common.OwnerThread;
import io.kvorum.mvcc.rocks.CheckpointTrimmer;
import io.kvorum.mvcc.rocks.FailureLatch;
import io.kvorum.mvcc.rocks.FlushGate;
import io.kvorum.mvcc.rocks.HistoryGapException;
import io.kvorum.mvcc.rocks.InsufficientSpaceException;
import io.kvorum.mvcc.rocks.LeaseTable;
import io.kvorum.mvcc.rocks.MetaTable;
import io.kvorum.mvcc.rocks.SnapshotView;
import io.kvorum.mvcc.rocks.StateDb;
import io.kvorum.mvcc.rocks.StateDbOptions;
import io.kvorum.mvcc.rocks.StateRecord;
import io.kvorum.mvcc.rocks.StorageEngine.Scope;
import io.kvorum.mvcc.rocks.StorageException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.OptionalLong;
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
  private final PurgeQueue purgeQueue = new PurgeQueue();
  private final FailureLatch failureLatch;
  private final DbMaintenance maintenance;
  private final RetentionLimits retentionLimits;
  private final UndoWindow undoWindow;
  private final OwnerThread applyThread = new OwnerThread("MvccStore");

  // Published in this order (mvcc-W2). Readers pin a state before they read the revisions, so they
  // detect when a later state has given up the one that they requested.
  private volatile long compactedRevision;
  private volatile long retainedRevision;
  private volatile PinnedState publishedState;
  private volatile boolean closed;
  private final LongAdder replacedDbBytes = new LongAdder();
  private final LongAdder openReadCount = new LongAdder();

  private ApplierView view;
  private DecodedAuth auth = new DecodedAuth(); // for the next published state
  private @Nullable ApplyBatch openBatch;
  private long unflushedBytes;
  // Completes once all replaced databases have been closed.
  private CompletableFuture<Void> replacedDbsClosed = CompletableFuture.completedFuture(null);

  private MvccStore(StateDb db, StoreOptions options) {
    this.options = options;
    StateRecord state = readState(db);
    this.view = new ApplierView(db, options, state);
    this.compactedRevision = state.compactedRevision();
    this.retainedRevision = state.retention().revision();
    this.retentionLimits = new RetentionLimits(options.hasUndoWindow());
    this.publishedState = view.pin(state, auth);
    this.failureLatch = db.failureLatch();
    this.maintenance =
        new DbMaintenance(purgeQueue, this::retainPublished, failureLatch, state.appliedIndex());
    this.undoWindow = new UndoWindow(this, retentionLimits, maintenance);
  }

  private static StateRecord readState(StateDb db) {
    try (SnapshotView snapshot = db.newSnapshotView()) {
      return MetaTable.state(snapshot);
    }
  }

  /// Opens or creates the store in `directory`. Throws [io.kvorum.mvcc.rocks.StoreOpenException] on
  /// failure.
  public static MvccStore open(Path directory, StoreOptions options) {
    StateDb db = openDb(directory, options);
    try {
      return new MvccStore(db, options);
    } catch (Throwable failure) {
      db.close();
      throw failure;
    }
  }

  /// Creates a store with an initial state, which is durable on return. The calling thread does not
  /// become the store's `apply` thread.
  ///
  /// @param initializer writes the initial state to a batch, and commits it
  public static MvccStore create(
      Path directory, StoreOptions options, Consumer<ApplyBatch> initializer) {
    StateDb db = openDb(directory, options);
    try {
      MvccStore initial = new MvccStore(db, options.withRecordCacheBytes(0));
      try {
        initializer.accept(initial.newBatch());
        initial.flush();
      } finally {
        initial.releaseDb();
      }
      return new MvccStore(db, options);
    } catch (Throwable failure) {
      db.close();
      throw failure;
    }
  }

  private static StateDb openDb(Path directory, StoreOptions options) {
    return StateDb.open(
        directory,
        new StateDbOptions(
            options.nativeBudgetBytes(), options.nativeLibraryDirectory(), options.gatesFlushes()));
  }

  StoreOptions options() {
    return options;
  }

  ApplierView view() {
    return view;
  }

  StateDb database() {
    return view.db;
  }

  PurgeQueue purgeQueue() {
    return purgeQueue;
  }

  /// Returns the latest published revision, which is 1 for an empty store.
  public long currentRevision() {
    return publishedState.state().currentRevision();
  }

  /// Returns the ID of the in-flight RocksDB write, if any. Writes only touch memory, so one that
  /// remains in flight indicates a write stall caused by a flush or compaction. Thread-safe and
  /// non-blocking.
  public OptionalLong pendingWrite() {
    return publishedState.view().pendingWrite();
  }

  /// Returns the published compacted revision, or −1 before the first compaction.
  public long compactedRevision() {
    return compactedRevision;
  }

  /// Returns the means to apply entries before the log has synced them, which requires
  /// [StoreOptions#gatesFlushes].
  public FlushGate flushGate() {
    return publishedState.database().engine().flushGate();
  }

  public UndoWindow undoWindow() {
    return undoWindow;
  }

  long retainedRevision() {
    return retainedRevision;
  }

  StateRecord publishedRecord() {
    return publishedState.state();
  }

  /// Returns the index of the last log entry whose effects are visible, or 0 for an empty store.
  public long appliedIndex() {
    return publishedState.state().appliedIndex();
  }

  public long appliedTerm() {
    return publishedState.state().appliedTerm();
  }

  /// Returns the highest applied index that is guaranteed to survive a crash.
  public long durableIndex() {
    return maintenance.durableIndex();
  }

  /// Returns a hash of the replicated state, including the changes of an open batch (mvcc-H5). It
  /// takes constant time, and is the same on all members that have applied the same entries. Call
  /// it between commands, on the `apply` thread or before that has started.
  public long stateHash() {
    return view.stateHash();
  }

  /// Rereads the leases, auth records and replicated metadata, and returns whether they are what
  /// the [#stateHash] accounts for.
  public boolean hasIntactMetadata() {
    return withPinnedState(
        pinned -> MetadataHash.of(pinned.view().withoutCacheFill()).sum() == pinned.metadataHash());
  }

  /// Opens a read transaction on the latest published state. The caller must close it.
  public ReadTxn read() {
    while (!closed) {
      PinnedState pinnedState = publishedState;
      if (pinnedState.tryRetain()) {
        openReadCount.increment();
        return new ReadTxn(this, pinnedState);
      }
    }
    throw new IllegalStateException("the store is closed");
  }

  /// Pins the published state for [DbMaintenance], which is closed before the last pin is released.
  private PinnedState retainPublished() {
    PinnedState pinnedState = publishedState;
    while (!pinnedState.tryRetain()) {
      pinnedState = publishedState;
    }
    return pinnedState;
  }

  /// Returns the size counted against the quota, which approximates etcd's size for the same data.
  /// It is identical on all members at the same applied index (decision 11) and cheap enough to
  /// check on every write. The minimum is 1, because clients treat 0 as unknown.
  public long sizeBytes() {
    return Math.max(1, publishedState.state().logicalBytes());
  }

  /// Returns the part of [#sizeBytes] that a compaction at the current revision would free.
  public long historyBytes() {
    StateRecord state = publishedState.state();
    return state.cumulativeHistoryBytes() - state.compactedHistoryBytes();
  }

  /// Returns the total size of all versions that have ever been overwritten or deleted, and of the
  /// databases that [#install] has replaced. An open [ReadTxn] can keep all of these on disk.
  public long replacedBytes() {
    return publishedState.state().cumulativeHistoryBytes() + replacedDbBytes.sum();
  }

  /// Returns the size of this member's SST and blob files.
  public long fileBytes() {
    return withPinnedState(pinnedState -> pinnedState.database().engine().fileBytes());
  }

  /// Returns the number of live keys.
  public long liveKeyCount() {
    return publishedState.state().liveKeyCount();
  }

  /// Returns the number of leases in the published state.
  public long leaseCount() {
    return publishedState.state().leaseCount();
  }

  /// Returns the number of open read transactions.
  public long openReadCount() {
    return openReadCount.sum();
  }

  void onReadClosed() {
    openReadCount.decrement();
  }

  /// Returns all leases in the published state.
  public List<LeaseRecord> leases() {
    try (ReadTxn txn = read()) {
      return txn.leases();
    }
  }

  /// Returns the keys attached to a lease in the published state, in ascending order.
  public List<ByteString> attachedKeys(long leaseId) {
    return withPinnedState(pinnedState ->
        LeaseTable.attachedKeys(pinnedState.view(), leaseId, null, Integer.MAX_VALUE).stream()
            .map(UnsafeByteOperations::unsafeWrap)
            .toList());
  }

  /// Returns the number of keys attached to a lease in the published state, up to `limit`.
  public int countAttachedKeys(long leaseId, int limit) {
    return withPinnedState(pinned -> LeaseTable.countAttachedKeys(pinned.view(), leaseId, limit));
  }

  /// Returns a replicated metadata value from the published state.
  public Optional<ByteString> meta(String name) {
    return withPinnedState(pinnedState -> wrap(MetaTable.get(pinnedState.view(), name)));
  }

  /// Returns the auth records of the published state, decoded by `decoder`; see [ReadTxn#auth].
  public <T> T auth(Function<NavigableMap<ByteString, ByteString>, T> decoder) {
    PinnedState latest = publishedState;
    return latest.auth().isDecoded()
        ? latest.auth(decoder)
        : withPinnedState(pinnedState -> pinnedState.auth(decoder));
  }

  <T> T withPinnedState(Function<PinnedState, T> body) {
    try (ReadTxn txn = read()) {
      return txn.runReportingFailures(() -> body.apply(txn.pinnedState()));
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
    Optional<Throwable> failure = failureLatch.failure();
    if (failure.isPresent()) {
      throw failure.get() instanceof StorageException storageFailure
          ? storageFailure
          : new IllegalStateException("the store has already failed", failure.get());
    }
    ApplyBatch batch = new ApplyBatch(this, view, yieldHook);
    openBatch = batch;
    return batch;
  }

  void checkApplyThread() {
    applyThread.check();
    Invariant.check(!closed, "the store is closed");
  }

  /// An installed checkpoint's window is cut to the one that was published before it, because
  /// pending maintenance assumes that nothing earlier is read.
  void advanceUndoWindow() {
    view.retainFrom(
        Math.max(retainedRevision, retentionLimits.start(view.counters.compactedRevision)));
  }

  void commit(StoreCounters counters, long appliedIndex, long appliedTerm) {
    StateRecord previous = publishedState.state();
    PurgeQueue.Task purge = purgeQueue.peek(); // first, because it may be waiting for a new start
    advanceUndoWindow();
    StateRecord state = counters.toRecord(appliedIndex, appliedTerm);
    checkMonotonic(previous, state);
    if (purge != null) {
      purge.applyTo(view);
    }
    unflushedBytes += view.write(state);
    publish(state);
    openBatch = null;
    if (purge != null) {
      purgeQueue.complete(purge);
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
    ApplierView previous = view;
    StateDb db = previous.db.openSibling(directory);
    StateRecord state;
    try {
      state = readState(db);
      checkMonotonic(publishedState.state(), state);
      view = new ApplierView(db, options, state);
    } catch (RuntimeException e) {
      db.close();
      throw e;
    }
    auth = new DecodedAuth();
    long previousBytes = sizeBytes();
    publish(state);
    replacedDbBytes.add(previousBytes);
    unflushedBytes = 0;
    previous.close();
    maintenance.onInstalled();
    CompletableFuture<Void> closeFuture = maintenance.retire(previous.db);
    replacedDbsClosed = CompletableFuture.allOf(replacedDbsClosed, closeFuture);
    return closeFuture;
  }

  private static void checkMonotonic(StateRecord previous, StateRecord state) {
    Invariant.check(
        state.currentRevision() >= previous.currentRevision()
            && state.compactedRevision() >= previous.compactedRevision()
            && state.appliedIndex() >= previous.appliedIndex(),
        "the state regressed from %s to %s",
        previous,
        state);
  }

  private void publish(StateRecord state) {
    compactedRevision = state.compactedRevision();
    // An installed checkpoint can have a longer window than the database that readers still use.
    retainedRevision = Math.max(retainedRevision, state.retention().revision());
    PinnedState previous = publishedState;
    publishedState = view.pin(state, auth);
    previous.release();
  }

  /// Called when the open batch modifies auth records.
  void onAuthChanged(DecodedAuth newAuth) {
    auth = newAuth;
  }

  void rollback() {
    view.revert(publishedState.state());
    auth = publishedState.auth();
    openBatch = null;
  }

  /// Registers a listener that receives the durable applied index after each flush, on a background
  /// thread, so that the Raft log prefix can be dropped.
  public void addDurableIndexListener(LongConsumer listener) {
    maintenance.addDurableIndexListener(listener);
  }

  /// Registers a listener for the first storage error from a read, write or background task. It
  /// runs on the failing thread, before the error is thrown. No further batch can be started, and
  /// the member must stop.
  public void addFailureListener(Consumer<Throwable> listener) {
    failureLatch.addListener(listener);
  }

  /// Marks the store as failed because of a disk error encountered by the caller; see
  /// [#addFailureListener].
  public void fail(Throwable cause) {
    failureLatch.report(cause);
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
  public void setPurgeListener(Runnable listener) {
    purgeQueue.setPendingListener(listener);
  }

  /// Reclaims the data compacted at `revision`: flushes the state, drops history files, and purges
  /// large values and tombstones, which takes some of the applier's next commits. The future
  /// completes when all of that is done; blob files with survivors are collected afterward.
  @CanIgnoreReturnValue
  public CompletableFuture<Void> compactPhysically(long revision) {
    Invariant.check(
        revision <= compactedRevision, "revision %d has not been compacted yet", revision);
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

  /// Checks that the disk has room for [#defragment]. Can block.
  ///
  /// @throws InsufficientSpaceException if it does not
  public void checkSpaceForDefragmentation() {
    try (ReadTxn txn = read()) {
      txn.pinnedState().database().engine().checkSpaceForRewrite(Scope.KEYS);
    } catch (IllegalStateException e) {
      if (!closed) {
        throw e;
      }
    }
  }

  /// Rewrites all files to drop deleted rows, blocking until done or until the store is closed.
  /// Reads and commits must continue meanwhile because, as with [#compactPhysically], part of the
  /// work piggybacks on the applier's commits. Without room for a copy of all files, it rewrites
  /// those of [Scope#KEYS].
  ///
  /// @throws InsufficientSpaceException if the disk has no room for a copy of those either
  public void defragment() {
    try {
      boolean hasRoom = withPinnedState(it -> it.database().engine().canRewrite(Scope.ALL));
      await(maintenance.rewrite(hasRoom ? Scope.ALL : Scope.KEYS));
    } catch (IllegalStateException | CompletionException | RejectedExecutionException e) {
      if (e.getCause() instanceof InsufficientSpaceException noSpace) {
        throw noSpace;
      }
      if (!closed) {
        throw e;
      }
    }
  }

  /// Flushes, and begins to erase the history before the undo window from the files. Blocks. As
  /// with [#defragment], commits must continue meanwhile.
  public StoreErasure beginErasure() {
    return StoreErasure.begin(this, maintenance);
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

  /// Like [#checkpoint(Path)], but leaves out the undo window before `windowStart`. That can take
  /// as long as rewriting the store.
  ///
  /// @param tempDirectory a directory on the store's disk that is emptied on every startup
  public void checkpoint(Path directory, long windowStart, Path tempDirectory) throws IOException {
    if (Math.min(windowStart, compactedRevision) <= retainedRevision) {
      checkpoint(directory);
      return;
    }
    Path whole = tempDirectory.resolve("whole-" + directory.getFileName());
    try {
      checkpoint(whole);
      CheckpointTrimmer.trim(whole, directory, windowStart, options.nativeLibraryDirectory());
    } finally {
      FileOperations.deleteTree(whole);
    }
  }

  static void await(CompletableFuture<Void> future) {
    try {
      future.join();
    } catch (CompletionException e) {
      if (e.getCause() instanceof StorageException failure) {
        throw failure;
      }
      throw e;
    }
  }

  /// Checks that `revision` is readable and hashes its key-values.
  HashResult hashKv(long revision) {
    return hashWithRetry(txn -> {
      StateRecord state = txn.pinnedState().state();
      if (revision > state.currentRevision()) {
        throw RevisionOutOfRangeException.future(revision, state.compactedRevision());
      }
      if (revision < state.compactedRevision()) {
        throw RevisionOutOfRangeException.compacted(revision, state.compactedRevision());
      }
      return new StoreHasher(txn.pinnedState().view(), state).hashKv(revision);
    });
  }

  int hash() {
    return hashWithRetry(txn -> {
      PinnedState pinned = txn.pinnedState();
      return new StoreHasher(pinned.view(), pinned.state()).hashAll(pinned.eventHashes());
    });
  }

  /// Runs a scan, retrying on a newer state if a concurrent compaction invalidates it (mvcc-H2).
  private <T> T hashWithRetry(Function<ReadTxn, T> scan) {
    while (true) {
      try (ReadTxn txn = read()) {
        try {
          return txn.runReportingFailures(() -> scan.apply(txn));
        } catch (HistoryGapException e) {
          if (compactedRevision <= txn.pinnedState().state().compactedRevision()) {
            throw txn.reportDataLoss(e);
          }
        }
      }
    }
  }

  /// Waits for open reads to finish, flushes, and closes the store. The `apply` thread must have
  /// stopped. A failed store is not flushed, nor one that is ahead of its stopped log.
  @Override
  public void close() {
    maintenance.beginClose();
    try {
      if (!closed && failureLatch.failure().isEmpty() && flushGate().await()) {
        flush();
      }
    } finally {
      closeWithoutFlush();
    }
  }

  /// Closes the store as if it had crashed. Unflushed changes are lost and will be replayed.
  public void closeWithoutFlush() {
    if (closed) {
      return;
    }
    flushGate().onLogStopped();
    StateDb db = view.db;
    try (db) {
      releaseDb();
    }
  }

  /// Closes everything except the database.
  private void releaseDb() {
    closed = true;
    ApplierView currentView = view;
    try (currentView) {
      try (maintenance) {
        purgeQueue.close();
        replacedDbsClosed.join();
      } finally {
        publishedState.release();
      }
    }
  }
}
