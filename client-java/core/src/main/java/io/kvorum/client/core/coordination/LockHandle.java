package io.kvorum.client.core.coordination;

import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.kvorum.client.core.Delete;
import io.kvorum.client.core.Guard;
import io.kvorum.client.core.KeyRange;
import io.kvorum.client.core.RpcException;
import io.kvorum.client.core.RpcException.Outcome;
import io.kvorum.client.core.Txn;
import io.kvorum.client.core.WatchSpec;
import io.kvorum.proto.etcd.Compare.CompareResult;
import io.kvorum.proto.etcd.ResponseHeader;
import io.kvorum.proto.etcd.TxnResponse;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/// A [Session]'s position in a queue, which becomes a lock, leadership, or semaphore permit once it
/// is [acquired][#acquired()]. Its key is deleted when it is closed or the session terminates.
///
/// State is confined to the session's serial executor.
public final class LockHandle implements PermitHandle, AutoCloseable {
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

  /// @param key a key that no other handle uses
  LockHandle(Session session, Contender contender, ByteString key) {
    this.session = session;
    this.contender = contender;
    this.key = key;
    this.sequencer = new RequestSequencer(session.store());
    var unused =
        acquired.whenComplete(
            (handle, failure) -> {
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
        .thenAccept(
            response -> {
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

  // The remaining methods run on the session's serial executor.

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
            .whenComplete(
                (response, failure) -> {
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
              "semaphore %s is in use with a number of permits other than %d"
                  .formatted(contender.name().toStringUtf8(), contender.maxHolders())));
      return;
    }
    QueuedKey queuedKey = QueuedKey.fromEnqueueResponse(contender.name(), response);
    currentKey = queuedKey;
    if (released) {
      dequeue();
    } else {
      queuedKey.track(contender.maxHolders(), sequencer, new QueueListener());
    }
  }

  private final class QueueListener implements QueuedKey.Listener {
    @Override
    public void onWaiting() {
      session.dispatch(() -> enqueued.complete(null));
    }

    @Override
    public void onAcquired(ResponseHeader header) {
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

  /// Spares a key that has become a [DurablePermit].
  private void deleteKey() {
    KeyRange range = KeyRange.key(key);
    Guard isAttached = Guard.lease(range, CompareResult.EQUAL, session.lease());
    QueuedKey queuedKey = currentKey;
    Txn condition =
        queuedKey == null || mayHavePendingEnqueue
            ? Txn.when(isAttached)
            : Txn.when(isAttached, queuedKey.guard());
    sequencer.submit(
        coordinationStore -> coordinationStore.txn(condition.then(Delete.of(range))),
        response -> onKeyDeleted(response.getHeader()),
        error -> notifyDequeued()); // the key might still exist, so it must not be reused
  }

  private void onKeyDeleted(ResponseHeader header) {
    if (mayHavePendingEnqueue) {
      WatchSpec request =
          WatchSpec.of(KeyRange.key(key)).withoutDeletes().from(header.getRevision() + 1);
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
    session.dispatch(
        () -> {
          if (!acquired.completeExceptionally(reason)) {
            lost.complete(
                reason instanceof LockLostException lockLost
                    ? lockLost
                    : new LockLostException("lock ownership is unknown", reason));
          }
        });
  }
}
