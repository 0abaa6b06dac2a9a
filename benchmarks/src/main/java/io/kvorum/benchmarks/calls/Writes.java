package io.kvorum.benchmarks.calls;

import static io.kvorum.benchmarks.calls.Call.Scope.CONCURRENT;
import static io.kvorum.benchmarks.calls.Call.Scope.SERIAL;
import static io.kvorum.benchmarks.calls.Check.SUCCESS;
import static io.kvorum.benchmarks.calls.Check.WITHOUT_REVISIONS;

import com.google.protobuf.ByteString;
import io.kvorum.proto.election.CampaignRequest;
import io.kvorum.proto.election.ElectionGrpc;
import io.kvorum.proto.election.LeaderKey;
import io.kvorum.proto.election.LeaderRequest;
import io.kvorum.proto.election.ProclaimRequest;
import io.kvorum.proto.election.ResignRequest;
import io.kvorum.proto.etcd.Compare;
import io.kvorum.proto.etcd.DeleteRangeRequest;
import io.kvorum.proto.etcd.KVGrpc;
import io.kvorum.proto.etcd.LeaseGrpc;
import io.kvorum.proto.etcd.LeaseKeepAliveRequest;
import io.kvorum.proto.etcd.LeaseRevokeRequest;
import io.kvorum.proto.etcd.PutRequest;
import io.kvorum.proto.etcd.RangeResponse;
import io.kvorum.proto.etcd.TxnRequest;
import io.kvorum.proto.lock.LockGrpc;
import io.kvorum.proto.lock.LockRequest;
import io.kvorum.proto.lock.LockResponse;
import io.kvorum.proto.lock.UnlockRequest;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.random.RandomGenerator;

/// The calls that write keys, and those of leases, locks and elections.
record Writes(Store store) {
  List<Call> calls() {
    Keys objects = store.objects;
    return List.of(
        Call.common(
            "put", WITHOUT_REVISIONS, (client, random) -> put(client, any(objects, random))),
        write(
            "put, with the previous value",
            (client, random) -> put(client, any(objects, random).setPrevKv(true))),
        write(
            "put of a large value",
            (client, random) -> put(client, any(store.largeValues, random))),
        write(
            "put with a lease",
            (client, random) -> put(client, any(store.leased, random).setLease(store.sharedLease))),
        Call.common(
            "guarded update",
            WITHOUT_REVISIONS,
            (client, random) -> update(client, Compare.CompareResult.GREATER, random)),
        write(
            "guarded update that fails, and reads",
            (client, random) -> update(client, Compare.CompareResult.EQUAL, random)),
        write(
            "transaction of 100 puts",
            (client, random) -> {
              int first = random.nextInt(objects.count() - 100);
              return List.of(
                  client.call(KVGrpc.getTxnMethod(), Store.txn(first, first + 100, objects::put)));
            }),
        Call.common(
            "put and delete",
            WITHOUT_REVISIONS,
            (client, random) -> putAndDelete(client, 1, false, random)),
        write(
            "put and delete of 100 keys",
            (client, random) -> putAndDelete(client, 100, false, random)),
        write(
            "put and delete of 100 keys, with their values",
            (client, random) -> putAndDelete(client, 100, true, random)),
        Call.common(
            "LeaseGrant and LeaseRevoke",
            WITHOUT_REVISIONS,
            (client, random) -> grantAndRevoke(client, 0, random)),
        write(
            "LeaseGrant, a put of 100 keys, and LeaseRevoke",
            (client, random) -> grantAndRevoke(client, 100, random)),
        write("10 of LeaseKeepAlive", (client, _) -> keepAlive(client)),
        write("Lock and Unlock", this::lock),
        write("Campaign, Proclaim, Leader, Observe and Resign", this::elect));
  }

  /// Continues the queue that [Store#writeChurn] has emptied. The servers get different items.
  Call queue() {
    Keys queue = store.queue;
    AtomicInteger tail = new AtomicInteger(queue.count());
    return Call.of(
        "put to a busy queue, get of its head, and delete",
        SERIAL,
        SUCCESS,
        (client, _) -> {
          client.call(KVGrpc.getPutMethod(), queue.put(tail.getAndIncrement()).build());
          RangeResponse head =
              client.call(KVGrpc.getRangeMethod(), queue.all().setLimit(1).build()).parse();
          return List.of(
              client.call(
                  KVGrpc.getDeleteRangeMethod(),
                  DeleteRangeRequest.newBuilder().setKey(head.getKvs(0).getKey()).build()));
        });
  }

  private static Call write(String name, Call.Operation<GrpcClient> operation) {
    return Call.of(name, CONCURRENT, WITHOUT_REVISIONS, operation);
  }

  private static PutRequest.Builder any(Keys keys, RandomGenerator random) {
    return keys.put(random.nextInt(keys.count()));
  }

  private static List<Response<?>> put(Client client, PutRequest.Builder put) {
    return List.of(client.call(KVGrpc.getPutMethod(), put.build()));
  }

  /// Compares the key's mod revision with 0.
  private List<Response<?>> update(
      Client client, Compare.CompareResult guard, RandomGenerator random) {
    PutRequest.Builder put = any(store.objects, random);
    TxnRequest.Builder txn = TxnRequest.newBuilder();
    txn.addCompareBuilder()
        .setKey(put.getKey())
        .setTarget(Compare.CompareTarget.MOD)
        .setResult(guard)
        .setModRevision(0);
    txn.addSuccessBuilder().setRequestPut(put);
    txn.addFailureBuilder().getRequestRangeBuilder().setKey(put.getKey());
    return List.of(client.call(KVGrpc.getTxnMethod(), txn.build()));
  }

  private Keys newKeys(int count, RandomGenerator random) {
    long id = random.nextLong();
    return new Keys(
        "/%s/new/%s/".formatted(store.name, Long.toHexString(id)),
        count,
        store.objects.valueBytes(),
        id);
  }

  private List<Response<?>> putAndDelete(
      Client client, int count, boolean prevKv, RandomGenerator random) {
    Keys keys = newKeys(count, random);
    DeleteRangeRequest.Builder delete =
        DeleteRangeRequest.newBuilder().setPrevKv(prevKv).setKey(keys.key(0));
    if (count > 1) {
      delete.setRangeEnd(keys.end());
    }
    return List.of(
        client.call(KVGrpc.getTxnMethod(), Store.txn(0, count, keys::put)),
        client.call(KVGrpc.getDeleteRangeMethod(), delete.build()));
  }

  private List<Response<?>> grantAndRevoke(Client client, int count, RandomGenerator random) {
    long lease = random.nextLong(1, Long.MAX_VALUE);
    Response<?> granted = Store.grant(client, lease);
    if (count > 0) {
      Keys keys = newKeys(count, random);
      client.call(KVGrpc.getTxnMethod(), Store.txn(0, count, i -> keys.put(i).setLease(lease)));
    }
    return List.of(
        granted,
        client.call(
            LeaseGrpc.getLeaseRevokeMethod(),
            LeaseRevokeRequest.newBuilder().setID(lease).build()));
  }

  private List<Response<?>> keepAlive(GrpcClient client) throws InterruptedException {
    LeaseKeepAliveRequest request =
        LeaseKeepAliveRequest.newBuilder().setID(store.sharedLease).build();
    try (var stream = client.open(LeaseGrpc.getLeaseKeepAliveMethod(), request)) {
      List<Response<?>> responses = new ArrayList<>(List.of(stream.receive()));
      while (responses.size() < 10) {
        stream.send(request);
        responses.add(stream.receive());
      }
      return responses;
    }
  }

  private List<Response<?>> lock(GrpcClient client, RandomGenerator random) {
    LockRequest request =
        LockRequest.newBuilder()
            .setName(newKeys(1, random).first())
            .setLease(store.sharedLease)
            .build();
    Response<LockResponse> lock = client.call(LockGrpc.getLockMethod(), request);
    return List.of(
        lock,
        client.call(
            LockGrpc.getUnlockMethod(),
            UnlockRequest.newBuilder().setKey(lock.parse().getKey()).build()));
  }

  private List<Response<?>> elect(GrpcClient client, RandomGenerator random)
      throws InterruptedException {
    ByteString name = newKeys(1, random).first();
    CampaignRequest campaign =
        CampaignRequest.newBuilder().setName(name).setLease(store.sharedLease).build();
    LeaderKey leader = client.call(ElectionGrpc.getCampaignMethod(), campaign).parse().getLeader();
    client.call(
        ElectionGrpc.getProclaimMethod(),
        ProclaimRequest.newBuilder().setLeader(leader).setValue(name).build());
    LeaderRequest request = LeaderRequest.newBuilder().setName(name).build();
    try (var observer = client.open(ElectionGrpc.getObserveMethod(), request)) {
      observer.halfClose();
      return List.of(
          client.call(ElectionGrpc.getLeaderMethod(), request),
          observer.receive(),
          client.call(
              ElectionGrpc.getResignMethod(),
              ResignRequest.newBuilder().setLeader(leader).build()));
    }
  }
}
