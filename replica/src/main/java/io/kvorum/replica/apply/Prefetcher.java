package io.kvorum.replica.apply;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import com.google.protobuf.ByteString;
import io.kvorum.common.Threads;
import io.kvorum.mvcc.MvccStore;
import io.kvorum.mvcc.Prefetch;
import io.kvorum.raft.Entry;
import io.kvorum.replica.kv.CommandKeys;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/// Reads the records that entries will need on other threads, so that the `apply` thread does not
/// wait for the disk once for each key (decision 35).
///
/// ```
/// offer ──▶ waiting entries ──▶ started groups, within a window ──▶ await, on the `apply` thread
/// ```
///
/// Consecutive entries form a group, which one thread decodes and fetches. That is cheapest while
/// lookups are quick. The slower they have recently been, the more threads it asks to join in, up
/// to one for each key.
///
/// An entry that is offered may later be replaced by another. That only wastes its reads, because a
/// [Prefetch] is about keys. Thread-safe.
final class Prefetcher implements AutoCloseable {
  /// Enough for 16,000 reads per second that take up to 2 ms. Idle threads exit.
  private static final int THREADS = 32;

  private static final long IDLE_SECONDS = 60;

  /// Groups are small, so that the applier can begin before a backlog has been read.
  private static final int MAX_GROUP_BYTES = 8 << 10;

  /// The applier looks up any further keys of a transaction by itself.
  private static final int MAX_GROUP_KEYS = 512;

  /// The payload of the started groups, which bounds the memory of decoded commands and of records.
  private static final long WINDOW_BYTES = 2L << 20;

  private static final long MIN_GROUP_CHARGE = WINDOW_BYTES / THREADS;

  /// The work for which it pays to wake another thread.
  private static final long NANOS_PER_THREAD = 250_000;

  /// How often a waiting applier yields to lease requests.
  private static final long YIELD_MILLIS = 1;

  private final MvccStore store;
  private final BooleanSupplier hasWatchers;
  private final LongSupplier nanoClock;
  private final ThreadPoolExecutor pool =
      new ThreadPoolExecutor(
          THREADS,
          THREADS,
          IDLE_SECONDS,
          TimeUnit.SECONDS,
          new LinkedBlockingQueue<>(),
          Threads.poolFactory("prefetch"));

  /// A moving average. An update that is lost in a race does no harm.
  private volatile long nanosPerKey = NANOS_PER_THREAD;

  @GuardedBy("this")
  private final Deque<Entry> waiting = new ArrayDeque<>();

  @GuardedBy("this")
  private final Deque<Group> started = new ArrayDeque<>();

  @GuardedBy("this")
  private long startedBytes;

  @GuardedBy("this")
  private long offeredIndex;

  private @Nullable Group current; // confined to the `apply` thread

  Prefetcher(MvccStore store, BooleanSupplier hasWatchers, LongSupplier nanoClock) {
    this.store = store;
    this.hasWatchers = hasWatchers;
    this.nanoClock = nanoClock;
    this.offeredIndex = store.appliedIndex();
    pool.allowCoreThreadTimeOut(true);
  }

  /// Queues the entries whose indexes have not been offered before. Never blocks.
  synchronized void offer(List<Entry> entries) {
    if (entries.isEmpty() || entries.getLast().index() <= offeredIndex || pool.isShutdown()) {
      return;
    }
    for (Entry entry : entries) {
      if (entry.index() > offeredIndex && CommandKeys.mayHaveKeys(entry.payload())) {
        waiting.addLast(entry);
      }
    }
    offeredIndex = entries.getLast().index();
    startGroups();
  }

  /// Waits for the records of the entry at `index`, and forgets those of earlier groups.
  ///
  /// @param yieldHook called regularly meanwhile
  Optional<Prefetch> await(long index, Runnable yieldHook) {
    Group group = current;
    if (group == null || group.lastIndex() < index) {
      group = advanceTo(index);
      current = group;
    }
    if (group == null) {
      return Optional.empty();
    }
    try {
      while (group.done.getCount() > 0 && !group.done.await(YIELD_MILLIS, TimeUnit.MILLISECONDS)) {
        yieldHook.run();
      }
      return Optional.ofNullable(group.prefetch);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return Optional.empty();
    }
  }

  /// Takes the group that has `index` out of the window, if there is one.
  private synchronized @Nullable Group advanceTo(long index) {
    while (!waiting.isEmpty() && waiting.getFirst().index() < index) { // after a snapshot
      waiting.removeFirst();
    }
    while (!started.isEmpty() && started.getFirst().entries.getFirst().index() <= index) {
      Group group = started.removeFirst();
      startedBytes -= group.charge;
      startGroups();
      if (group.lastIndex() >= index) {
        return group;
      }
    }
    return null;
  }

  @GuardedBy("this")
  private void startGroups() {
    while (!waiting.isEmpty() && startedBytes < WINDOW_BYTES) {
      List<Entry> entries = new ArrayList<>();
      long bytes = 0;
      do {
        bytes += waiting.getFirst().payloadBytes();
        entries.add(waiting.removeFirst());
      } while (!waiting.isEmpty() && bytes + waiting.getFirst().payloadBytes() <= MAX_GROUP_BYTES);
      Group group = new Group(entries, Math.max(bytes, MIN_GROUP_CHARGE));
      started.addLast(group);
      startedBytes += group.charge;
      group.fork(group::begin);
    }
  }

  private final class Group {
    final List<Entry> entries;
    final long charge;
    final CountDownLatch done = new CountDownLatch(1);
    private final AtomicInteger tasks = new AtomicInteger();
    volatile @Nullable Prefetch prefetch;

    Group(List<Entry> entries, long charge) {
      this.entries = entries;
      this.charge = charge;
    }

    long lastIndex() {
      return entries.getLast().index();
    }

    void fork(Runnable task) {
      tasks.incrementAndGet();
      pool.execute(() -> {
        try {
          task.run();
        } catch (RuntimeException ignored) {
          // A failed read has stopped the store. The applier reports an entry that it cannot
          // decode, if that is ever committed.
        } finally {
          if (tasks.decrementAndGet() == 0) {
            done.countDown();
          }
        }
      });
    }

    void begin() {
      List<ByteString> keys = new ArrayList<>();
      for (Entry entry : entries) {
        keys.addAll(CommandKeys.of(entry.payload(), MAX_GROUP_KEYS - keys.size()));
      }
      Prefetch records = new Prefetch(store, keys, hasWatchers.getAsBoolean());
      prefetch = records;
      long threads = records.size() * nanosPerKey / NANOS_PER_THREAD;
      for (long i = Math.min(threads, Math.min(records.size(), THREADS)); i > 1; i--) {
        fork(() -> fetch(records));
      }
      fetch(records);
    }

    private void fetch(Prefetch records) {
      long startNanos = nanoClock.getAsLong();
      int keys = records.run();
      if (keys > 0) {
        nanosPerKey = (3 * nanosPerKey + (nanoClock.getAsLong() - startNanos) / keys) / 4;
      }
    }
  }

  /// Waits for the reads in flight. The `apply` thread must have stopped.
  @Override
  public void close() {
    synchronized (this) {
      pool.shutdown();
      pool.getQueue().clear();
    }
    pool.close();
  }
}
