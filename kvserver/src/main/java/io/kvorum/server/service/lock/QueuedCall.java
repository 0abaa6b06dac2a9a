package io.kvorum.server.service.lock;

import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.kvorum.client.core.Delete;
import io.kvorum.client.core.Guard;
import io.kvorum.client.core.Op;
import io.kvorum.client.core.Put;
import io.kvorum.client.core.RequestRange;
import io.kvorum.client.core.Txn;
import io.kvorum.client.core.coordination.LockLostException;
import io.kvorum.client.core.coordination.QueuedKey;
import io.kvorum.client.core.coordination.RequestSequencer;
import io.kvorum.proto.etcd.Compare.CompareResult;
import io.kvorum.proto.etcd.KVGrpc;
import io.kvorum.proto.etcd.ResponseHeader;
import io.kvorum.proto.etcd.TxnResponse;
import io.kvorum.proto.mvcc.KeyValue;
import io.kvorum.replica.command.ApplyResult;
import io.kvorum.server.pipeline.Reply;
import io.kvorum.server.service.lock.CallScopedStoreFactory.CallScopedStore;
import java.util.Optional;
import java.util.function.Consumer;

/// A `Lock` or `Campaign` call, which completes when its key becomes the oldest in the queue. If
/// the call closes first, it deletes its key.
///
/// Calls with the same lease share a key. A disconnected client retries on another member, often
/// long before the first member notices the disconnect. etcd releases the lock at that point, which
/// is unsafe. Instead, each call writes the key when it joins the queue, and deletes it only if no
/// other call has written it since. If the key existed before, an earlier call may be about to
/// acquire the lock with it, so it is deleted only while an older key is ahead of it.
///
/// If the write times out, the call fails, but the write can still be applied once a quorum has
/// returned. The key is then deleted if that write has created it, and no other call has written
/// it.
///
/// Confined to the call's event loop.
final class QueuedCall<RespT> implements QueuedKey.Listener {
  /// Builds the response to a call.
  interface ResponseFactory<RespT> {
    /// Returns the response for a key that has reached the head of the queue.
    ///
    /// @param enqueueResult the response header of the request that enqueued the key
    /// @param acquireHeader the header of the response that showed the key at the head of the queue
    RespT create(QueuedKey key, ResponseHeader enqueueResult, ResponseHeader acquireHeader);
  }

  /// The call's key in the queue.
  ///
  /// @param header the header of the response to the request that enqueued it
  /// @param isNew whether that request created the key
  private record Entry(QueuedKey key, ResponseHeader header, boolean isNew) {
    /// Returns a transaction that runs `deletion`, unless another call has written the key since.
    Txn ifUnchanged(Op deletion) {
      RequestRange keyRange = RequestRange.key(key.key());
      long writeRevision = header.getRevision();
      return Txn.when(Guard.modRevision(keyRange, CompareResult.EQUAL, writeRevision))
          .then(deletion);
    }

    Delete delete() {
      return Delete.of(RequestRange.key(key.key()));
    }
  }

  private final CallScopedStore store;
  private final Reply<RespT> reply;
  private final Status expiredStatus;
  private final ResponseFactory<RespT> responseFactory;
  private final RequestSequencer requestSequencer;
  private Optional<Entry> entry = Optional.empty(); // cleared once the lock is acquired
  private boolean isEnqueued;
  private boolean hasWaited;
  private boolean isClosed;

  /// @param expiredStatus the status to return if the key is deleted before it reaches the head of
  ///   the queue
  QueuedCall(
      CallScopedStore store,
      Reply<RespT> reply,
      Status expiredStatus,
      ResponseFactory<RespT> responseFactory) {
    this.store = store;
    this.reply = reply;
    this.expiredStatus = expiredStatus;
    this.responseFactory = responseFactory;
    this.requestSequencer = new RequestSequencer(store);
  }

  /// Enqueues the key for a lease.
  ///
  /// @param value the key's value; if empty, an existing key keeps its value
  void enqueue(ByteString name, long lease, Optional<ByteString> value) {
    ByteString key = QueuedKey.keyForLease(name, lease);
    Put overwrite =
        value
            .map(current -> Put.of(key, current).lease(lease))
            .orElseGet(() -> Put.leaseOnly(key, lease));
    store.chargeWaiter(name);
    reply.onClose(this::onClose);
    store.call(
        KVGrpc.getTxnMethod(),
        QueuedKey.enqueueTxn(key, value.orElse(ByteString.EMPTY), lease, overwrite).request(),
        enqueueResult -> {
          QueuedKey current = QueuedKey.fromEnqueueResponse(name, enqueueResult);
          entry =
              Optional.of(
                  new Entry(current, enqueueResult.getHeader(), enqueueResult.getSucceeded()));
          isEnqueued = true;
          if (isClosed) {
            dequeue();
          } else {
            current.trackOnSameMember(requestSequencer, this);
          }
        },
        failure -> {
          reply.fail(CallScopedStoreFactory.toStatus(failure));
          store.onLateResult(failure, result -> deleteIfCreated(key, result));
        });
  }

  private void deleteIfCreated(ByteString key, ApplyResult lateResult) {
    if (lateResult instanceof ApplyResult.Applied applied
        && applied.response() instanceof TxnResponse response
        && response.getSucceeded()) {
      RequestRange keyRange = RequestRange.key(key);
      Guard isUnchanged = Guard.modRevision(keyRange, CompareResult.EQUAL, applied.revision());
      submit(Txn.when(isUnchanged).then(Delete.of(keyRange)), result -> {});
    }
  }

  @Override
  public void onWaiting() {
    hasWaited = true;
  }

  @Override
  public void onAcquired(ResponseHeader header) {
    if (!reply.isCancelled()) { // otherwise, [#onClose] deletes the key
      Entry current = entry.orElseThrow();
      entry = Optional.empty();
      ResponseHeader enqueueResult = current.header();
      reply.send(
          responseFactory.create(current.key(), enqueueResult, hasWaited ? header : enqueueResult));
    }
  }

  @Override
  public void onLost(Throwable reason) {
    reply.fail(
        reason instanceof LockLostException
            ? expiredStatus
            : CallScopedStoreFactory.toStatusAfterAuthentication(reason));
  }

  /// If the key is still being written, cleanup is deferred until the write completes.
  private void onClose() {
    isClosed = true;
    if (isEnqueued) {
      dequeue();
    }
  }

  private void dequeue() {
    if (entry.isEmpty()) {
      requestSequencer.stop();
    } else if (entry.get().isNew()) {
      submit(entry.get().ifUnchanged(entry.get().delete()), result -> {});
    } else {
      deleteIfWaiting(entry.get());
    }
  }

  /// This call has taken over the key, so the call that created it can no longer delete it.
  private void deleteIfWaiting(Entry current) {
    requestSequencer.submit(
        ignored -> store.get(QueuedKey.firstKeyRequest(current.key().name())),
        first -> {
          if (first.getKvsCount() > 0
              && first.getKvs(0).getCreateRevision() < current.key().createRevision()) {
            deleteBehind(first.getKvs(0), current);
          }
        },
        failure -> {});
  }

  /// Starts over if the holder has released the lock in the meantime.
  private void deleteBehind(KeyValue holder, Entry current) {
    Guard isHeld =
        new QueuedKey(current.key().name(), holder.getKey(), holder.getCreateRevision()).guard();
    submit(
        current.ifUnchanged(Txn.when(isHeld).then(current.delete())),
        result -> {
          if (result instanceof ApplyResult.Applied applied
              && applied.response() instanceof TxnResponse response
              && response.getSucceeded()
              && !response.getResponses(0).getResponseTxn().getSucceeded()) {
            deleteIfWaiting(current);
          }
        });
  }

  /// The caller may have lost permission to delete the key, but others are waiting on it.
  private void submit(Txn deletion, Consumer<ApplyResult> onResult) {
    requestSequencer.submit(ignored -> store.internalTxn(deletion), onResult, failure -> {});
  }
}
