package io.kvorum.mvcc;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.kvorum.invariant.Invariant;
import io.kvorum.invariant.OwnerThread;
import io.kvorum.mvcc.rocks.FailureLatch;
import io.kvorum.mvcc.rocks.HistoryGap;
import io.kvorum.mvcc.rocks.LeaseTable;
import io.kvorum.mvcc.rocks.MetaTable;
import io.kvorum.mvcc.rocks.PinnedView;
import io.kvorum.mvcc.rocks.StateDb;
import io.kvorum.mvcc.rocks.StateDbOptions;
import io.kvorum.mvcc.rocks.StateRecord;
import io.kvorum.mvcc.rocks.StorageFailure;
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

/// The keys, values and history of one member, on its disk.
///
/// The thread `apply` writes through [#newBatch()]; any thread reads through [#read()]. A committed
/// batch is visible at once, and durable after the next flush. The Raft log is the only write-ahead
/// log: after a crash the store is back at an earlier batch boundary, and [#appliedIndex()] says
/// from where to replay.
public final class MvccStore implements AutoCloseable {
  private final StoreOptions options;
  private final PurgeQueue purges = new PurgeQueue();
  private final FailureLatch failures;
  private final StateFiles files;
  private final OwnerThread apply = new OwnerThread("MvccStore");

  // Published in this order (mvcc-W2). A reader pins a state first and reads `compacted`
  // afterwards, so it notices if a later state has compacted the revision that it wants.
  private volatile long compacted;
  private volatile Pin published;
  private volatile boolean closed;
  private final LongAdder openReads = new LongAdder();

  private ApplierView view;
  private DecodedAuth auth = new DecodedAuth(); // of the state that is published next
  private @Nullable ApplyBatch openBatch;
  private long unflushedBytes;
  // Completes when all databases that were replaced so far are closed.
  private CompletableFuture<Void> replacedAreClosed = CompletableFuture.completedFuture(null);

  MvccStore(StateDb db, StoreOptions options) {
    this.options = options;
    StateRecord state = stateOf(db);
    this.view = new ApplierView(db, options, state);
    this.compacted = state.compacted();
    this.published = view.pin(state, auth);
    this.failures = db.failures();
    this.files = new StateFiles(purges, this::retainPublished, failures, state.appliedIndex());
  }

  private static StateRecord stateOf(StateDb db) {
    try (PinnedView probe = db.pinnedView()) {
      return MetaTable.state(probe);
    }
  }

  /// Opens or creates the store in `directory`. Throws [io.kvorum.mvcc.rocks.StoreUnusable] with
  /// the reason if the store cannot be used.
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

  /// The newest published revision; 1 in an empty store.
  public long head() {
    return published.state().head();
  }

  /// Identifies the write to RocksDB that is in progress, if any. A write only touches memory, so
  /// one that persists is in a write stall: it waits for a flush or a compaction. Any thread may
  /// call this; it never blocks.
  public OptionalLong pendingWrite() {
    return published.view().pendingWrite();
  }

  /// The published compacted revision; −1 before the first compaction.
  public long compactedRevision() {
    return compacted;
  }

  /// Index of the last log entry whose effects are visible; 0 in an empty store.
  public long appliedIndex() {
    return published.state().appliedIndex();
  }

  public long appliedTerm() {
    return published.state().appliedTerm();
  }

  /// The applied index that no crash can undo any more.
  public long durableIndex() {
    return files.durableIndex();
  }

  /// Pins the newest published state. The caller closes it.
  public ReadTxn read() {
    while (!closed) {
      Pin pin = published;
      if (pin.retain()) {
        openReads.increment();
        return new ReadTxn(this, pin);
      }
    }
    throw new IllegalStateException("the store is closed");
  }

  /// Opens the changes of `revision`, which must not be above the head. The caller closes them.
  /// Throws [RevisionRefused] if the revision is compacted.
  public RevisionCursor changes(long revision, RevisionCursor.Previous previous) {
    return RevisionCursor.open(read(), revision, previous);
  }

  /// Pins the published state for [StateFiles], which is closed before the last pin is released.
  private Pin retainPublished() {
    Pin pin = published;
    while (!pin.retain()) {
      pin = published;
    }
    return pin;
  }

  /// The size of the store's content as quotas count it: about what etcd would need for it. It is
  /// the same on every member at the same applied index (decision 22), and cheap enough to be
  /// checked on every write.
  public long sizeBytes() {
    return published.state().countedBytes();
  }

  /// The size of the table files on this member's disk: at most about twice [#sizeBytes()].
  public long fileBytes() {
    return pinned(pin -> pin.database().fileBytes());
  }

  /// Keys that are not deleted.
  public long liveKeys() {
    return published.state().liveKeys();
  }

  /// The number of leases in the published state.
  public long leaseCount() {
    return published.state().leases();
  }

  /// The number of open read transactions.
  public long openReads() {
    return openReads.sum();
  }

  void readClosed() {
    openReads.decrement();
  }

  /// All leases in the published state.
  public List<LeaseRecord> leases() {
    return pinned(pin -> LeaseTable.all(pin.view()).stream().map(MvccStore::leaseOf).toList());
  }

  /// The keys that are attached to a lease in the published state, ascending.
  public List<ByteString> attachedKeys(long leaseId) {
    return pinned(
        pin ->
            LeaseTable.attachedKeys(pin.view(), leaseId, null, Integer.MAX_VALUE).stream()
                .map(UnsafeByteOperations::unsafeWrap)
                .toList());
  }

  /// A replicated fact in the published state.
  public Optional<ByteString> meta(String name) {
    return pinned(pin -> wrap(MetaTable.get(pin.view(), name)));
  }

  /// Returns what `decoder` makes of the auth records in the published state; see [ReadTxn#auth].
  public <T> T auth(Function<NavigableMap<ByteString, ByteString>, T> decoder) {
    Pin newest = published;
    return newest.auth().isKnown() ? newest.auth(decoder) : pinned(pin -> pin.auth(decoder));
  }

  private <T> T pinned(Function<Pin, T> body) {
    try (ReadTxn txn = read()) {
      return txn.reporting(() -> body.apply(txn.pin()));
    }
  }

  static LeaseRecord leaseOf(LeaseTable.Row row) {
    return new LeaseRecord(row.id(), row.ttlSeconds(), row.remainingMillis(), row.generation());
  }

  static Optional<ByteString> wrap(byte @Nullable [] value) {
    return value == null ? Optional.empty() : Optional.of(UnsafeByteOperations.unsafeWrap(value));
  }

  /// Starts the changes of one committed batch of log entries. Thread `apply`.
  public ApplyBatch newBatch() {
    return newBatch(() -> {});
  }

  /// Like [#newBatch()], for commands that may change many keys.
  ///
  /// @param pause called between the steps of a command, for work that must not wait until the
  ///   command ends; it sees the published state and must not write
  public ApplyBatch newBatch(Runnable pause) {
    checkApplyThread();
    Invariant.check(openBatch == null, "a batch is still open");
    Optional<Throwable> failure = failures.failure();
    if (failure.isPresent()) {
      throw new IllegalStateException("the store has failed before", failure.get());
    }
    ApplyBatch batch = new ApplyBatch(this, view, pause);
    openBatch = batch;
    return batch;
  }

  void checkApplyThread() {
    apply.check();
    Invariant.check(!closed, "the store is closed");
  }

  void commit(Totals totals, long appliedIndex, long appliedTerm) {
    StateRecord before = published.state();
    StateRecord state = totals.toRecord(appliedIndex, appliedTerm);
    checkFollows(before, state);
    PurgeQueue.Slice purge = purges.peek();
    if (purge != null) {
      purge.removeFrom(view);
    }
    unflushedBytes += view.write(state);
    publish(state);
    openBatch = null;
    if (purge != null) {
      purges.finished(purge);
    }
    if (unflushedBytes >= options.flushBytes()) {
      unflushedBytes = 0;
      files.requestFlush();
    }
  }

  /// Replaces the state by the one in `directory`, a checkpoint that another member took at a later
  /// point of the same log. Thread `apply`, between batches.
  ///
  /// Reads that are open continue on the old state; reads that begin after this returns see the new
  /// one. The result completes when the last read of the old state has ended and the old database
  /// is closed. Its files are then no longer needed.
  ///
  /// Throws [io.kvorum.mvcc.rocks.StoreUnusable] if the new state cannot be opened. The old state
  /// stays in force then.
  public CompletableFuture<Void> install(Path directory) {
    checkApplyThread();
    Invariant.check(openBatch == null, "a batch is still open");
    ApplierView before = view;
    StateDb db = before.db.openBeside(directory);
    StateRecord state;
    try {
      state = stateOf(db);
      checkFollows(published.state(), state);
      view = new ApplierView(db, options, state);
    } catch (RuntimeException e) {
      db.close();
      throw e;
    }
    auth = new DecodedAuth();
    publish(state);
    unflushedBytes = 0;
    before.close();
    files.installed();
    CompletableFuture<Void> closing = files.retire(before.db);
    replacedAreClosed = CompletableFuture.allOf(replacedAreClosed, closing);
    return closing;
  }

  private static void checkFollows(StateRecord before, StateRecord state) {
    Invariant.check(
        state.head() >= before.head()
            && state.compacted() >= before.compacted()
            && state.appliedIndex() >= before.appliedIndex(),
        "the state went back from %s to %s",
        before,
        state);
  }

  private void publish(StateRecord state) {
    compacted = state.compacted();
    Pin before = published;
    published = view.pin(state, auth);
    before.release();
  }

  /// The open batch changes auth records.
  void authChanged(DecodedAuth next) {
    auth = next;
  }

  void abandon() {
    view.revert(published.state());
    auth = published.auth();
    openBatch = null;
  }

  /// Reports the durable applied index to `listener` after each flush, on a background thread, so
  /// that the Raft log can drop its prefix.
  public void onDurable(LongConsumer listener) {
    files.onDurable(listener);
  }

  /// Reports the first storage error to `listener`, whether a read, a write or background work has
  /// hit it. It is called on the thread that did, before the error is thrown there. The member must
  /// stop; no further batch can be started.
  public void onFailure(Consumer<Throwable> listener) {
    failures.onFailure(listener);
  }

  /// Fails the store because of an error on its disk that the caller has hit; see [#onFailure].
  public void fail(Throwable cause) {
    failures.report(cause);
  }

  /// Fails the store because one of its checkpoints could not be taken or read: they share their
  /// files. Running out of space or file descriptors says nothing about these files, and is
  /// ignored.
  public void checkpointFailed(RuntimeException cause) {
    switch (StorageFailure.kindOf(cause)) {
      case DAMAGED, DEVICE -> fail(cause);
      case DISK_FULL, TOO_MANY_OPEN_FILES -> {}
    }
  }

  /// Tells `listener` that tombstones wait for a commit in order to be purged. An idle applier then
  /// commits an empty batch at its current index; a busy one can ignore this.
  public void onPurgeWaiting(Runnable listener) {
    purges.onWaiting(listener);
  }

  /// Deletes what the compaction at `revision` has made unreadable: flushes the state, drops
  /// history files, and purges tombstones as a part of the applier's next commits. Completes when
  /// all of this is done.
  @CanIgnoreReturnValue
  public CompletableFuture<Void> compactPhysically(long revision) {
    Invariant.check(revision <= compacted, "%d is not compacted yet", revision);
    return files.compact();
  }

  /// Starts to make everything committed so far durable, and does not wait.
  public void flushSoon() {
    files.requestFlush();
  }

  /// Makes everything committed so far durable and waits for it.
  public void flush() {
    await(files.flush());
  }

  /// Rewrites all files without deleted rows, and waits for it. Reads and commits must continue in
  /// the meantime, because the applier's commits do a part of the work, as in [#compactPhysically].
  /// Ends early when the store is closed.
  public void defragment() {
    try {
      await(files.rewrite());
    } catch (CancellationException | CompletionException | RejectedExecutionException e) {
      if (!closed) {
        throw e;
      }
    }
  }

  /// Writes a durable copy of a published state into `directory`, which must not exist, as hard
  /// links. [CheckpointFacts#inspect] returns which state that is. Must not be called on the thread
  /// `apply`.
  public void checkpoint(Path directory) {
    try (ReadTxn txn = read()) {
      txn.pin().database().checkpoint(directory); // the caller decides whether a failure is fatal
    }
  }

  private static void await(CompletableFuture<Void> done) {
    try {
      done.join();
    } catch (CompletionException e) {
      if (e.getCause() instanceof StorageFailure failure) {
        throw failure;
      }
      throw e;
    }
  }

  /// Computes a hash at `revision`, after it has checked that this revision can be read.
  HashResult hash(long revision, Function<StoreHash, HashResult> scan) {
    return hashOnNewest(
        txn -> {
          StateRecord state = txn.pin().state();
          if (revision > state.head()) {
            throw RevisionRefused.future(revision, state.compacted());
          }
          if (revision < state.compacted()) {
            throw RevisionRefused.compacted(revision, state.compacted());
          }
          return scan.apply(new StoreHash(txn.pin().view(), state));
        });
  }

  int hash() {
    return hashOnNewest(txn -> new StoreHash(txn.pin().view(), txn.pin().state()).all());
  }

  /// Runs a scan. If a compaction overtakes it, repeats the scan on a newer pin (mvcc-H2).
  private <T> T hashOnNewest(Function<ReadTxn, T> scan) {
    while (true) {
      try (ReadTxn txn = read()) {
        try {
          return txn.reporting(() -> scan.apply(txn));
        } catch (HistoryGap gap) {
          if (compacted <= txn.pin().state().compacted()) {
            throw txn.lost(gap);
          }
        }
      }
    }
  }

  /// Waits until all reads have ended, makes everything durable, and closes the store. The thread
  /// `apply` must have stopped. After a failure nothing more is written.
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

  /// Closes the store as a crash would: changes that were not flushed are lost and will be
  /// replayed.
  void closeWithoutFlush() {
    if (closed) {
      return;
    }
    closed = true;
    ApplierView last = view;
    StateDb db = last.db;
    try (db;
        last) {
      try (files) {
        purges.close();
        replacedAreClosed.join();
      } finally {
        published.release();
      }
    }
  }
}
