package io.kvorum.client.core.coordination;

import com.google.protobuf.ByteString;
import io.kvorum.client.core.Delete;
import io.kvorum.client.core.Guard;
import io.kvorum.client.core.KeyRange;
import io.kvorum.client.core.Txn;
import io.kvorum.client.core.WatchSpec;
import io.kvorum.proto.etcd.ResponseHeader;
import io.kvorum.proto.etcd.TxnResponse;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/// A lock or leadership held by a [Session]. Released when it is closed or the session terminates.
///
/// The application receives this handle once the lock is acquired. Until then, it represents the
/// session's position in the queue. State is confined to the session's serial executor.
public final class LockHandle implements AutoCloseable {
  private final Session session;
  private final ByteString name;
  private final ByteString key;
  private final CompletableFuture<LockHandle> acquired;
  private final CompletableFuture<LockLostException> lost = new CompletableFuture<>();
  private final RequestSequencer sequencer;
  private volatile @Nullable QueuedKey currentKey; // null until the key is enqueued
  private volatile boolean released;
  private int enqueueAttempts;

  /// @param key a key that no other handle uses
  /// @param acquired completes when the lock is acquired. Canceling or completing it externally
  ///   removes the key from the queue
  LockHandle(
      Session session, ByteString name, ByteString key, CompletableFuture<LockHandle> acquired) {
    this.session = session;
    this.name = name;
    this.key = key;
    this.acquired = acquired;
    this.sequencer = new RequestSequencer(session.store());
    var unused =
        acquired.whenComplete(
            (handle, failure) -> {
              if (handle != this && !released) {
                close();
              }
            });
  }

  /// The fencing token, which is greater than that of every previous holder.
  public long fencingToken() {
    return requireQueuedKey().createRevision();
  }

  /// The key that exists while the lock is held.
  public ByteString key() {
    return key;
  }

  /// Returns a guard for transactions that must take effect only while the lock is held.
  public Guard guard() {
    return requireQueuedKey().guard();
  }

  private QueuedKey requireQueuedKey() {
    return Objects.requireNonNull(currentKey, "lock has not been acquired yet");
  }

  /// Whether the lock is currently guaranteed to be held.
  public boolean isHeld() {
    return !released && session.isAlive();
  }

  /// Completes with the reason if the lock is lost because the session terminated or the key was
  /// deleted. Never completes if this handle is closed first.
  public CompletableFuture<LockLostException> lost() {
    return lost.copy();
  }

  /// Updates the value that observers see ([LeaderObserver]). Fails with [LockLostException] if the
  /// lock or leadership has been lost.
  public CompletableFuture<Void> proclaim(ByteString value) {
    return session
        .store()
        .txn(requireQueuedKey().updateTxn(value, session.lease()))
        .thenAccept(
            response -> {
              if (!response.getSucceeded()) {
                throw LockLostException.keyDeleted();
              }
            });
  }

  /// Releases the lock. If the cluster is unreachable, the request is retried for as long as the
  /// session is alive.
  @Override
  public void close() {
    released = true;
    session.store().serialExecutor().execute(this::dequeue);
  }

  // The remaining methods run on the session's serial executor.

  void enqueue(ByteString value) {
    Txn request = QueuedKey.enqueueTxn(key, value, session.lease());
    sequencer.submit(
        coordinationStore -> {
          enqueueAttempts++;
          return coordinationStore.txn(request);
        },
        this::onEnqueued,
        this::onFailure);
  }

  private void onEnqueued(TxnResponse response) {
    QueuedKey queuedKey = QueuedKey.fromEnqueueResponse(name, response);
    currentKey = queuedKey;
    if (released) {
      dequeue();
    } else {
      queuedKey.track(sequencer, new QueueListener());
    }
  }

  private final class QueueListener implements QueuedKey.Listener {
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
    if (currentKey != null) { // otherwise [#onEnqueued] calls this again
      deleteKey();
    }
  }

  private void deleteKey() {
    QueuedKey queuedKey = currentKey;
    Txn deleteTxn =
        queuedKey == null || mayHavePendingEnqueue()
            ? Txn.when().then(Delete.of(KeyRange.key(key)))
            : queuedKey.deleteTxn();
    sequencer.submit(
        coordinationStore -> coordinationStore.txn(deleteTxn),
        response -> onKeyDeleted(response.getHeader()),
        error -> {}); // the key might still exist, so it must not be reused
  }

  /// Whether an earlier attempt might still be in flight and recreate the key.
  private boolean mayHavePendingEnqueue() {
    return enqueueAttempts > 1;
  }

  private void onKeyDeleted(ResponseHeader header) {
    if (mayHavePendingEnqueue()) {
      WatchSpec request =
          WatchSpec.of(KeyRange.key(key)).withoutDeletes().from(header.getRevision() + 1);
      sequencer.submit(
          coordinationStore -> coordinationStore.awaitChange(List.of(request)),
          revision -> deleteKey(),
          error -> {});
    } else {
      session.unregister(this);
    }
  }

  private void onFailure(Throwable reason) {
    if (currentKey == null && !mayHavePendingEnqueue()) {
      session.unregister(this);
    } else {
      deleteKey();
    }
    notifyLost(reason);
  }

  /// Called when the session terminates. The cluster deletes its keys.
  void onSessionTerminated(LockLostException reason) {
    sequencer.stop();
    notifyLost(reason);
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
