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

/// Computes hashes of this member's keys, one after the other on the thread `hash`. Each one reads
/// the whole store, so several at once would slow down the requests of clients.
///
/// With [Compactions#REMEMBERED], it also computes the hash at the revision of each compaction, and
/// keeps the newest ten. Members can still compare these after they have compacted further. Such a
/// hash does not depend on the data that its compaction deletes, so it is computed afterwards, in
/// the background. If the next compaction comes before that, the hash is left out.
///
/// Safe for any thread.
public final class KeyHashes implements Executor, AutoCloseable {
  /// Enough for a question from each member of a large cluster, and for this member itself.
  private static final int MAX_WAITING = 16;

  /// The same number as in etcd.
  private static final int KEPT_COMPACTIONS = 10;

  private static final int CLOSE_SECONDS = 5;

  private final MvccStore store;
  private final Compactions compactions;
  private final Consumer<Throwable> failures;
  private final ThreadPoolExecutor thread;
  private final Object lock = new Object();

  @GuardedBy("lock")
  private final Deque<HashResult> ofCompactions = new ArrayDeque<>(); // newest first

  private long hashedCompaction; // used by the thread that calls tick() only

  /// Whether the hashes at compactions are computed and kept.
  public enum Compactions {
    REMEMBERED,
    IGNORED
  }

  /// Starts the thread `hash`.
  ///
  /// @param failures is told if the store cannot be read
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

  /// Runs another kind of scan of the whole store, which a client has asked for, on the thread
  /// `hash`.
  ///
  /// @throws RejectedExecutionException if too many scans are waiting
  @Override
  public void execute(Runnable scan) {
    thread.execute(scan);
  }

  /// Returns the hash at this revision; 0 means the newest one. The future fails with
  /// [RejectedExecutionException] if too many scans are waiting, and with [CancellationException]
  /// if the member stops.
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

  /// The hashes at the newest compactions, newest first. Each one is for the revision up to which
  /// its compaction went.
  public List<HashResult> ofCompactions() {
    synchronized (lock) {
      return List.copyOf(ofCompactions);
    }
  }

  private Optional<HashResult> ofCompaction(long revision) {
    return ofCompactions().stream().filter(kept -> kept.revision() == revision).findFirst();
  }

  /// Requests the hash of a compaction that is new since the last call. One thread calls this a few
  /// times per second.
  public void tick() {
    long compacted = store.compactedRevision();
    if (compactions == Compactions.IGNORED || compacted <= hashedCompaction) {
      return;
    }
    try {
      thread.execute(() -> remember(compacted));
      hashedCompaction = compacted;
    } catch (RejectedExecutionException e) {
      // Too many scans are waiting. The next tick tries again.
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

  /// Interrupts the scan that is running. Must be called before the store is closed.
  @Override
  public void close() {
    thread.shutdownNow();
    try {
      if (!thread.awaitTermination(CLOSE_SECONDS, TimeUnit.SECONDS)) {
        throw new IllegalStateException("a hash is still being computed");
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
