package io.kvorum.benchmarks.calls;

import io.kvorum.proto.etcd.CompactionRequest;
import io.kvorum.proto.etcd.DeleteRangeRequest;
import io.kvorum.proto.etcd.KVGrpc;
import io.kvorum.proto.etcd.LeaseGrantRequest;
import io.kvorum.proto.etcd.LeaseGrantResponse;
import io.kvorum.proto.etcd.LeaseGrpc;
import io.kvorum.proto.etcd.LeaseRevokeRequest;
import io.kvorum.proto.etcd.PutRequest;
import io.kvorum.proto.etcd.TxnRequest;
import java.util.SplittableRandom;
import java.util.function.IntFunction;
import java.util.stream.IntStream;

/// The contents and the history of a store, generated from a seed. Two servers that are sent the
/// same stores have the same revisions, until a timed call writes.
///
/// In the order of their writing, for each million objects:
///
/// 1. 800,000 events, all but 1,000 of which expire and are compacted.
/// 2. The objects, in scattered order; 20,000 large values; and 1,000 keys that share a lease.
/// 3. 200 versions of each of 1,000 hot keys.
/// 4. 100,000 writes of 4 kB to a few busy keys.
/// 5. 15,000 single writes, a tenth of them to objects.
/// 6. One write to each of 200 quiet keys.
final class Store {
  private static final long LEASE_TTL_SECONDS = 86_400;
  private static final int LIVE_EVENTS = 1_000;
  static final int HOT_VERSIONS = 200;
  private static final int PUTS_PER_TXN = 125;
  private static final int LARGE_PUTS_PER_TXN = 25;
  private static final int ITEMS_PER_TXN = 100;
  private static final long STRIDE = 2_654_435_761L;

  final String name;
  final Keys events;
  final Keys objects;
  final Keys largeValues;
  final Keys leased;
  final Keys hot;
  final Keys busy;
  final Keys quiet;
  final Keys queue;
  final long sharedLease;

  /// The revisions at which steps of the history ended.
  ///
  /// @param midHot halfway through step 3
  /// @param beforeBusy before step 4
  /// @param beforeSingle before step 5
  /// @param last after step 6
  record Revisions(long midHot, long beforeBusy, long beforeSingle, long last) {}

  /// @param size the number of objects, which the seed changes by up to a tenth
  Store(String name, int size, long seed) {
    SplittableRandom random = new SplittableRandom(seed + name.hashCode());
    int count = (int) (size * random.nextDouble(0.9, 1.1));
    String root = "/" + name + "/";
    this.name = name;
    events =
        new Keys(root + "events/", Math.max(LIVE_EVENTS, count * 4 / 5), 100, random.nextLong());
    objects = new Keys(root + "objects/", count, random.nextInt(150, 300), random.nextLong());
    largeValues =
        new Keys(root + "large/", count / 50, random.nextInt(5_000, 9_000), random.nextLong());
    leased = new Keys(root + "leased/", 1_000, 100, random.nextLong());
    hot = new Keys(root + "hot/", Math.max(PUTS_PER_TXN, count / 1_000), 100, random.nextLong());
    busy = new Keys(root + "busy/", 500, 4_000, random.nextLong());
    quiet = new Keys(root + "quiet/", 200, 100, random.nextLong());
    sharedLease = random.nextLong(1, Long.MAX_VALUE / 2);
    queue = new Keys(root + "queue/", 30_000, 20, random.nextLong());
  }

  /// Writes the store, and compacts whatever the server had before.
  Revisions writeTo(Client client) {
    writeExpiredEvents(client);
    put(
        client,
        objects.count(),
        PUTS_PER_TXN,
        i -> objects.put((int) (i * STRIDE % objects.count())));
    put(client, largeValues.count(), LARGE_PUTS_PER_TXN, largeValues::put);
    grant(client, sharedLease);
    put(client, leased.count(), PUTS_PER_TXN, i -> leased.put(i).setLease(sharedLease));

    IntFunction<PutRequest.Builder> hotPut = i -> hot.put(i % hot.count());
    long midHot = put(client, hot.count() * HOT_VERSIONS / 2, PUTS_PER_TXN, hotPut);
    long beforeBusy = put(client, hot.count() * HOT_VERSIONS / 2, PUTS_PER_TXN, hotPut);
    long beforeSingle =
        put(client, objects.count() / 10, LARGE_PUTS_PER_TXN, i -> busy.put(i % busy.count()));
    put(
        client,
        objects.count() * 3 / 200,
        1,
        i ->
            i % 10 == 0
                ? objects.put((int) (i * STRIDE % objects.count()))
                : busy.put(i % busy.count()).setValue(busy.first()));
    return new Revisions(
        midHot, beforeBusy, beforeSingle, put(client, quiet.count(), 1, quiet::put));
  }

  /// Fills a queue in large transactions, and empties it again: the first half with one delete, and
  /// the second key by key.
  void writeChurn(Client client) {
    put(client, queue.count(), ITEMS_PER_TXN, queue::put);
    int half = queue.count() / 2;
    client.call(
        KVGrpc.getDeleteRangeMethod(),
        DeleteRangeRequest.newBuilder().setKey(queue.first()).setRangeEnd(queue.key(half)).build());
    for (int first = half; first < queue.count(); first += ITEMS_PER_TXN) {
      TxnRequest.Builder txn = TxnRequest.newBuilder();
      IntStream.range(first, first + ITEMS_PER_TXN)
          .forEach(
              i -> txn.addSuccessBuilder().getRequestDeleteRangeBuilder().setKey(queue.key(i)));
      client.call(KVGrpc.getTxnMethod(), txn.build());
    }
  }

  private void writeExpiredEvents(Client client) {
    int perLease = events.count() / LIVE_EVENTS;
    int leases = Math.ceilDiv(events.count(), 1_000);
    IntStream.rangeClosed(1, leases).forEach(i -> grant(client, sharedLease + i));
    long revision =
        put(
            client,
            events.count(),
            PUTS_PER_TXN,
            i -> events.put(i).setLease(i % perLease == 0 ? 0 : sharedLease + 1 + i / 1_000));
    for (int i = 1; i <= leases; i++) {
      LeaseRevokeRequest revoke = LeaseRevokeRequest.newBuilder().setID(sharedLease + i).build();
      revision =
          client.call(LeaseGrpc.getLeaseRevokeMethod(), revoke).parse().getHeader().getRevision();
    }
    client.call(
        KVGrpc.getCompactMethod(),
        CompactionRequest.newBuilder().setRevision(revision).setPhysical(true).build());
  }

  static Response<LeaseGrantResponse> grant(Client client, long lease) {
    return client.call(
        LeaseGrpc.getLeaseGrantMethod(),
        LeaseGrantRequest.newBuilder().setID(lease).setTTL(LEASE_TTL_SECONDS).build());
  }

  /// Returns the revision of the last transaction.
  private static long put(
      Client client, int count, int perTxn, IntFunction<PutRequest.Builder> puts) {
    long revision = 0;
    for (int first = 0; first < count; first += perTxn) {
      revision =
          client
              .call(KVGrpc.getTxnMethod(), txn(first, Math.min(count, first + perTxn), puts))
              .parse()
              .getHeader()
              .getRevision();
    }
    return revision;
  }

  static TxnRequest txn(int first, int end, IntFunction<PutRequest.Builder> puts) {
    TxnRequest.Builder txn = TxnRequest.newBuilder();
    IntStream.range(first, end).forEach(i -> txn.addSuccessBuilder().setRequestPut(puts.apply(i)));
    return txn.build();
  }
}
