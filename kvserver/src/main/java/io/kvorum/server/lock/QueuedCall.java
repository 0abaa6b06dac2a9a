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

/// A call that is answered when its key is the oldest of a queue. If it ends before that, it
/// deletes its key.
///
/// Calls with the same lease share a key. A client that has lost its connection calls again at
/// another member, and the first member notices that much later. It must not take the lock away
/// from the client then, as happens in etcd. Therefore each call writes the key when it enters, and
/// may delete it only if no other call has written it since. A call that finds that the client has
/// the lock already never deletes the key.
///
/// Owned by the event loop of the call.
final class QueuedCall<A> implements QueuedKey.Follower {
  /// Makes the answer to a call.
  interface Answer<A> {
    /// Returns the answer for a key that is the oldest.
    ///
    /// @param entered the header of the answer to the request that put the key into the queue
    /// @param won the header of the answer that showed that it is the oldest key
    A of(QueuedKey key, ResponseHeader entered, ResponseHeader won);
  }

  /// The key of the call in the queue.
  ///
  /// @param answer to the request that put it there
  private record Entry(QueuedKey key, TxnResponse answer) {
    /// Deletes the key, unless another call has written it since.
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
  private Optional<Entry> entry = Optional.empty(); // until the client has the lock
  private boolean hasEntered;
  private boolean hasWaited;
  private boolean hasEnded;

  /// @param expired the error if the key is deleted before it is the oldest
  QueuedCall(CallerStore store, Reply<A> reply, Status expired, Answer<A> answer) {
    this.store = store;
    this.reply = reply;
    this.expired = expired;
    this.answer = answer;
    this.steps = new Steps(store);
  }

  /// Puts the key of a lease into a queue.
  ///
  /// @param value the value of the key; if empty, a key that is there already keeps its own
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

  /// If the key is still being written, the call leaves once that is done.
  private void ended() {
    hasEnded = true;
    if (hasEntered) {
      leave();
    }
  }

  private void leave() {
    Optional<Entry> own = entry.filter(found -> found.answer().getSucceeded() || hasWaited);
    if (own.isPresent()) {
      // The caller may have lost the right to do this, but others wait for the key.
      Txn removal = own.get().removal();
      steps.next(ignored -> store.txnOfMember(removal), response -> {}, failure -> {});
    } else {
      steps.end();
    }
  }
}
