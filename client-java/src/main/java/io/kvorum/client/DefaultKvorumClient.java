package io.kvorum.client;

import com.google.protobuf.ByteString;
import io.kvorum.client.core.coordination.Contender;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.function.Consumer;

/// The implementation of [KvorumClient].
final class DefaultKvorumClient extends DefaultKeyValueStore<String, String>
    implements KvorumClient {
  final SharedSession session;

  DefaultKvorumClient(
      ClientRuntime runtime,
      SharedSession session,
      Keyspace<String, String> keyspace,
      Duration timeout) {
    super(runtime, keyspace, timeout, Fence.NONE);
    this.session = session;
  }

  @Override
  public Lease openLease(Duration ttl) {
    return DefaultLease.open(runtime, ttl, timeout);
  }

  @Override
  public void close() {
    runtime.close();
  }

  @Override
  public Optional<Permit> tryLock(String name, Duration wait) {
    return coordinator().tryAcquire(exclusive(name, ""), wait);
  }

  @Override
  public DistributedLock getLock(String name) {
    return new DefaultLock(coordinator(), exclusive(name, ""));
  }

  @Override
  public DistributedSemaphore getSemaphore(String name, int permits) {
    return new DefaultSemaphore(
        coordinator(), Contender.semaphore(keyspace.encodeKey(name), permits));
  }

  @Override
  public Leadership lead(String name, String value, LeaderTask task) {
    Objects.requireNonNull(task, "task");
    return startCampaign(name, value, (leadership, revoked) -> task.run(leadership));
  }

  @Override
  public Leadership campaign(String name, String value, LeadershipListener listener) {
    return startCampaign(
        name, value, Campaign.notifying(Objects.requireNonNull(listener, "listener")));
  }

  private Leadership startCampaign(String name, String value, Campaign.Work work) {
    return new Campaign(coordinator(), exclusive(name, value), work).start();
  }

  @Override
  public Optional<String> getLeader(String name) {
    return coordinator().leader(exclusive(name, ""));
  }

  private Contender exclusive(String name, String value) {
    return Contender.exclusive(keyspace.encodeKey(name), ByteString.copyFromUtf8(value))
        .ignoringOtherKeys();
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

  @Override
  public boolean hasSession() {
    return session.isAlive();
  }

  @Override
  public void onCache(BiConsumer<String, Cache<?, ?>> listener) {
    runtime.caches().addListener(Objects.requireNonNull(listener, "listener"));
  }
}
