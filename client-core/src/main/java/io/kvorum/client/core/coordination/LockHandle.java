package io.kvorum.client.core.coordination;

import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.kvorum.client.core.Delete;
import io.kvorum.client.core.Get;
import io.kvorum.client.core.Guard;
import io.kvorum.client.core.RequestRange;
import io.kvorum.client.core.RpcException;
import io.kvorum.client.core.RpcException.Outcome;
import io.kvorum.client.core.Txn;
import io.kvorum.client.core.WatchSpec;
import io.kvorum.proto.etcd.Compare.CompareResult;
import io.kvorum.proto.etcd.ResponseHeader;
import io.kvorum.proto.etcd.TxnResponse;
import io.kvorum.proto.mvcc.KeyValue;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// A [Session]'s position in a queue, which becomes a lock, leadership, or semaphore permit once it
/// is [acquired][#acquired()]. Its key is deleted when it is closed or the session terminates.
///
/// State is confined to the session's serial executor.
public final class LockHandle implements PermitHandle, AutoCloseable {
  /// The most predecessors that one transaction checks. Servers allow 128 guards by default.
  private static final int MAX_GUARDED_PREDECESSORS = 100;

  private final Session session;
  private final Contender contender;
  private final ByteString key;
  private final RequestSequencer sequencer;
  private final CompletableFuture<Void> enqueued = new CompletableFuture<>();
  private final CompletableFuture<LockHandle> acquired = new CompletableFuture<>();
  private final CompletableFuture<LockLostException> lost = new CompletableFuture<>();
  private final CompletableFuture<Void> dequeued = new CompletableFuture<>();
  private volatile @Nullable QueuedKey currentKey; // null until the key is enqueued
  private volatile boolean released;

  /// Whether an attempt to enqueue had an unknown outcome, so that it might create the key at any
  /// time while the session lasts.
  private volatile boolean mayHavePendingEnqueue;

  private List<KeyValue> predecessors = List.of(); // empty unless the key is waiting
  private boolean stopsWaiting;

  /// @param key a key that no other handle uses
  LockHandle(Session session, Contender contender, ByteString key) {
    this.session = session;
    this.contender = contender;
    this.key = key;
    this.sequencer = new RequestSequencer(session.store());
    var unused =
        acquired.whenComplete((handle, failure) -> {
          enqueued.complete(null);
          if (handle != this && !released) {
            close();
          }
        });
  }

  /// Completes when the key is known to be waiting behind others, or [#acquired()] is done.
  public CompletableFuture<Void> enqueued() {
    return enqueued.copy();
  }

  /// Completes when the key reaches the front of the queue. Canceling or completing this future
  /// closes the handle. It fails with [LockLostException] if the key or the session is lost, and
  /// with [IllegalArgumentException] if a semaphore's users disagree about its size.
  public CompletableFuture<LockHandle> acquired() {
    return acquired;
  }

  /// The fencing token, which is greater than that of every previous holder.
  public long fencingToken() {
    return queuedKey().createRevision();
  }

  /// The key that exists while the lock is held.
  public ByteString key() {
    return key;
  }

  /// Returns a guard for transactions that must take effect only while the lock is held.
  public Guard guard() {
    return queuedKey().guard();
  }

  @Override
  public QueuedKey queuedKey() {
    return Objects.requireNonNull(currentKey, "lock has not been acquired yet");
  }

  @Override
  public OptionalLong lease() {
    return OptionalLong.of(session.lease());
  }

  /// Whether the lock is currently guaranteed to be held.
  @Override
  public boolean isHeld() {
    return !released && session.isAlive();
  }

  /// Completes with the reason if the lock is lost because the session terminated or the key was
  /// deleted. Never completes if this handle is closed first.
  @Override
  public CompletableFuture<LockLostException> lost() {
    return lost.copy();
  }

  /// Updates the value that observers see ([LeaderObserver]). Fails with [LockLostException] if the
  /// lock or leadership has been lost.
  public CompletableFuture<Void> proclaim(ByteString value) {
    return session
        .store()
        .txn(queuedKey().updateTxn(value, session.lease()))
        .thenAccept(response -> {
          if (!response.getSucceeded()) {
            throw LockLostException.keyDeleted();
          }
        });
  }

  /// Releases the lock or leaves the queue. If the cluster is unreachable, the request is retried
  /// for as long as the session is alive.
  @Override
  public void close() {
    released = true;
    acquired.cancel(false);
    session.store().serialExecutor().execute(this::dequeue);
  }

  @Override
  public CompletableFuture<Void> release() {
    close();
    return dequeued.copy();
  }

  /// Leaves the queue, unless the key has reached the front. The cluster decides that atomically.
  /// If waiters left regardless, callers with short waits could keep turning each other away from a
  /// lock that none of them gets.
  ///
  /// @return completes with true if the handle is acquired, and with false if it is out of the
  ///   queue
  public CompletableFuture<Boolean> stopWaiting() {
    session
        .store()
        .serialExecutor()
        .execute(() -> {
          stopsWaiting = true;
          leaveIfStillWaiting();
        });
    return acquired
        .thenApply(handle -> true)
        .exceptionallyCompose(failure -> dequeued.thenApply(ignored -> false));
  }

  // The remaining methods run on the session's serial executor.

  /// A request that arrives late has no effect once the key has reached the front, because one of
  /// its predecessors is then gone.
  private void leaveIfStillWaiting() {
    // A restore can put released keys back ahead of a holder.
    if (released || acquired.isDone() || predecessors.isEmpty()) {
      return;
    }
    if (predecessors.size() > MAX_GUARDED_PREDECESSORS) {
      close();
      return;
    }
    Guard[] unchanged =
        Stream.concat(
                Stream.of(queuedKey()),
                predecessors.stream().map(kv -> QueuedKey.of(contender.name(), kv)))
            .map(QueuedKey::guard)
            .toArray(Guard[]::new);
    predecessors = List.of();
    sequencer.submit(
        store -> store.txn(Txn.when(unchanged).then(Delete.of(RequestRange.key(key)))),
        response -> {
          if (response.getSucceeded()) {
            released = true;
            session.dispatch(() -> acquired.cancel(false));
            onKeyDeleted(response.getHeader());
          } else {
            queuedKey().track(contender, sequencer, new QueueListener());
          }
        },
        this::onFailure);
  }

  void enqueue() {
    sequencer.submit(this::attemptEnqueue, this::onEnqueued, this::onFailure);
  }

  private CompletableFuture<TxnResponse> attemptEnqueue(CoordinationStore store) {
    if (released) {
      return CompletableFuture.failedFuture(new CancellationException());
    }
    CompletableFuture<TxnResponse> attempt = new CompletableFuture<>();
    var unused =
        store
            .txn(contender.enqueueTxn(key, session.lease()))
            .whenComplete((response, failure) -> {
              if (failure == null) {
                attempt.complete(response);
                return;
              }
              if (!(failure instanceof RpcException e && e.outcome() == Outcome.NOT_APPLIED)) {
                mayHavePendingEnqueue = true;
              }
              attempt.completeExceptionally(failure);
            });
    return attempt;
  }

  private void onEnqueued(TxnResponse response) {
    if (QueuedKey.lastRange(response).getKvsCount() == 0) {
      onFailure(
          new IllegalArgumentException(
              "semaphore %s is in use with a number of permits other than %d, or has data under its name"
                  .formatted(contender.name().toStringUtf8(), contender.maxHolders())));
      return;
    }
    QueuedKey queuedKey = QueuedKey.fromEnqueueResponse(contender.name(), response);
    currentKey = queuedKey;
    if (released) {
      dequeue();
    } else {
      queuedKey.trackCounted(response, contender, sequencer, new QueueListener());
    }
  }

  private final class QueueListener implements QueuedKey.Listener {
    @Override
    public void onWaiting(List<KeyValue> keys) {
      predecessors = keys;
      if (stopsWaiting) {
        // Later, so that it replaces the watch that the caller is about to start.
        session.store().serialExecutor().execute(LockHandle.this::leaveIfStillWaiting);
      }
      session.dispatch(() -> enqueued.complete(null));
    }

    @Override
    public void onAcquired(ResponseHeader header) {
      predecessors = List.of();
      session.dispatch(() -> acquired.complete(LockHandle.this));
    }

    @Override
    public void onLost(Throwable reason) {
      onFailure(reason);
    }
  }

  private void dequeue() {
    if (currentKey != null) { // otherwise [#onEnqueued] or [#onFailure] deletes the key
      deleteKey();
    }
  }

  /// Deletes a key that the session has no other handle for.
  void deleteStrayKey() {
    released = true;
    deleteKeyIf(
        Guard.createRevision(RequestRange.key(key), CompareResult.EQUAL, 0)); // reads it first
  }

  private void deleteKey() {
    QueuedKey queuedKey = currentKey;
    if (queuedKey == null || mayHavePendingEnqueue) {
      deleteKeyIf();
    } else {
      deleteKeyIf(queuedKey.guard());
    }
  }

  /// Spares a key that has become a [DurablePermit].
  private void deleteKeyIf(Guard... incarnation) {
    RequestRange range = RequestRange.key(key);
    Guard isAttached = Guard.lease(range, CompareResult.EQUAL, session.lease());
    Guard[] guards =
        Stream.concat(Stream.of(isAttached), Stream.of(incarnation)).toArray(Guard[]::new);
    Txn txn = Txn.when(guards).then(Delete.of(range)).otherwise(Get.of(range));
    sequencer.submit(
        coordinationStore -> coordinationStore.txn(txn),
        response ->
            restoredKey(response)
                .ifPresentOrElse(
                    restored -> deleteKeyIf(restored.guard()),
                    () -> onKeyDeleted(response.getHeader())),
        error -> {
          var unused = sequencer.retryIfDenied(error, () -> deleteKeyIf(incarnation));
          notifyDequeued(); // the key might still exist, so it must not be reused
        });
  }

  /// Returns an earlier incarnation of the key that a restore has brought back. Once this handle is
  /// unregistered, another incarnation belongs to another handle.
  private Optional<QueuedKey> restoredKey(TxnResponse deletion) {
    return deletion.getSucceeded() || !session.isRegistered(this)
        ? Optional.empty()
        : QueuedKey.lastRange(deletion).getKvsList().stream()
            .filter(stored -> stored.getLease() == session.lease())
            .findFirst()
            .map(stored -> QueuedKey.of(contender.name(), stored));
  }

  private void onKeyDeleted(ResponseHeader header) {
    if (mayHavePendingEnqueue) {
      WatchSpec request =
          WatchSpec.of(RequestRange.key(key)).withoutDeletes().from(header.getRevision() + 1);
      sequencer.submit(
          coordinationStore -> coordinationStore.awaitChange(List.of(request)),
          revision -> deleteKey(),
          error -> {});
    } else {
      session.unregister(this);
    }
    notifyDequeued();
  }

  private void onFailure(Throwable reason) {
    if (reason instanceof RpcException e && e.code() == Status.Code.NOT_FOUND) {
      session.onLeaseLost(reason); // sooner than the next keep-alive would find out
      return;
    }
    if (currentKey == null && !mayHavePendingEnqueue) {
      session.unregister(this);
      notifyDequeued();
    } else {
      deleteKey();
    }
    notifyLost(reason);
  }

  /// Called when the session terminates. The cluster deletes its keys.
  void onSessionTerminated(LockLostException reason) {
    sequencer.stop();
    notifyLost(reason);
    notifyDequeued();
  }

  private void notifyDequeued() {
    session.dispatch(() -> dequeued.complete(null));
  }

  private void notifyLost(Throwable reason) {
    if (released) {
      return;
    }
    released = true;
    session.dispatch(() -> {
      if (!acquired.completeExceptionally(reason)) {
        lost.complete(
            reason instanceof LockLostException lockLost
                ? lockLost
                : new LockLostException("lock ownership is unknown", reason));
      }
    });
  }
}
