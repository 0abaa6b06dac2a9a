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

/// Runs background database maintenance: flushes, dropping compacted history, and purging
/// tombstones (spec/mvcc.md §11). All fields except the listeners are confined to the `state-files`
/// thread.
///
/// Any step can be delayed, partial or repeated. The only ordering constraint is that history is
/// dropped after a flush has made the compacted revision durable. Each task retains the database
/// that is current when it starts. If another database is installed meanwhile, the task's results
/// remain valid, because the new one is durable and further along the same log.
final class StateFiles implements AutoCloseable {
  private static final long ERROR_POLL_SECONDS = 1;
  private static final int SLICE_ROWS = 1000;
  private static final long SLICE_BYTES = 4L << 20;

  /// The maximum size of the previous values that one revision's events can retain across a file
  /// rewrite.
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
  // Serializes purges. Never completes exceptionally.
  private CompletableFuture<Void> purging = CompletableFuture.completedFuture(null);

  /// @param newest returns the published state, retained on behalf of the caller
  /// @param durableIndex the store's applied index when it was opened
  StateFiles(PurgeQueue purges, Supplier<Pin> newest, FailureLatch failures, long durableIndex) {
    this.purges = purges;
    this.newest = newest;
    this.failures = failures;
    this.durableIndex = durableIndex;
    var unused =
        thread.scheduleWithFixedDelay(
            this::checkBackgroundErrors, ERROR_POLL_SECONDS, ERROR_POLL_SECONDS, TimeUnit.SECONDS);
  }

  /// Polled so that an idle store detects a failed compaction before its next write.
  private void checkBackgroundErrors() {
    attempt(() -> onNewest((db, ignored) -> db.checkBackgroundErrors()), new CompletableFuture<>());
  }

  void onDurable(LongConsumer listener) {
    durableListeners.add(listener);
  }

  long durableIndex() {
    return durableIndex;
  }

  /// Schedules a flush. Pending requests are coalesced.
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

  /// Drops history files and purges tombstones below the compacted revision.
  CompletableFuture<Void> compact() {
    CompletableFuture<Void> done = new CompletableFuture<>();
    thread.execute(() -> attempt(() -> compactNow(done), done));
    return done;
  }

  /// Rewrites all files to reclaim the space used by deleted rows. Can take minutes.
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

  /// Returns whether the events at the compacted revision carry a large amount of previous values.
  /// These events are retained for watchers that start at that revision.
  private boolean replacedMuch(StateRecord durable) {
    List<HistoryEntry> first = eventsOf(durable.compacted(), 0, 1);
    return !first.isEmpty() && durable.historyBase() - first.getFirst().cum() > MAX_REPLACED_BYTES;
  }

  /// Strips the previous values from the events at the compacted revision, starting at sub revision
  /// `sub`, then rewrites all files.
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

  /// Rewrites all files after the next commit. RocksDB retains everything visible to the published
  /// snapshot, so rows deleted earlier can only be dropped after that commit.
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

  /// Called after another member's checkpoint is installed. Starts a compaction, since it is
  /// unknown which of its rows are obsolete.
  void installed() {
    thread.execute(
        () -> {
          purgedBelow = 0;
          CompletableFuture<Void> done = new CompletableFuture<>();
          attempt(() -> compactNow(done), done);
        });
  }

  /// Closes a replaced database once its last reference is released.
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

  /// Runs a task on the current database. Retains the database but not the state, since a pinned
  /// snapshot would prevent deleted rows from being dropped.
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

  /// Flushes the database and returns `state`, which is now durable.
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

  /// Hands the applier the next batch of tombstones at or after `from`, and continues once they are
  /// purged.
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

  /// Runs `next` on the maintenance thread once `before` completes. If `before` fails, so does
  /// `done`.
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

  /// Handles a task that the executor rejected because the store is closing.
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

  /// Waits for the running task to finish and starts no more.
  @Override
  public void close() {
    thread.close();
  }
}
