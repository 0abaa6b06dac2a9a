package io.kvorum.client;

import io.kvorum.client.core.Get;
import io.kvorum.client.core.KvClient;
import io.kvorum.client.core.RequestRange;
import io.kvorum.proto.etcd.RangeResponse;
import java.util.Optional;
import java.util.function.UnaryOperator;

/// The reads of a store, or of one of its read-only views.
///
/// @param kv has the view's timeout
/// @param options adds the view's revision or consistency level to a request
record StoreReader<K, V>(
    ClientRuntime runtime, KvClient kv, Keyspace<K, V> keyspace, UnaryOperator<Get> options)
    implements KeyValueReader<K, V> {

  StoreReader<K, V> with(UnaryOperator<Get> newOptions) {
    return new StoreReader<>(runtime, kv, keyspace, newOptions);
  }

  @Override
  public Optional<KeyValue<K, V>> get(K key) {
    return getCall(key).execute();
  }

  @Override
  public long countPrefix(K prefix) {
    return countCall(prefix).execute();
  }

  @Override
  public Scan<K, V> scanPrefix(K prefix) {
    return newScan(keyspace.prefixRange(prefix));
  }

  @Override
  public Scan<K, V> scanRange(K from, K to) {
    return newScan(keyspace.range(from, to));
  }

  private Scan<K, V> newScan(RequestRange range) {
    return new PagedScan<>(this, options.apply(Get.of(range)), Long.MAX_VALUE);
  }

  StoreCall<?, Optional<KeyValue<K, V>>> getCall(K key) {
    Get get = options.apply(Get.of(keyspace.keyRange(key)));
    return StoreCall.read(
        runtime,
        () -> kv.get(get),
        response ->
            response.getKvsCount() == 0
                ? Optional.empty()
                : Optional.of(keyspace.decode(response.getKvs(0))));
  }

  StoreCall<?, Long> countCall(K prefix) {
    Get get = options.apply(Get.of(keyspace.prefixRange(prefix)).countOnly());
    return StoreCall.read(runtime, () -> kv.get(get), RangeResponse::getCount);
  }

  /// Executes `get` as it is, without the view's options.
  RangeResponse read(Get get) {
    return StoreCall.read(runtime, () -> kv.get(get), response -> response).execute();
  }
}
