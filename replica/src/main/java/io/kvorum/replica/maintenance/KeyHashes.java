package io.kvorum.replica.maintenance;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.kvorum.mvcc.HashResult;
import io.kvorum.mvcc.MvccStore;
import io.kvorum.mvcc.ReadTxn;
import io.kvorum.mvcc.RevisionRefused;
import io.kvorum.replica.peer.PeerAnswer;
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
/// whole store, so concurrent ones would slow down client requests.
///
/// With [Compactions#REMEMBERED], it also hashes the revision of each compaction and caches the
/// last ten results, which members can compare even after compacting further. Such a hash does not
/// depend on the compacted data, so it is computed in the background after the compaction. It is
/// skipped if another compaction happens first.
///
/// Thread-safe.
public final class KeyHashes implements Executor, AutoCloseable {
  /// Enough for one request from every member of a large cluster, including this one.
  private static final int MAX_WAITING = 16;

  /// Same as etcd.
  private static final int KEPT_COMPACTIONS = 10;

  private static final int CLOSE_SECONDS = 5;

  private final MvccStore store;
  private final Compactions compactions;
  private final Consumer<Throwable> failures;
  private final ThreadPoolExecutor thread;
  private final Object lock = new Object();

  @GuardedBy("lock")
  private final Deque<HashResult> ofCompactions = new ArrayDeque<>(); // latest first

  private long hashedCompaction; // confined to the thread that calls tick()

  /// Whether compaction hashes are computed and cached.
  public enum Compactions {
    REMEMBERED,
    IGNORED
  }

  /// Starts the `hash` thread.
  ///
  /// @param failures notified if the store cannot be read
  public KeyHashes(MvccStore store, Compactions compactions, Consumer<Throwable> failures) {
    this.store = store;
    this.compactions = compactions;
    this.failures = failures;
    this.hashedCompaction = store.compactedRevision();
    this.thread =
        new ThreadPoolExecutor(
            1,
            1,
            0,
            TimeUnit.SECONDS,
            new ArrayBlockingQueue<>(MAX_WAITING),
            Thread.ofPlatform()
                .name("hash")
                .daemon(true)
                .uncaughtExceptionHandler((worker, failure) -> failures.accept(failure))
                .factory());
  }

  /// Runs a client-requested full scan of the store on the `hash` thread.
  ///
  /// @throws RejectedExecutionException if the queue is full
  @Override
  public void execute(Runnable scan) {
    thread.execute(scan);
  }

  /// Returns the hash at a revision, or at the current revision if 0. The future fails with
  /// [RejectedExecutionException] if the queue is full, and with [CancellationException] on
  /// shutdown.
  public CompletableFuture<PeerAnswer.Hash> at(long revision) {
    Optional<HashResult> kept = ofCompaction(revision);
    if (kept.isPresent()) {
      return CompletableFuture.completedFuture(new PeerAnswer.Hashed(kept.get(), store.head()));
    }
    CompletableFuture<PeerAnswer.Hash> hash = new CompletableFuture<>();
    try {
      thread.execute(() -> complete(hash, revision));
    } catch (RejectedExecutionException e) {
      hash.completeExceptionally(e);
    }
    return hash;
  }

  /// Returns the cached compaction hashes, latest first. Each is taken at its compaction's
  /// revision.
  public List<HashResult> ofCompactions() {
    synchronized (lock) {
      return List.copyOf(ofCompactions);
    }
  }

  private Optional<HashResult> ofCompaction(long revision) {
    return ofCompactions().stream().filter(kept -> kept.revision() == revision).findFirst();
  }

  /// Schedules a hash if a compaction has happened since the last call. Called from a single
  /// thread, a few times per second.
  public void tick() {
    long compacted = store.compactedRevision();
    if (compactions == Compactions.IGNORED || compacted <= hashedCompaction) {
      return;
    }
    try {
      thread.execute(() -> remember(compacted));
      hashedCompaction = compacted;
    } catch (RejectedExecutionException e) {
      // The queue is full; retry on the next tick.
    }
  }

  private void remember(long compacted) {
    CompletableFuture<PeerAnswer.Hash> hash = new CompletableFuture<>();
    complete(hash, compacted);
    if (!hash.isCompletedExceptionally()
        && hash.join() instanceof PeerAnswer.Hashed(HashResult made, var head)
        && made.compactRevision() == compacted) {
      synchronized (lock) {
        ofCompactions.addFirst(made);
        if (ofCompactions.size() > KEPT_COMPACTIONS) {
          ofCompactions.removeLast();
        }
      }
    }
  }

  private void complete(CompletableFuture<PeerAnswer.Hash> hash, long revision) {
    try (ReadTxn pinned = store.read()) {
      hash.complete(answer(pinned, revision));
    } catch (CancellationException e) {
      hash.completeExceptionally(e);
    } catch (RuntimeException | Error e) {
      hash.completeExceptionally(e);
      failures.accept(e);
    }
  }

  private PeerAnswer.Hash answer(ReadTxn pinned, long revision) {
    try {
      HashResult result = pinned.hashWithEvents(revision);
      return new PeerAnswer.Hashed(result, store.head());
    } catch (RevisionRefused refused) {
      return switch (refused.kind()) {
        case FUTURE -> new PeerAnswer.FutureRevision(store.head());
        case COMPACTED -> new PeerAnswer.CompactedRevision(refused.compacted());
      };
    }
  }

  /// Interrupts any running scan. Must be called before the store is closed.
  @Override
  public void close() {
    thread.shutdownNow();
    try {
      if (!thread.awaitTermination(CLOSE_SECONDS, TimeUnit.SECONDS)) {
        throw new IllegalStateException("timed out waiting for the hash thread to stop");
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
