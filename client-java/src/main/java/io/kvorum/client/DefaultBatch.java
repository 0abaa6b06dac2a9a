package io.kvorum.client;

import com.google.protobuf.ByteString;
import io.kvorum.client.ClientException.Reason;
import io.kvorum.client.core.Delete;
import io.kvorum.client.core.Get;
import io.kvorum.client.core.Guard;
import io.kvorum.client.core.LeaseClient;
import io.kvorum.client.core.Op;
import io.kvorum.client.core.Put;
import io.kvorum.client.core.Txn;
import io.kvorum.proto.etcd.Compare.CompareResult;
import io.kvorum.proto.etcd.TxnResponse;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Supplier;

/// The implementation of [Batch].
final class DefaultBatch<K, V> implements Batch<K, V> {
  private final StoreWriter<K, V> writer;
  private final Keyspace<K, V> keyspace;
  private final Duration timeout;
  private final List<Guard> guards = new ArrayList<>();
  private final Operations success = new Operations();
  private final Operations failure = new Operations();
  private boolean usesTtl;

  DefaultBatch(StoreWriter<K, V> writer, Duration timeout) {
    this.writer = writer;
    this.keyspace = writer.keyspace();
    this.timeout = timeout;
  }

  @Override
  public Batch<K, V> ifAbsent(K key) {
    return ifUnchanged(key, 0);
  }

  @Override
  public Batch<K, V> ifPresent(K key) {
    return require(Guard.createRevision(keyspace.keyRange(key), CompareResult.GREATER, 0));
  }

  @Override
  public Batch<K, V> ifValue(K key, V value) {
    return require(
        Guard.value(keyspace.keyRange(key), CompareResult.EQUAL, keyspace.encodeValue(value)));
  }

  @Override
  public Batch<K, V> ifUnchanged(K key, long modRevision) {
    return require(Guard.modRevision(keyspace.keyRange(key), CompareResult.EQUAL, modRevision));
  }

  private Batch<K, V> require(Guard guard) {
    guards.add(guard);
    return this;
  }

  @Override
  public Batch<K, V> then(Consumer<Branch<K, V>> operations) {
    operations.accept(success);
    return this;
  }

  @Override
  public Batch<K, V> otherwise(Consumer<Branch<K, V>> operations) {
    operations.accept(failure);
    return this;
  }

  @Override
  public Result<K, V> commit() {
    try {
      return attempt();
    } catch (ClientException e) {
      if (!usesTtl || e.reason() != Reason.LEASE_LOST) {
        throw e;
      }
      writer.runtime().ttlLeases().clear(); // someone has revoked a shared lease
      return attempt();
    }
  }

  private Result<K, V> attempt() {
    Txn txn =
        Txn.when(guards.toArray(Guard[]::new)).then(success.build()).otherwise(failure.build());
    TxnResponse response = writer.txn(txn, result -> result).execute();
    Operations executed = response.getSucceeded() ? success : failure;
    return new Response<>(keyspace, response, Map.copyOf(executed.readIndexes));
  }

  private long leaseFor(Duration ttl) {
    ClientRuntime runtime = writer.runtime();
    LeaseClient leases = runtime.rpc().lease().withTimeout(timeout);
    return runtime
        .ttlLeases()
        .leaseFor(ttl, leaseTtl -> DefaultLease.grant(runtime, leases, leaseTtl).getID());
  }

  private final class Operations implements Branch<K, V> {
    /// Suppliers, because a TTL starts with the commit.
    private final List<Supplier<Op>> operations = new ArrayList<>();

    private final Map<ByteString, Integer> readIndexes = new HashMap<>();

    Op[] build() {
      return operations.stream().map(Supplier::get).toArray(Op[]::new);
    }

    private Branch<K, V> add(Op operation) {
      operations.add(() -> operation);
      return this;
    }

    @Override
    public Branch<K, V> get(K key) {
      Get get = Get.of(keyspace.keyRange(key));
      readIndexes.put(get.request().getKey(), operations.size());
      return add(get);
    }

    @Override
    public Branch<K, V> put(K key, V value) {
      return add(writer.encode(key, value));
    }

    @Override
    public Branch<K, V> put(K key, V value, Lease lease) {
      return add(writer.encode(key, value).lease(lease.id()));
    }

    @Override
    public Branch<K, V> put(K key, V value, Duration ttl) {
      Put put = writer.encode(key, value);
      Duration validTtl = Durations.requirePositive(ttl, "ttl");
      usesTtl = true;
      operations.add(() -> put.lease(leaseFor(validTtl)));
      return this;
    }

    @Override
    public Branch<K, V> delete(K key) {
      return add(Delete.of(keyspace.keyRange(key)));
    }

    @Override
    public Branch<K, V> deletePrefix(K prefix) {
      return add(Delete.of(keyspace.prefixRange(prefix)));
    }
  }

  private record Response<K, V>(
      Keyspace<K, V> keyspace, TxnResponse response, Map<ByteString, Integer> readIndexes)
      implements Result<K, V> {
    @Override
    public boolean succeeded() {
      return response.getSucceeded();
    }

    @Override
    public long revision() {
      return response.getHeader().getRevision();
    }

    @Override
    public Optional<KeyValue<K, V>> get(K key) {
      Integer index = readIndexes.get(keyspace.encodeKey(key));
      if (index == null) {
        throw new IllegalArgumentException("the executed branch did not read " + key);
      }
      return response.getResponses(index).getResponseRange().getKvsList().stream()
          .findFirst()
          .map(keyspace::decode);
    }
  }
}
