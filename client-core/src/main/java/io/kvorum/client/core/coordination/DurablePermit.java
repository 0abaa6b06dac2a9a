package io.kvorum.client.core.coordination;

import io.kvorum.client.core.Delete;
import io.kvorum.client.core.Get;
import io.kvorum.client.core.Guard;
import io.kvorum.client.core.Op;
import io.kvorum.client.core.Put;
import io.kvorum.client.core.RequestRange;
import io.kvorum.client.core.RpcClient;
import io.kvorum.client.core.Txn;
import io.kvorum.proto.etcd.Compare.CompareResult;
import io.kvorum.proto.etcd.ResponseHeader;
import io.kvorum.proto.mvcc.KeyValue;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/// A semaphore permit whose key has no lease, and therefore outlives its client.
///
/// The key is `name/holder/lease`. It waits in the queue under a session like any other, and is
/// [detached][#detach] from the lease once it has reached the front.
///
/// A request with an unknown outcome can take effect at any later time, even after its holder has
/// acquired another permit. Every write here is therefore conditional: it applies to one
/// incarnation of a key, or only to keys that are still waiting. That also makes it safe to retry.
/// The static methods retry until their future is canceled.
public final class DurablePermit implements PermitHandle {
  private static final long NO_LEASE = 0;

  private final CoordinationStore store;
  private final QueuedKey key;
  private final RequestSequencer sequencer;
  private final CompletableFuture<LockLostException> lost = new CompletableFuture<>();
  private final CompletableFuture<Void> deleted = new CompletableFuture<>();
  private final Consumer<DurablePermit> onUntracked;
  private volatile boolean released;

  /// @param onUntracked called when the permit stops watching its key
  DurablePermit(CoordinationStore store, QueuedKey key, Consumer<DurablePermit> onUntracked) {
    this.onUntracked = onUntracked;
    this.store = store;
    this.key = key;
    this.sequencer = new RequestSequencer(store);
  }

  /// Returns the key of the permit that a [holder][Contender#heldBy] already has. If it has none,
  /// deletes the keys that it has left waiting, so that an earlier [#detach] can no longer succeed.
  public static CompletableFuture<Optional<QueuedKey>> find(RpcClient client, Contender holder) {
    RequestRange keys = QueuedKey.queueRange(holder.keyParent());
    Txn txn =
        Txn.when(Guard.lease(keys, CompareResult.NOT_EQUAL, NO_LEASE))
            .then(Delete.of(keys), Get.of(keys))
            .otherwise(Get.of(keys));
    CoordinationStore store = new RemoteCoordinationStore(client);
    return RequestSequencer.run(
        store,
        (sequencer, result) ->
            sequencer.submit(
                ignored -> store.txn(txn),
                response ->
                    result.complete(
                        QueuedKey.lastRange(response).getKvsList().stream()
                            .filter(DurablePermit::isDetached)
                            .findFirst()
                            .map(kv -> QueuedKey.of(holder.name(), kv))),
                result::completeExceptionally));
  }

  /// Detaches an acquired key from its lease. The result is empty if the key has been deleted.
  public static CompletableFuture<Optional<QueuedKey>> detach(RpcClient client, QueuedKey key) {
    Txn txn = Txn.when(key.guard()).then(Put.leaseOnly(key.key(), NO_LEASE));
    CoordinationStore store = new RemoteCoordinationStore(client);
    return RequestSequencer.run(
        store,
        (sequencer, result) ->
            sequencer.submit(
                ignored -> store.txn(txn),
                response ->
                    result.complete(response.getSucceeded() ? Optional.of(key) : Optional.empty()),
                result::completeExceptionally));
  }

  /// Deletes all keys of a holder, and returns whether one of them was a permit.
  public static CompletableFuture<Boolean> releaseAll(RpcClient client, Contender holder) {
    return RequestSequencer.run(
        new RemoteCoordinationStore(client),
        (sequencer, result) ->
            sequencer.submit(
                store -> store.get(Get.of(QueuedKey.queueRange(holder.keyParent()))),
                response -> delete(holder, response.getKvsList(), sequencer, result),
                result::completeExceptionally));
  }

  private static void delete(
      Contender holder,
      List<KeyValue> keys,
      RequestSequencer sequencer,
      CompletableFuture<Boolean> result) {
    Op[] deletions =
        keys.stream().map(kv -> QueuedKey.of(holder.name(), kv).deleteTxn()).toArray(Op[]::new);
    sequencer.submit(
        store -> store.txn(Txn.when().then(deletions)),
        response -> result.complete(keys.stream().anyMatch(DurablePermit::isDetached)),
        result::completeExceptionally);
  }

  private static boolean isDetached(KeyValue keyValue) {
    return keyValue.getLease() == NO_LEASE;
  }

  /// Must be called on the store's serial executor.
  void track(Contender holder) {
    if (released) {
      return; // a new request would cancel the deletion
    }
    key.track(
        holder,
        sequencer,
        new QueuedKey.Listener() {
          @Override
          public void onAcquired(ResponseHeader header) {}

          @Override
          public void onLost(Throwable reason) {
            if (sequencer.retryIfDenied(reason, () -> track(holder))) {
              return;
            }
            onUntracked.accept(DurablePermit.this);
            // Any other failure, such as closing the client, leaves the key in place.
            if (reason instanceof LockLostException keyDeleted && !released) {
              lost.complete(keyDeleted);
            }
          }
        });
  }

  @Override
  public QueuedKey queuedKey() {
    return key;
  }

  @Override
  public OptionalLong lease() {
    return OptionalLong.empty();
  }

  @Override
  public boolean isHeld() {
    return !released && !lost.isDone();
  }

  @Override
  public CompletableFuture<LockLostException> lost() {
    return lost.copy();
  }

  /// The future fails if the cluster rejects the request or the client is closed. A request that is
  /// denied access is still retried.
  @Override
  public CompletableFuture<Void> release() {
    released = true;
    onUntracked.accept(this);
    store.serialExecutor().execute(this::deleteKey);
    return deleted.copy();
  }

  private void deleteKey() {
    sequencer.submit(
        ignored -> store.txn(key.deleteTxn()),
        response -> deleted.complete(null),
        error -> {
          var unused = sequencer.retryIfDenied(error, this::deleteKey);
          deleted.completeExceptionally(error);
        });
  }
}
