package io.kvorum.server.lock;

import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.kvorum.client.Delete;
import io.kvorum.client.Guard;
import io.kvorum.client.KeyRange;
import io.kvorum.client.Put;
import io.kvorum.client.Txn;
import io.kvorum.client.coordination.LockLostException;
import io.kvorum.client.coordination.QueuedKey;
import io.kvorum.client.coordination.RequestSequencer;
import io.kvorum.proto.etcd.Compare.CompareResult;
import io.kvorum.proto.etcd.KVGrpc;
import io.kvorum.proto.etcd.ResponseHeader;
import io.kvorum.proto.etcd.TxnResponse;
import io.kvorum.server.lock.CallerStoreFactory.CallerStore;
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
final class QueuedCall<A> implements QueuedKey.Listener {
  /// Builds the response to a call.
  interface ResponseFactory<A> {
    /// Returns the response for a key that has reached the head of the queue.
    ///
    /// @param enqueued the response header of the request that enqueued the key
    /// @param acquired the header of the response that showed the key at the head of the queue
    A of(QueuedKey key, ResponseHeader enqueued, ResponseHeader acquired);
  }

  /// The call's key in the queue.
  ///
  /// @param response the response to the request that enqueued it
  private record Entry(QueuedKey key, TxnResponse response) {
    /// Returns a transaction that deletes the key, unless another call has written it since.
    Txn deleteTxn() {
      KeyRange own = KeyRange.key(key.key());
      long written = response.getHeader().getRevision();
      return Txn.when(Guard.modRevision(own, CompareResult.EQUAL, written)).then(Delete.of(own));
    }
  }

  private final CallerStore store;
  private final Reply<A> reply;
  private final Status expired;
  private final ResponseFactory<A> responseFactory;
  private final RequestSequencer requestSequencer;
  private Optional<Entry> entry = Optional.empty(); // cleared once the lock is acquired
  private boolean isEnqueued;
  private boolean hasWaited;
  private boolean isClosed;

  /// @param expired the status to return if the key is deleted before it reaches the head of the
  ///   queue
  QueuedCall(
      CallerStore store, Reply<A> reply, Status expired, ResponseFactory<A> responseFactory) {
    this.store = store;
    this.reply = reply;
    this.expired = expired;
    this.responseFactory = responseFactory;
    this.requestSequencer = new RequestSequencer(store);
  }

  /// Enqueues the key for a lease.
  ///
  /// @param value the key's value; if empty, an existing key keeps its value
  void enqueue(ByteString name, long lease, Optional<ByteString> value) {
    ByteString key = QueuedKey.keyOf(name, lease);
    Put overwrite =
        value.map(own -> Put.of(key, own).lease(lease)).orElseGet(() -> Put.leaseOnly(key, lease));
    store.chargeWaiter(name);
    reply.onClose(this::onClose);
    store.call(
        KVGrpc.getTxnMethod(),
        QueuedKey.enqueueTxn(key, value.orElse(ByteString.EMPTY), lease, overwrite).request(),
        reply,
        enqueued -> {
          QueuedKey own = QueuedKey.fromEnqueueResponse(name, enqueued);
          entry = Optional.of(new Entry(own, enqueued));
          isEnqueued = true;
          if (isClosed) {
            dequeue();
          } else {
            own.track(requestSequencer, this);
          }
        });
  }

  @Override
  public void onWaiting() {
    hasWaited = true;
  }

  @Override
  public void onAcquired(ResponseHeader header) {
    if (!reply.isCancelled()) { // otherwise, [#onClose] deletes the key
      Entry own = entry.orElseThrow();
      entry = Optional.empty();
      ResponseHeader enqueued = own.response().getHeader();
      reply.send(responseFactory.of(own.key(), enqueued, hasWaited ? header : enqueued));
    }
  }

  @Override
  public void onLost(Throwable reason) {
    reply.fail(
        reason instanceof LockLostException
            ? expired
            : CallerStoreFactory.statusAfterAuthentication(reason));
  }

  /// If the key is still being written, cleanup is deferred until the write completes.
  private void onClose() {
    isClosed = true;
    if (isEnqueued) {
      dequeue();
    }
  }

  private void dequeue() {
    Optional<Entry> own = entry.filter(found -> found.response().getSucceeded() || hasWaited);
    if (own.isPresent()) {
      // The caller may have lost permission to delete the key, but others are waiting on it.
      Txn removal = own.get().deleteTxn();
      requestSequencer.submit(ignored -> store.internalTxn(removal), response -> {}, failure -> {});
    } else {
      requestSequencer.stop();
    }
  }
}
