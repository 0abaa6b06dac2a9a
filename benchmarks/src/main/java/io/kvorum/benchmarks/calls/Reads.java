package io.kvorum.benchmarks.calls;

import static io.kvorum.benchmarks.calls.Call.Scope.CONCURRENT;
import static io.kvorum.benchmarks.calls.Call.Scope.ONCE;
import static io.kvorum.benchmarks.calls.Check.EXACT;
import static io.kvorum.benchmarks.calls.Check.UNORDERED;

import com.google.protobuf.ByteString;
import io.kvorum.proto.etcd.KVGrpc;
import io.kvorum.proto.etcd.LeaseGrpc;
import io.kvorum.proto.etcd.LeaseLeasesRequest;
import io.kvorum.proto.etcd.LeaseTimeToLiveRequest;
import io.kvorum.proto.etcd.LeaseTimeToLiveResponse;
import io.kvorum.proto.etcd.PutRequest;
import io.kvorum.proto.etcd.RangeRequest;
import io.kvorum.proto.etcd.RangeRequest.SortOrder;
import io.kvorum.proto.etcd.RangeRequest.SortTarget;
import io.kvorum.proto.etcd.RangeResponse;
import io.kvorum.proto.etcd.TxnRequest;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.random.RandomGenerator;

/// The calls that read keys and leases.
record Reads(Store store, Store.Revisions revisions) {
  private static final int PAGE = 500;
  private static final Duration WRITE_INTERVAL = Duration.ofMillis(1);

  List<Call> calls() {
    Keys objects = store.objects;
    Keys large = store.largeValues;
    return List.of(
        common("get", random -> get(objects, random)),
        range("get, serializable", random -> get(objects, random).setSerializable(true)),
        range(
            "get of an absent key",
            random ->
                RangeRequest.newBuilder().setKey(objects.anyKey(random).concat(objects.first()))),
        range("get at a past revision", random -> get(objects, random).setRevision(past(random))),
        range(
            "get of an old version of a hot key",
            random -> get(store.hot, random).setRevision(revisions.midHot())),
        common("get of a large value", random -> get(large, random)),
        common("range of 100 keys", random -> objects.anyRange(100, random)),
        range(
            "range of 100 keys, keys only",
            random -> objects.anyRange(100, random).setKeysOnly(true)),
        range("range of 100 large values", random -> large.anyRange(100, random)),
        range("range of 10,000 keys", random -> objects.anyRange(10_000, random)),
        common("page of 500 with its count", random -> page(random)),
        range("page of 500 at a past revision", random -> page(random).setRevision(past(random))),
        range(
            "page of events, most of which have expired",
            random -> store.events.all().setLimit(PAGE).setRevision(past(random))),
        range(
            "hot keys at a past revision",
            random -> store.hot.all().setRevision(revisions.midHot() - random.nextInt(50))),
        range("count of 100 keys", random -> objects.anyRange(100, random).setCountOnly(true)),
        common("count of all keys", _ -> objects.all().setCountOnly(true)),
        range(
            "count of 10,000 keys at a past revision",
            random ->
                objects.anyRange(10_000, random).setCountOnly(true).setRevision(past(random))),
        range(
            "last key of a tenth of the keys",
            random ->
                sorted(
                        objects.anyRange(objects.count() / 10, random),
                        SortTarget.KEY,
                        SortOrder.DESCEND)
                    .setLimit(1)),
        range(
            "oldest of the large values",
            _ -> sorted(large.all(), SortTarget.CREATE, SortOrder.ASCEND).setLimit(1)),
        Call.of(
            "1,000 keys, sorted by revision",
            CONCURRENT,
            UNORDERED, // etcd's order of keys with the same revision is arbitrary
            (client, random) ->
                read(
                    client,
                    sorted(objects.anyRange(1_000, random), SortTarget.MOD, SortOrder.DESCEND))),
        range(
            "1,000 keys, sorted by value",
            random -> sorted(objects.anyRange(1_000, random), SortTarget.VALUE, SortOrder.ASCEND)),
        range(
            "the changed ones of 10,000 keys",
            random -> objects.anyRange(10_000, random).setMinModRevision(revisions.beforeSingle())),
        Call.of(
            "RangeStream of 10,000 keys",
            CONCURRENT,
            EXACT,
            (client, random) ->
                client.callForAll(
                    KVGrpc.getRangeStreamMethod(), objects.anyRange(10_000, random).build())),
        Call.of(
            "list of 20,000 keys in pages, at a past revision",
            CONCURRENT,
            EXACT,
            (client, random) ->
                list(client, objects.anyRange(20_000, random).setRevision(past(random)))),
        Call.common(
            "transaction of 10 gets",
            EXACT,
            (client, random) -> List.of(client.call(KVGrpc.getTxnMethod(), gets(random)))),
        Call.common("LeaseTimeToLive", UNORDERED, (client, _) -> timeToLive(client, false)),
        Call.of(
            "LeaseTimeToLive with 1,000 keys",
            CONCURRENT,
            UNORDERED,
            (client, _) -> timeToLive(client, true)),
        Call.of(
            "LeaseLeases",
            CONCURRENT,
            UNORDERED,
            (client, _) ->
                List.of(
                    client.call(
                        LeaseGrpc.getLeaseLeasesMethod(),
                        LeaseLeasesRequest.getDefaultInstance()))));
  }

  /// Lists at one of the first revisions of [Store#writeChurn], which began after `revision`.
  Call listAfterChurn(long revision) {
    return Call.of(
        "list of 20,000 keys in pages, after large transactions and a large delete",
        CONCURRENT,
        EXACT,
        (client, random) ->
            list(
                client,
                store
                    .objects
                    .anyRange(20_000, random)
                    .setRevision(revision + random.nextInt(300))));
  }

  /// This one changes the history, so it follows all other reads. etcd's time grows with the square
  /// of the keys, and would be minutes for all of the large store.
  Call listBesideWrites() {
    return Call.of(
        "list of a quarter of the keys in pages, beside 1,000 writes/s",
        ONCE,
        EXACT,
        (client, random) -> {
          PutRequest put = store.busy.put(0).setValue(store.busy.first()).build();
          try (ScheduledExecutorService writer = Executors.newSingleThreadScheduledExecutor()) {
            var _ =
                writer.scheduleAtFixedRate(
                    () -> client.send(KVGrpc.getPutMethod(), put),
                    0,
                    WRITE_INTERVAL.toNanos(),
                    TimeUnit.NANOSECONDS);
            return list(client, store.objects.anyRange(store.objects.count() / 4, random));
          }
        });
  }

  private static Call range(String name, Function<RandomGenerator, RangeRequest.Builder> request) {
    return Call.of(
        name, CONCURRENT, EXACT, (client, random) -> read(client, request.apply(random)));
  }

  private static Call common(String name, Function<RandomGenerator, RangeRequest.Builder> request) {
    return Call.common(name, EXACT, (client, random) -> read(client, request.apply(random)));
  }

  private static List<Response<RangeResponse>> read(Client client, RangeRequest.Builder request) {
    return List.of(client.call(KVGrpc.getRangeMethod(), request.build()));
  }

  private static RangeRequest.Builder get(Keys keys, RandomGenerator random) {
    return RangeRequest.newBuilder().setKey(keys.anyKey(random));
  }

  private RangeRequest.Builder page(RandomGenerator random) {
    return store.objects.all().setKey(store.objects.anyKey(random)).setLimit(PAGE);
  }

  private static RangeRequest.Builder sorted(
      RangeRequest.Builder range, SortTarget target, SortOrder order) {
    return range.setSortTarget(target).setSortOrder(order);
  }

  /// Varies, so that no server can respond from a cache of results.
  private long past(RandomGenerator random) {
    return random.nextLong(revisions.beforeSingle(), revisions.last());
  }

  private TxnRequest gets(RandomGenerator random) {
    TxnRequest.Builder txn = TxnRequest.newBuilder();
    for (int i = 0; i < 10; i++) {
      txn.addSuccessBuilder().setRequestRange(get(store.objects, random));
    }
    return txn.build();
  }

  /// Reads a range as Kubernetes does: each page continues at the revision of the first.
  private static List<Response<RangeResponse>> list(Client client, RangeRequest.Builder range) {
    List<Response<RangeResponse>> pages = new ArrayList<>();
    for (range.setLimit(PAGE); ; ) {
      pages.addAll(read(client, range));
      RangeResponse page = pages.getLast().parse();
      if (!page.getMore()) {
        return pages;
      }
      range.setKey(page.getKvsList().getLast().getKey().concat(ByteString.copyFrom(new byte[1])));
      if (range.getRevision() == 0) {
        range.setRevision(page.getHeader().getRevision());
      }
    }
  }

  private List<Response<LeaseTimeToLiveResponse>> timeToLive(Client client, boolean withKeys) {
    return List.of(
        client.call(
            LeaseGrpc.getLeaseTimeToLiveMethod(),
            LeaseTimeToLiveRequest.newBuilder()
                .setID(store.sharedLease)
                .setKeys(withKeys)
                .build()));
  }
}
