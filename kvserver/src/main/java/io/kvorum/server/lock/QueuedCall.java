package io.kvorum.server.lock;

import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.kvorum.client.Delete;
import io.kvorum.client.Guard;
import io.kvorum.client.KeyRange;
import io.kvorum.client.Put;
import io.kvorum.client.Txn;
import io.kvorum.client.coordination.LostException;
import io.kvorum.client.coordination.QueuedKey;
import io.kvorum.client.coordination.Steps;
import io.kvorum.proto.etcd.Compare.CompareResult;
import io.kvorum.proto.etcd.KVGrpc;
import io.kvorum.proto.etcd.ResponseHeader;
import io.kvorum.proto.etcd.TxnResponse;
import io.kvorum.server.lock.CallerStores.CallerStore;
import io.kvorum.server.rpc.Reply;
import java.util.Optional;

/// A `Lock` or `Campaign` call, which completes when its key becomes the oldest in the queue. If
/// the call closes first, it deletes its key.
///
/// Calls with the same lease share a key. A disconnected client retries on another member, often
/// long before the first member notices. The first member must not release the lock at that point,
/// as etcd does. Each call therefore writes the key when it joins the queue, and deletes it only if
/// no other call has written it since. A call that finds the lock already held by its client never
/// deletes the key.
///
/// Confined to the call's event loop.
final class QueuedCall<A> implements QueuedKey.Follower {
  /// Builds the response to a call.
  interface Answer<A> {
    /// Returns the response for a key that has reached the head of the queue.
    ///
    /// @param entered the response header of the request that enqueued the key
    /// @param won the header of the response that showed the key at the head of the queue
    A of(QueuedKey key, ResponseHeader entered, ResponseHeader won);
  }

  /// The call's key in the queue.
  ///
  /// @param answer the response to the request that enqueued it
  private record Entry(QueuedKey key, TxnResponse answer) {
    /// Returns a transaction that deletes the key, unless another call has written it since.
    Txn removal() {
      KeyRange own = KeyRange.key(key.key());
      long written = answer.getHeader().getRevision();
      return Txn.when(Guard.modRevision(own, CompareResult.EQUAL, written)).then(Delete.of(own));
    }
  }

  private final CallerStore store;
  private final Reply<A> reply;
  private final Status expired;
  private final Answer<A> answer;
  private final Steps steps;
  private Optional<Entry> entry = Optional.empty(); // cleared once the lock is acquired
  private boolean hasEntered;
  private boolean hasWaited;
  private boolean hasEnded;

  /// @param expired the status to return if the key is deleted before it reaches the head of the
  ///   queue
  QueuedCall(CallerStore store, Reply<A> reply, Status expired, Answer<A> answer) {
    this.store = store;
    this.reply = reply;
    this.expired = expired;
    this.answer = answer;
    this.steps = new Steps(store);
  }

  /// Enqueues the key for a lease.
  ///
  /// @param value the key's value; if empty, an existing key keeps its value
  void enter(ByteString name, long lease, Optional<ByteString> value) {
    ByteString key = QueuedKey.keyOf(name, lease);
    Put rewriting =
        value.map(own -> Put.of(key, own).lease(lease)).orElseGet(() -> Put.leaseOnly(key, lease));
    store.chargeWaiting(name);
    reply.whenEnded(this::ended);
    store.call(
        KVGrpc.getTxnMethod(),
        QueuedKey.entry(key, value.orElse(ByteString.EMPTY), lease, rewriting).request(),
        reply,
        entered -> {
          QueuedKey own = QueuedKey.entered(name, entered);
          entry = Optional.of(new Entry(own, entered));
          hasEntered = true;
          if (hasEnded) {
            leave();
          } else {
            own.follow(steps, this);
          }
        });
  }

  @Override
  public void waits() {
    hasWaited = true;
  }

  @Override
  public void isFirst(ResponseHeader header) {
    if (!reply.isCancelled()) { // otherwise, [#ended] deletes the key
      Entry own = entry.orElseThrow();
      entry = Optional.empty();
      ResponseHeader entered = own.answer().getHeader();
      reply.send(answer.of(own.key(), entered, hasWaited ? header : entered));
    }
  }

  @Override
  public void isLost(Throwable reason) {
    reply.fail(reason instanceof LostException ? expired : CallerStores.statusOfAccepted(reason));
  }

  /// If the key is still being written, cleanup is deferred until the write completes.
  private void ended() {
    hasEnded = true;
    if (hasEntered) {
      leave();
    }
  }

  private void leave() {
    Optional<Entry> own = entry.filter(found -> found.answer().getSucceeded() || hasWaited);
    if (own.isPresent()) {
      // The caller may have lost permission to delete the key, but others are waiting on it.
      Txn removal = own.get().removal();
      steps.next(ignored -> store.txnOfMember(removal), response -> {}, failure -> {});
    } else {
      steps.end();
    }
  }
}
