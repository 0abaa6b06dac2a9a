package io.kvorum.client.coordination;

import com.google.protobuf.ByteString;
import io.kvorum.client.Delete;
import io.kvorum.client.Guard;
import io.kvorum.client.KeyRange;
import io.kvorum.client.Txn;
import io.kvorum.client.WatchSpec;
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
public final class Hold implements AutoCloseable {
  private final Session session;
  private final ByteString name;
  private final ByteString key;
  private final CompletableFuture<Hold> turn;
  private final CompletableFuture<LostException> lost = new CompletableFuture<>();
  private final Steps steps;
  private volatile @Nullable QueuedKey queued; // null until the key is enqueued
  private volatile boolean isOver;
  private int attemptsToEnter;

  /// @param key a key that no other handle uses
  /// @param turn completes when the lock is acquired. Canceling or completing it externally removes
  ///   the key from the queue
  Hold(Session session, ByteString name, ByteString key, CompletableFuture<Hold> turn) {
    this.session = session;
    this.name = name;
    this.key = key;
    this.turn = turn;
    this.steps = new Steps(session.store());
    var unused =
        turn.whenComplete(
            (hold, failure) -> {
              if (hold != this && !isOver) {
                close();
              }
            });
  }

  /// The fencing token, which is greater than that of every previous holder.
  public long token() {
    return held().createRevision();
  }

  /// The key that exists while the lock is held.
  public ByteString key() {
    return key;
  }

  /// Returns a guard for transactions that must take effect only while the lock is held.
  public Guard guard() {
    return held().guard();
  }

  private QueuedKey held() {
    return Objects.requireNonNull(queued, "not held yet");
  }

  /// Whether the lock is currently guaranteed to be held.
  public boolean isHeld() {
    return !isOver && session.isAlive();
  }

  /// Completes with the reason if the lock is lost because the session terminated or the key was
  /// deleted. Never completes if this handle is closed first.
  public CompletableFuture<LostException> lost() {
    return lost.copy();
  }

  /// Updates the value that observers see ([Observation]). Fails with [LostException] if the lock
  /// or leadership has been lost.
  public CompletableFuture<Void> proclaim(ByteString value) {
    return session
        .store()
        .txn(held().update(value, session.lease()))
        .thenAccept(
            answer -> {
              if (!answer.getSucceeded()) {
                throw LostException.ofDeletedKey();
              }
            });
  }

  /// Releases the lock. If the cluster is unreachable, the request is retried for as long as the
  /// session is alive.
  @Override
  public void close() {
    isOver = true;
    session.store().turns().execute(this::leave);
  }

  // The remaining methods run on the session's serial executor.

  void enter(ByteString value) {
    Txn entry = QueuedKey.entry(key, value, session.lease());
    steps.next(
        store -> {
          attemptsToEnter++;
          return store.txn(entry);
        },
        this::entered,
        this::failed);
  }

  private void entered(TxnResponse answer) {
    QueuedKey own = QueuedKey.entered(name, answer);
    queued = own;
    if (isOver) {
      leave();
    } else {
      own.follow(steps, new Follower());
    }
  }

  private final class Follower implements QueuedKey.Follower {
    @Override
    public void isFirst(ResponseHeader header) {
      session.tell(() -> turn.complete(Hold.this));
    }

    @Override
    public void isLost(Throwable reason) {
      failed(reason);
    }
  }

  private void leave() {
    if (queued != null) { // otherwise [#entered] calls this again
      remove();
    }
  }

  private void remove() {
    QueuedKey own = queued;
    Txn removal =
        own == null || mayEnterLate()
            ? Txn.when().then(Delete.of(KeyRange.key(key)))
            : own.removal();
    steps.next(
        store -> store.txn(removal),
        answer -> removed(answer.getHeader()),
        why -> {}); // the key might still exist, so it must not be reused
  }

  /// Whether an earlier attempt might still be in flight and recreate the key.
  private boolean mayEnterLate() {
    return attemptsToEnter > 1;
  }

  private void removed(ResponseHeader header) {
    if (mayEnterLate()) {
      WatchSpec entry =
          WatchSpec.of(KeyRange.key(key)).withoutDeletes().from(header.getRevision() + 1);
      steps.next(store -> store.change(List.of(entry)), revision -> remove(), why -> {});
    } else {
      session.forget(this);
    }
  }

  private void failed(Throwable reason) {
    if (queued == null && !mayEnterLate()) {
      session.forget(this);
    } else {
      remove();
    }
    tell(reason);
  }

  /// Called when the session terminates. The cluster deletes its keys.
  void sessionEnded(LostException reason) {
    steps.end();
    tell(reason);
  }

  private void tell(Throwable reason) {
    if (isOver) {
      return;
    }
    isOver = true;
    session.tell(
        () -> {
          if (!turn.completeExceptionally(reason)) {
            lost.complete(
                reason instanceof LostException known
                    ? known
                    : new LostException("lock ownership is unknown", reason));
          }
        });
  }
}
