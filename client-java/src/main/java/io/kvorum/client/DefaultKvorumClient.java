package io.kvorum.client;

import com.google.protobuf.ByteString;
import io.kvorum.client.core.coordination.Contender;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Consumer;

/// The implementation of [KvorumClient], and of its views.
final class DefaultKvorumClient extends DefaultKeyValueStore<String, String>
    implements KvorumClient {
  private final SharedSession session;
  private final boolean isView;

  DefaultKvorumClient(ClientRuntime runtime, SharedSession session, Duration timeout) {
    super(runtime, Keyspace.ROOT, timeout, Fence.NONE);
    this.session = session;
    this.isView = false;
  }

  private DefaultKvorumClient(
      DefaultKvorumClient parent, Keyspace<String, String> keyspace, Duration timeout) {
    super(parent.runtime, keyspace, timeout, Fence.NONE);
    this.session = parent.session;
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
    Contender contender = Contender.exclusive(keyspace.encodeKey(name), ByteString.EMPTY);
    return coordinator().tryAcquire(contender, wait);
  }

  @Override
  public DistributedSemaphore semaphore(String name, int permits) {
    return new DefaultSemaphore(
        coordinator(), Contender.semaphore(keyspace.encodeKey(name), permits));
  }

  @Override
  public void lead(String name, String value, LeaderTask task) {
    new Election(coordinator(), keyspace.encodeKey(name)).lead(value, task);
  }

  @Override
  public Optional<String> leader(String name) {
    return new Election(coordinator(), keyspace.encodeKey(name)).leader();
  }

  private Coordinator coordinator() {
    return new Coordinator(runtime, session, timeout);
  }

  @Override
  public ConnectionState connectionState() {
    return runtime.isClosed()
        ? ConnectionState.CLOSED
        : ConnectionStateSubscription.convert(runtime.rpc().connectivity().state());
  }

  @Override
  public Subscription onConnectionState(Consumer<ConnectionState> listener) {
    return ConnectionStateSubscription.start(runtime, Objects.requireNonNull(listener, "listener"));
  }
}
