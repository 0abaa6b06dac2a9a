package io.kvorum.client.core.coordination;

import com.google.protobuf.ByteString;
import io.kvorum.client.core.Delete;
import io.kvorum.client.core.Get;
import io.kvorum.client.core.Guard;
import io.kvorum.client.core.Op;
import io.kvorum.client.core.Put;
import io.kvorum.client.core.RequestRange;
import io.kvorum.client.core.Txn;
import io.kvorum.client.core.WatchSpec;
import io.kvorum.proto.etcd.Compare.CompareResult;
import io.kvorum.proto.etcd.RangeRequest.SortOrder;
import io.kvorum.proto.etcd.RangeRequest.SortTarget;
import io.kvorum.proto.etcd.RangeResponse;
import io.kvorum.proto.etcd.ResponseHeader;
import io.kvorum.proto.etcd.TxnResponse;
import io.kvorum.proto.mvcc.KeyValue;
import java.util.List;

/// A key in the wait queue of a lock, election, or semaphore, and the protocol for such queues.
/// Most applications should use [Session] instead.
///
/// The queue for name `n` consists of all keys with the prefix `n/`. Each contender creates a key
/// there, attached to a lease. The oldest key holds the lock. Every other contender waits for its
/// predecessor to be deleted, so the lock is fair and a release wakes only one client. Elections
/// work the same way, with the oldest key holding the leader's value. In a semaphore with *n*
/// permits, the *n* oldest keys are holders, and a contender waits on its *n* predecessors.
///
/// etcd's clients and services use the same keys, so their locks interoperate with these.
///
/// @param createRevision the key's create revision. It increases from one holder to the next and
///   serves as the fencing token
public record QueuedKey(ByteString name, ByteString key, long createRevision) {
  private static final ByteString SLASH = ByteString.copyFromUtf8("/");
  private static final int HEX_RADIX = 16;

  /// A contender with more predecessors to wait on watches the whole queue instead. That takes a
  /// single watch, but every release wakes it.
  private static final int MAX_WATCHED_PREDECESSORS = 16;

  static QueuedKey of(ByteString name, KeyValue keyValue) {
    return new QueuedKey(name, keyValue.getKey(), keyValue.getCreateRevision());
  }

  /// Returns the key range of a queue.
  public static RequestRange queueRange(ByteString name) {
    return RequestRange.prefix(name.concat(SLASH));
  }

  /// Returns the key that etcd uses for a lease. A lease has one key per queue.
  public static ByteString keyForLease(ByteString name, long lease) {
    return name.concat(SLASH).concat(ByteString.copyFromUtf8(Long.toString(lease, HEX_RADIX)));
  }

  /// Builds a request for the current holder or leader. The response is empty if there is none.
  public static Get firstKeyRequest(ByteString name) {
    return Get.of(queueRange(name)).sorted(SortTarget.CREATE, SortOrder.ASCEND).limit(1);
  }

  /// Builds a transaction that appends a key to a queue. An existing key keeps its position. The
  /// transaction ends by reading the key.
  ///
  /// @param ifExists operations to run if the key already exists
  public static Txn enqueueTxn(ByteString key, ByteString value, long lease, Op... ifExists) {
    Get current = Get.of(RequestRange.key(key));
    return Txn.when(Guard.createRevision(RequestRange.key(key), CompareResult.EQUAL, 0))
        .then(Put.of(key, value).lease(lease), current)
        .otherwise(ifExists)
        .otherwise(current);
  }

  /// Like [#enqueueTxn], but also counts the queue, for [#trackCounted].
  static Txn enqueueAndCountTxn(ByteString name, ByteString key, ByteString value, long lease) {
    Get count = Get.of(queueRange(name)).countOnly();
    Get current = Get.of(RequestRange.key(key));
    return Txn.when(Guard.createRevision(RequestRange.key(key), CompareResult.EQUAL, 0))
        .then(Put.of(key, value).lease(lease), count, current)
        .otherwise(count, current);
  }

  /// Like [#enqueueAndCountTxn], but creates the key only if all keys in the queue have the same
  /// value. Otherwise, the [#lastRange] of the response is empty.
  static Txn enqueueIfValuesMatchTxn(
      ByteString name, ByteString key, ByteString value, long lease) {
    Txn enqueue =
        Txn.when(Guard.createRevision(RequestRange.key(key), CompareResult.EQUAL, 0))
            .then(Put.of(key, value).lease(lease));
    Get count = Get.of(queueRange(name)).countOnly();
    Guard isEmpty = Guard.createRevision(queueRange(name), CompareResult.EQUAL, 0);
    Guard valuesMatch = Guard.value(queueRange(name), CompareResult.EQUAL, value);
    Get current = Get.of(RequestRange.key(key));
    return Txn.when(isEmpty)
        .then(enqueue, count, current)
        .otherwise(Txn.when(valuesMatch).then(enqueue), count, current);
  }

  /// Extracts the queued key from the response to [#enqueueTxn].
  public static QueuedKey fromEnqueueResponse(ByteString name, TxnResponse response) {
    return of(name, lastRange(response).getKvs(0));
  }

  /// Returns the result of the read that ends a transaction.
  static RangeResponse lastRange(TxnResponse response) {
    return response.getResponses(response.getResponsesCount() - 1).getResponseRange();
  }

  /// Receives updates on a key's position in its queue.
  public interface Listener {
    /// Called when older keys hold all permits. May be called again when one of them is deleted.
    default void onWaiting() {}

    /// Like [#onWaiting()], with as many of the nearest predecessors as there are permits.
    default void onWaiting(List<KeyValue> predecessors) {
      onWaiting();
    }

    /// Called when the key has reached the front of the queue. May be called more than once.
    ///
    /// @param header the header of the response that confirmed ownership
    void onAcquired(ResponseHeader header);

    /// Called when the key has been deleted ([LockLostException]) or its state cannot be
    /// determined. No further callbacks follow.
    void onLost(Throwable reason);
  }

  /// Tracks this key's position in the queue of a lock or election until it is deleted.
  public void track(RequestSequencer sequencer, Listener listener) {
    track(Contender.exclusive(name, ByteString.EMPTY), sequencer, listener);
  }

  /// Like [#track(RequestSequencer, Listener)], for a store that is the member that has just
  /// applied [#enqueueTxn]. Its state is no older than the call, so the first read needs no quorum.
  public void trackOnSameMember(RequestSequencer sequencer, Listener listener) {
    Contender contender = Contender.exclusive(name, ByteString.EMPTY);
    readPosition(olderKeys().serializable(), contender, sequencer, listener);
  }

  /// Like [#track(Contender, RequestSequencer, Listener)], right after [#enqueueAndCountTxn]. If
  /// `response` shows that the key is alone in the queue, it is a holder without another request.
  void trackCounted(
      TxnResponse response, Contender contender, RequestSequencer sequencer, Listener listener) {
    long queueLength =
        response.getResponses(response.getResponsesCount() - 2).getResponseRange().getCount();
    KeyValue own = lastRange(response).getKvs(0);
    if (queueLength == 1 && contender.contendsWith(own)) {
      checkPosition(List.of(own), response.getHeader(), contender, sequencer, listener);
    } else {
      track(contender, sequencer, listener);
    }
  }

  /// Like [#track(RequestSequencer, Listener)], for any kind of queue.
  void track(Contender contender, RequestSequencer sequencer, Listener listener) {
    readPosition(olderKeys(), contender, sequencer, listener);
  }

  /// Returns a request for this key and its predecessors, newest first.
  private Get olderKeys() {
    return Get.of(queueRange(name))
        .maxCreateRevision(createRevision)
        .sorted(SortTarget.CREATE, SortOrder.DESCEND);
  }

  private void readPosition(
      Get older, Contender contender, RequestSequencer sequencer, Listener listener) {
    readPosition(older, contender.maxHolders() + 1L, contender, sequencer, listener);
  }

  /// Reads `limit` keys back from this one, and more if too many of them are not contenders.
  private void readPosition(
      Get older, long limit, Contender contender, RequestSequencer sequencer, Listener listener) {
    // A response without values also lacks the leases, which tell contenders from data.
    Get get = (contender.ignoresOtherKeys() ? older : older.keysOnly()).limit(limit);
    sequencer.submit(
        coordinationStore -> coordinationStore.get(get),
        response -> {
          List<KeyValue> queue =
              response.getKvsList().stream()
                  .filter(contender::contendsWith)
                  .limit(contender.maxHolders() + 1L)
                  .toList();
          if (queue.size() <= contender.maxHolders() && response.getMore()) {
            readPosition(older, 2 * limit, contender, sequencer, listener);
          } else {
            checkPosition(queue, response.getHeader(), contender, sequencer, listener);
          }
        },
        listener::onLost);
  }

  /// @param queue this key and up to one predecessor for each permit, newest first
  private void checkPosition(
      List<KeyValue> queue,
      ResponseHeader header,
      Contender contender,
      RequestSequencer sequencer,
      Listener listener) {
    // A restored cluster can reuse the create revision for another key.
    if (queue.stream().noneMatch(kv -> of(name, kv).equals(this))) {
      listener.onLost(LockLostException.keyDeleted());
      return;
    }
    int permits = contender.maxHolders();
    List<RequestRange> watched;
    if (queue.size() <= permits) {
      listener.onAcquired(header);
      watched = List.of(RequestRange.key(key));
    } else {
      listener.onWaiting(queue.subList(1, queue.size()));
      watched =
          permits <= MAX_WATCHED_PREDECESSORS
              ? queue.stream().map(kv -> RequestRange.key(kv.getKey())).toList()
              : List.of(queueRange(name));
    }
    // A predecessor might have been just another waiter, so recheck after every deletion. A put
    // can turn a contender into data.
    List<WatchSpec> changes =
        watched.stream()
            .map(keys ->
                contender.ignoresOtherKeys() && keys.end().isEmpty()
                    ? WatchSpec.of(keys)
                    : WatchSpec.of(keys).withoutPuts())
            .map(watch -> watch.from(header.getRevision() + 1))
            .toList();
    sequencer.submit(
        coordinationStore -> coordinationStore.awaitChangeOrReconnect(changes),
        revision -> track(contender, sequencer, listener),
        listener::onLost);
  }

  /// Returns a guard that holds while this key exists.
  public Guard guard() {
    return Guard.createRevision(RequestRange.key(key), CompareResult.EQUAL, createRevision);
  }

  /// Builds a transaction that updates the value if the key still exists.
  ///
  /// @param lease the lease that the key is attached to
  public Txn updateTxn(ByteString value, long lease) {
    return Txn.when(guard()).then(Put.of(key, value).lease(lease));
  }

  /// Builds a transaction that deletes this key, but never a recreated key with the same name.
  public Txn deleteTxn() {
    return Txn.when(guard()).then(Delete.of(RequestRange.key(key)));
  }
}
