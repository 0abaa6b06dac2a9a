package io.kvorum.cli.mirror;

import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.kvorum.cli.command.FakeServer;
import io.kvorum.client.core.KeyRange;
import io.kvorum.client.core.Put;
import io.kvorum.proto.etcd.Compare;
import io.kvorum.proto.etcd.KVGrpc;
import io.kvorum.proto.etcd.LeaseGrantRequest;
import io.kvorum.proto.etcd.LeaseGrantResponse;
import io.kvorum.proto.etcd.LeaseGrpc;
import io.kvorum.proto.etcd.LeaseKeepAliveResponse;
import io.kvorum.proto.etcd.LeaseLeasesResponse;
import io.kvorum.proto.etcd.LeaseStatus;
import io.kvorum.proto.etcd.LeaseTimeToLiveResponse;
import io.kvorum.proto.etcd.PutRequest;
import io.kvorum.proto.etcd.RangeRequest;
import io.kvorum.proto.etcd.RangeResponse;
import io.kvorum.proto.etcd.TxnRequest;
import io.kvorum.proto.etcd.TxnResponse;
import io.kvorum.proto.mvcc.KeyValue;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;

/// A single-version key-value store with leases, served in process. It implements just enough of
/// the API for the mirror's components.
final class FakeCluster implements AutoCloseable {
  final FakeServer server = new FakeServer();

  /// The granted TTL of each lease.
  final Map<Long, Long> leases = new ConcurrentHashMap<>();

  private final NavigableMap<ByteString, KeyValue> store =
      new TreeMap<>(ByteString.unsignedLexicographicalComparator());
  private final List<String> history = new ArrayList<>();
  private long revision = 1;

  FakeCluster() {
    server.handle(KVGrpc.getRangeMethod(), this::range);
    server.handle(KVGrpc.getTxnMethod(), this::txn);
    server.handle(LeaseGrpc.getLeaseGrantMethod(), this::grant);
    server.handle(LeaseGrpc.getLeaseLeasesMethod(), _ -> listLeases());
    server.handle(
        LeaseGrpc.getLeaseTimeToLiveMethod(),
        request ->
            LeaseTimeToLiveResponse.newBuilder()
                .setID(request.getID())
                .setGrantedTTL(ttl(request.getID()))
                .build());
    server.handle(
        LeaseGrpc.getLeaseKeepAliveMethod(),
        request ->
            LeaseKeepAliveResponse.newBuilder()
                .setID(request.getID())
                .setTTL(ttl(request.getID()))
                .build());
  }

  RetryingClient connect() {
    return new RetryingClient("the fake", server.newClient(), _ -> {}, new CompletableFuture<>());
  }

  KeyValue put(String key, String value) {
    return put(key, value, 0);
  }

  KeyValue put(String key, String value, long lease) {
    return put(Put.of(key, value).lease(lease).request());
  }

  synchronized KeyValue put(PutRequest put) {
    KeyValue stored =
        KeyValue.newBuilder()
            .setKey(put.getKey())
            .setValue(put.getValue())
            .setLease(put.getLease())
            .setModRevision(++revision)
            .build();
    store.put(put.getKey(), stored);
    if (!ProgressMarker.isMarkerKey(put.getKey())) {
      history.add(put.getKey().toStringUtf8() + "=" + put.getValue().toStringUtf8());
    }
    return stored;
  }

  /// Every put so far as `key=value`, except those of progress markers.
  synchronized List<String> history() {
    return List.copyOf(history);
  }

  synchronized RangeResponse range(RangeRequest request) {
    ByteString end = request.getRangeEnd();
    Map<ByteString, KeyValue> selected;
    if (end.isEmpty()) {
      selected = store.subMap(request.getKey(), true, request.getKey(), true);
    } else if (end.equals(KeyRange.all().end())) {
      selected = store.tailMap(request.getKey());
    } else {
      selected = store.subMap(request.getKey(), end);
    }
    List<KeyValue> matches =
        selected.values().stream()
            .filter(keyValue -> keyValue.getModRevision() >= request.getMinModRevision())
            .toList();
    long limit = request.getLimit() == 0 ? Long.MAX_VALUE : request.getLimit();
    return RangeResponse.newBuilder()
        .addAllKvs(matches.stream().limit(limit).toList())
        .setMore(matches.size() > limit)
        .build();
  }

  /// Supports puts, conditional on a key's value or absence.
  synchronized TxnResponse txn(TxnRequest request) {
    boolean succeeded = request.getCompareList().stream().allMatch(this::evaluate);
    if (succeeded) {
      request.getSuccessList().forEach(operation -> put(operation.getRequestPut()));
    }
    return TxnResponse.newBuilder().setSucceeded(succeeded).build();
  }

  private boolean evaluate(Compare compare) {
    KeyValue stored = store.get(compare.getKey());
    return compare.hasValue()
        ? stored != null && stored.getValue().equals(compare.getValue())
        : stored == null;
  }

  private LeaseGrantResponse grant(LeaseGrantRequest request) {
    if (leases.putIfAbsent(request.getID(), request.getTTL()) != null) {
      throw Status.FAILED_PRECONDITION
          .withDescription("etcdserver: lease already exists")
          .asRuntimeException();
    }
    return LeaseGrantResponse.newBuilder().setID(request.getID()).setTTL(request.getTTL()).build();
  }

  private LeaseLeasesResponse listLeases() {
    LeaseLeasesResponse.Builder response = LeaseLeasesResponse.newBuilder();
    leases.keySet().forEach(id -> response.addLeases(LeaseStatus.newBuilder().setID(id)));
    return response.build();
  }

  private long ttl(long lease) {
    return leases.getOrDefault(lease, 0L);
  }

  @Override
  public void close() {
    server.close();
  }
}
