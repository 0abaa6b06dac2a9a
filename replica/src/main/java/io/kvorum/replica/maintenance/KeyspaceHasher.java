package io.kvorum.replica.maintenance;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.kvorum.common.Threads;
import io.kvorum.mvcc.HashResult;
import io.kvorum.mvcc.MvccStore;
import io.kvorum.mvcc.ReadTxn;
import io.kvorum.mvcc.RevisionOutOfRangeException;
import io.kvorum.replica.peer.PeerResponse;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/// Computes hashes of this member's keyspace, serially on the `hash` thread. Each hash scans the
/// whole store, so running them concurrently would slow down client requests.
///
/// With [CompactionHashing#ENABLED], it also hashes the keyspace at each compaction's revision and
/// caches the last ten results, which members can compare even after further compactions. Such a
/// hash does not depend on the compacted data, so it is computed in the background after the
/// compaction. It is skipped if another compaction happens first.
///
/// Thread-safe.
public final class KeyspaceHasher implements Executor, AutoCloseable {
  /// Enough for one request from every member of a large cluster, including this one.
  private static final int MAX_QUEUED_SCANS = 16;

  /// Same as etcd.
  private static final int MAX_CACHED_HASHES = 10;

  private static final int CLOSE_TIMEOUT_SECONDS = 5;

  private final MvccStore store;
  private final CompactionHashing compactionHashing;
  private final Consumer<Throwable> failureHandler;
  private final ThreadPoolExecutor executor;
  private final Object lock = new Object();

  @GuardedBy("lock")
  private final Deque<HashResult> compactionHashes = new ArrayDeque<>(); // latest first

  private long lastHashedCompaction; // confined to the thread that calls tick()

  /// Whether compaction hashes are computed and cached.
  public enum CompactionHashing {
    ENABLED,
    DISABLED
  }

  /// Starts the `hash` thread.
  ///
  /// @param failureHandler notified if the store cannot be read
  public KeyspaceHasher(
      MvccStore store, CompactionHashing compactionHashing, Consumer<Throwable> failureHandler) {
    this.store = store;
    this.compactionHashing = compactionHashing;
    this.failureHandler = failureHandler;
    this.lastHashedCompaction = store.compactedRevision();
    this.executor =
        new ThreadPoolExecutor(
            1,
            1,
            0,
            TimeUnit.SECONDS,
            new ArrayBlockingQueue<>(MAX_QUEUED_SCANS),
            Threads.withHandler(
                Threads.factory("hash"), (worker, failure) -> failureHandler.accept(failure)));
  }

  /// Runs a client-requested full scan of the store on the `hash` thread.
  ///
  /// @throws RejectedExecutionException if the queue is full
  @Override
  public void execute(Runnable scan) {
    executor.execute(scan);
  }

  /// Returns the hash at a revision, or at the current revision if 0. The future fails with
  /// [RejectedExecutionException] if the queue is full, and with [CancellationException] on
  /// shutdown.
  public CompletableFuture<PeerResponse.Hash> hashAt(long revision) {
    Optional<HashResult> cached = cachedHash(revision);
    if (cached.isPresent()) {
      return CompletableFuture.completedFuture(
          new PeerResponse.HashSuccess(cached.get(), store.currentRevision()));
    }
    CompletableFuture<PeerResponse.Hash> hash = new CompletableFuture<>();
    try {
      executor.execute(() -> complete(hash, revision));
    } catch (RejectedExecutionException e) {
      hash.completeExceptionally(e);
    }
    return hash;
  }

  /// Returns the cached compaction hashes, latest first. Each is taken at its compaction's
  /// revision.
  public List<HashResult> compactionHashes() {
    synchronized (lock) {
      return List.copyOf(compactionHashes);
    }
  }

  private Optional<HashResult> cachedHash(long revision) {
    return compactionHashes().stream().filter(cached -> cached.revision() == revision).findFirst();
  }

  /// Schedules a hash if a compaction has happened since the last call. Called from a single
  /// thread, a few times per second.
  public void tick() {
    long compactedRevision = store.compactedRevision();
    if (compactionHashing == CompactionHashing.DISABLED
        || compactedRevision <= lastHashedCompaction) {
      return;
    }
    try {
      executor.execute(() -> cacheCompactionHash(compactedRevision));
      lastHashedCompaction = compactedRevision;
    } catch (RejectedExecutionException e) {
      // The queue is full; retry on the next tick.
    }
  }

  private void cacheCompactionHash(long compactedRevision) {
    CompletableFuture<PeerResponse.Hash> hash = new CompletableFuture<>();
    complete(hash, compactedRevision);
    if (!hash.isCompletedExceptionally()
        && hash.join() instanceof PeerResponse.HashSuccess(HashResult result, var currentRevision)
        && result.compactRevision() == compactedRevision) {
      synchronized (lock) {
        compactionHashes.addFirst(result);
        if (compactionHashes.size() > MAX_CACHED_HASHES) {
          compactionHashes.removeLast();
        }
      }
    }
  }

  private void complete(CompletableFuture<PeerResponse.Hash> hash, long revision) {
    try (ReadTxn txn = store.read()) {
      hash.complete(computeHash(txn, revision));
    } catch (CancellationException e) {
      hash.completeExceptionally(e);
    } catch (RuntimeException | Error e) {
      hash.completeExceptionally(e);
      failureHandler.accept(e);
    }
  }

  private PeerResponse.Hash computeHash(ReadTxn txn, long revision) {
    try {
      HashResult result = txn.hashWithEvents(revision);
      return new PeerResponse.HashSuccess(result, store.currentRevision());
    } catch (RevisionOutOfRangeException e) {
      return switch (e.kind()) {
        case FUTURE -> new PeerResponse.FutureRevision(store.currentRevision());
        case COMPACTED -> new PeerResponse.CompactedRevision(e.compacted());
      };
    }
  }

  /// Interrupts any running scan. Must be called before the store is closed.
  @Override
  public void close() {
    executor.shutdownNow();
    try {
      if (!executor.awaitTermination(CLOSE_TIMEOUT_SECONDS, TimeUnit.SECONDS)) {
        throw new IllegalStateException("timed out waiting for the hash thread to stop");
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
