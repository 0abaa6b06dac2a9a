package io.kvorum.mvcc;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import io.kvorum.mvcc.PurgeQueue.Slice;
import io.kvorum.mvcc.rocks.FailureLatch;
import io.kvorum.mvcc.rocks.Family;
import io.kvorum.mvcc.rocks.HistoryEntry;
import io.kvorum.mvcc.rocks.KeyLayout;
import io.kvorum.mvcc.rocks.RowCursor;
import io.kvorum.mvcc.rocks.StateDb;
import io.kvorum.mvcc.rocks.StateRecord;
import io.kvorum.mvcc.rocks.StoredRecord;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BiConsumer;
import java.util.function.LongConsumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Maintains the database files in the background: flushes them, drops old history and purges old
/// tombstones (spec/mvcc.md §11). The thread `state-files` owns all fields except the listeners.
///
/// Every step may be late, partial or repeated. Only one order matters: history is dropped only
/// after a flush has made the compacted revision durable. Each task uses the database that is in
/// force when the task begins, and keeps it open. If another database is installed meanwhile, the
/// task's results also hold for that one, because it is durable and later in the same log.
final class StateFiles implements AutoCloseable {
  private static final long ERROR_POLL_SECONDS = 1;
  private static final int SLICE_ROWS = 1000;
  private static final long SLICE_BYTES = 4L << 20;

  /// The most bytes of replaced values that the changes of one revision may keep when files are
  /// rewritten.
  private static final long MAX_REPLACED_BYTES = 1L << 20;

  private static final byte[] FIRST = {};

  private final Supplier<Pin> newest;
  private final PurgeQueue purges;
  private final FailureLatch failures;
  private final ScheduledExecutorService thread =
      Executors.newSingleThreadScheduledExecutor(
          Thread.ofPlatform().name("state-files").daemon(true).factory());
  private final List<LongConsumer> durableListeners = new CopyOnWriteArrayList<>();
  private final AtomicBoolean flushRequested = new AtomicBoolean();
  private volatile long durableIndex;
  private long purgedBelow;
  // Purges run one after the other. This future never fails.
  private CompletableFuture<Void> purging = CompletableFuture.completedFuture(null);

  /// @param newest returns the published state, retained for the caller
  /// @param durableIndex the applied index of the store when it was opened
  StateFiles(PurgeQueue purges, Supplier<Pin> newest, FailureLatch failures, long durableIndex) {
    this.purges = purges;
    this.newest = newest;
    this.failures = failures;
    this.durableIndex = durableIndex;
    var unused =
        thread.scheduleWithFixedDelay(
            this::checkBackgroundErrors, ERROR_POLL_SECONDS, ERROR_POLL_SECONDS, TimeUnit.SECONDS);
  }

  /// Without this, an idle store would not notice a failed compaction before its next write.
  private void checkBackgroundErrors() {
    attempt(() -> onNewest((db, ignored) -> db.checkBackgroundErrors()), new CompletableFuture<>());
  }

  void onDurable(LongConsumer listener) {
    durableListeners.add(listener);
  }

  long durableIndex() {
    return durableIndex;
  }

  /// Starts a flush soon. Several requests before that lead to one flush.
  void requestFlush() {
    if (flushRequested.compareAndSet(false, true)) {
      thread.execute(
          () -> {
            flushRequested.set(false);
            attempt(this::flushNow, new CompletableFuture<>());
          });
    }
  }

  CompletableFuture<Void> flush() {
    CompletableFuture<Void> done = new CompletableFuture<>();
    thread.execute(
        () ->
            attempt(
                () -> {
                  flushNow();
                  done.complete(null);
                },
                done));
    return done;
  }

  /// Drops whole history files below the compacted revision, and purges tombstones below it.
  CompletableFuture<Void> compact() {
    CompletableFuture<Void> done = new CompletableFuture<>();
    thread.execute(() -> attempt(() -> compactNow(done), done));
    return done;
  }

  /// Rewrites all files, so that deleted rows take no space. This may take minutes.
  CompletableFuture<Void> rewrite() {
    CompletableFuture<Void> done = new CompletableFuture<>();
    after(
        compact(),
        done,
        () ->
            onNewest(
                (db, state) -> {
                  StateRecord durable = flush(db, state);
                  db.removeHistoryBelow(durable.compacted());
                  if (replacedMuch(durable)) {
                    lighten(0, durable, done);
                  } else {
                    rewriteAfterCommit(done);
                  }
                }));
    return done;
  }

  /// Whether the changes of the compacted revision have removed or replaced more than a few values.
  /// These changes are kept for a watcher that begins there, and with them the values that they
  /// replaced.
  private boolean replacedMuch(StateRecord durable) {
    List<HistoryEntry> first = eventsOf(durable.compacted(), 0, 1);
    return !first.isEmpty() && durable.historyBase() - first.getFirst().cum() > MAX_REPLACED_BYTES;
  }

  /// Removes the replaced values from the changes of the compacted revision, beginning with number
  /// `sub`, and then rewrites all files.
  private void lighten(int sub, StateRecord durable, CompletableFuture<Void> done) {
    List<HistoryEntry> events = eventsOf(durable.compacted(), sub, SLICE_ROWS);
    if (events.isEmpty()) {
      rewriteAfterCommit(done);
      return;
    }
    List<byte[]> rows = events.stream().map(HistoryEntry::withoutOld).toList();
    Slice slice =
        new Slice(
            view -> {
              for (int i = 0; i < rows.size(); i++) {
                byte[] key = KeyLayout.historyKey(durable.compacted(), sub + i);
                view.rows.put(Family.HISTORY, key, rows.get(i));
              }
            });
    after(slice.done(), done, () -> lighten(sub + rows.size(), durable, done));
    purges.offer(slice);
  }

  /// Rewrites all files after the next commit. Files keep everything that the published state can
  /// read, so rows that were removed before can only be left out after that commit.
  private void rewriteAfterCommit(CompletableFuture<Void> done) {
    Slice nothing = new Slice(ignored -> {});
    after(
        nothing.done(),
        done,
        () -> {
          onNewest((db, ignored) -> db.rewriteFiles());
          done.complete(null);
        });
    purges.offer(nothing);
  }

  private List<HistoryEntry> eventsOf(long main, int sub, int most) {
    List<HistoryEntry> events = new ArrayList<>();
    long bytes = 0;
    Pin pin = newest.get();
    try (RowCursor rows =
        pin.view()
            .scan(
                Family.HISTORY,
                KeyLayout.historyKey(main, sub),
                KeyLayout.historyKey(main + 1, 0))) {
      while (events.size() < most && bytes < SLICE_BYTES && rows.isValid()) {
        HistoryEntry event = HistoryEntry.parse(rows.key(), rows.value());
        events.add(event);
        bytes += event.next().encodedSize();
        rows.next();
      }
    } finally {
      pin.release();
    }
    return events;
  }

  /// The durable database of another store was installed. Nobody knows yet which of its rows can be
  /// deleted, so this starts a compaction.
  void installed() {
    thread.execute(
        () -> {
          purgedBelow = 0;
          CompletableFuture<Void> done = new CompletableFuture<>();
          attempt(() -> compactNow(done), done);
        });
  }

  /// Closes a database that was replaced, once its last user has released it.
  CompletableFuture<Void> retire(StateDb replaced) {
    return replaced.closeLater(thread);
  }

  private void attempt(Runnable task, CompletableFuture<Void> done) {
    try {
      task.run();
    } catch (RuntimeException | Error e) {
      failures.report(e);
      done.completeExceptionally(e);
    }
  }

  private void flushNow() {
    onNewest(this::flush);
  }

  /// Runs a task on the newest state's database. The database stays open, but no state is pinned,
  /// because a pinned state would prevent the removal of deleted rows.
  private void onNewest(BiConsumer<StateDb, StateRecord> task) {
    Pin pin = newest.get();
    StateDb db = pin.database();
    db.retain();
    pin.release();
    try {
      task.accept(db, pin.state());
    } finally {
      db.release();
    }
  }

  /// Makes a state durable, and returns it.
  @CanIgnoreReturnValue
  private StateRecord flush(StateDb db, StateRecord state) {
    db.flush();
    durableIndex = Math.max(durableIndex, state.appliedIndex());
    for (LongConsumer listener : durableListeners) {
      listener.accept(durableIndex);
    }
    return state;
  }

  private void compactNow(CompletableFuture<Void> done) {
    onNewest((db, state) -> compactNow(db, flush(db, state), done));
  }

  private void compactNow(StateDb db, StateRecord durable, CompletableFuture<Void> done) {
    if (durable.compacted() <= 0) {
      done.complete(null);
      return;
    }
    db.dropHistoryFilesBelow(durable.compacted());
    purging
        .thenRunAsync(() -> attempt(() -> beginPurge(durable, done), done), thread)
        .exceptionally(refused -> fail(done, refused));
    purging = done.handle((result, failure) -> null);
  }

  private void beginPurge(StateRecord durable, CompletableFuture<Void> done) {
    if (durable.newestDelete() < purgedBelow) {
      done.complete(null);
    } else {
      purgeFrom(FIRST, durable.compacted(), done);
    }
  }

  /// Offers the next tombstones to purge, at or after `from`, to the applier, and continues when
  /// they are gone.
  private void purgeFrom(byte[] from, long compacted, CompletableFuture<Void> done) {
    List<byte[]> dead = deadKeys(from, compacted);
    if (dead.isEmpty()) {
      purgedBelow = Math.max(purgedBelow, compacted);
      done.complete(null);
      return;
    }
    Slice slice = Slice.ofTombstones(dead);
    byte[] next = KeyLayout.successor(dead.getLast());
    after(slice.done(), done, () -> purgeFrom(next, compacted, done));
    purges.offer(slice);
  }

  /// Runs `next` on this thread once `before` is done. If `before` fails, `done` fails, too.
  private void after(CompletableFuture<Void> before, CompletableFuture<Void> done, Runnable next) {
    before
        .whenCompleteAsync(
            (result, failed) -> {
              if (failed == null) {
                attempt(next, done);
              } else {
                done.completeExceptionally(failed);
              }
            },
            thread)
        .exceptionally(refused -> fail(done, refused));
  }

  /// The thread accepts no more work, because the store is closing.
  private static @Nullable Void fail(CompletableFuture<Void> done, Throwable refused) {
    done.completeExceptionally(refused);
    return null;
  }

  private List<byte[]> deadKeys(byte[] from, long compacted) {
    List<byte[]> dead = new ArrayList<>();
    Pin pin = newest.get();
    try (RowCursor rows = pin.view().scan(Family.DELETED, from, null)) {
      while (dead.size() < SLICE_ROWS && rows.isValid()) {
        if (StoredRecord.parse(rows.value()).modMain() < compacted) {
          dead.add(rows.key());
        }
        rows.next();
      }
    } finally {
      pin.release();
    }
    return dead;
  }

  /// Waits for the running task, and starts no other.
  @Override
  public void close() {
    thread.close();
  }
}
