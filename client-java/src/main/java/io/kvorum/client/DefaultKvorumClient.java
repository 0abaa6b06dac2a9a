package io.kvorum.client;

import java.time.Duration;
import java.util.Optional;
import java.util.function.Consumer;

/// The implementation of [KvorumClient], and of its views.
final class DefaultKvorumClient extends DefaultKeyValueStore<String, String>
    implements KvorumClient {
  private final boolean isView;

  DefaultKvorumClient(ClientRuntime runtime, Duration timeout) {
    super(runtime, Keyspace.ROOT, timeout, Fence.NONE);
    this.isView = false;
  }

  private DefaultKvorumClient(
      DefaultKvorumClient parent, Keyspace<String, String> keyspace, Duration timeout) {
    super(parent.runtime, keyspace, timeout, Fence.NONE);
    this.isView = true;
  }

  @Override
  public KvorumClient namespace(String prefix) {
    return new DefaultKvorumClient(this, keyspace.nested(prefix), timeout);
  }

  @Override
  public KvorumClient withTimeout(Duration timeout) {
    return new DefaultKvorumClient(this, keyspace, timeout);
  }

  @Override
  public <K, V> KeyValueStore<K, V> store(Codec<K> keys, Codec<V> values) {
    return new DefaultKeyValueStore<>(
        runtime, new Keyspace<>(keyspace.namespace(), keys, values), timeout, Fence.NONE);
  }

  @Override
  public Lease openLease(Duration ttl) {
    return DefaultLease.open(runtime, ttl, timeout);
  }

  @Override
  public void close() {
    if (!isView) {
      runtime.close();
    }
  }

  @Override
  public Optional<Permit> tryLock(String name, Duration wait) {
    throw new UnsupportedOperationException();
  }

  @Override
  public DistributedSemaphore semaphore(String name, int permits) {
    throw new UnsupportedOperationException();
  }

  @Override
  public void lead(String name, String value, LeaderTask task) {
    throw new UnsupportedOperationException();
  }

  @Override
  public Optional<String> leader(String name) {
    throw new UnsupportedOperationException();
  }

  @Override
  public ConnectionState connectionState() {
    throw new UnsupportedOperationException();
  }

  @Override
  public Subscription onConnectionState(Consumer<ConnectionState> listener) {
    throw new UnsupportedOperationException();
  }
}
