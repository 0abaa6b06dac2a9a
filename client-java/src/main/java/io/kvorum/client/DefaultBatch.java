package io.kvorum.client;

import com.google.protobuf.ByteString;
import io.kvorum.client.core.Delete;
import io.kvorum.client.core.Get;
import io.kvorum.client.core.Guard;
import io.kvorum.client.core.Op;
import io.kvorum.proto.etcd.Compare.CompareResult;
import io.kvorum.proto.etcd.TxnResponse;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/// The implementation of [Batch].
final class DefaultBatch<K, V> implements Batch<K, V> {
  private final StoreWriter<K, V> writer;
  private final Keyspace<K, V> keyspace;
  private final List<Guard> guards = new ArrayList<>();
  private final Operations success = new Operations();
  private final Operations failure = new Operations();

  DefaultBatch(StoreWriter<K, V> writer) {
    this.writer = writer;
    this.keyspace = writer.keyspace();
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
    return call().execute();
  }

  @Override
  public CompletableFuture<Result<K, V>> commitAsync() {
    return DefaultAsyncKeyValueStore.submit(this::call);
  }

  private StoreCall<?, Result<K, V>> call() {
    Map<ByteString, Integer> successReads = Map.copyOf(success.readIndexes);
    Map<ByteString, Integer> failureReads = Map.copyOf(failure.readIndexes);
    return writer.txn(
        guards,
        success.operations,
        failure.operations,
        response ->
            new Response<>(
                keyspace, response, response.getSucceeded() ? successReads : failureReads));
  }

  private final class Operations implements Branch<K, V> {
    private final List<Operation> operations = new ArrayList<>();
    private final Map<ByteString, Integer> readIndexes = new HashMap<>();

    private Branch<K, V> add(Op operation) {
      operations.add(Operation.of(operation));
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
      operations.add(Operation.expiring(writer.encode(key, value), ttl));
      return this;
    }

    @Override
    public Branch<K, V> update(K key, V value) {
      return add(writer.encode(key, value).keepLease());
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
