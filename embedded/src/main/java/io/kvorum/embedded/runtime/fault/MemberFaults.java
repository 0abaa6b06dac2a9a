package io.kvorum.embedded.runtime.fault;

import io.grpc.ServerInterceptor;
import io.grpc.ServerInterceptors;
import io.grpc.ServerServiceDefinition;
import io.kvorum.embedded.Fault;
import io.kvorum.embedded.TestMember;
import io.kvorum.server.ServerHooks;
import io.kvorum.server.transport.net.ConnectionAdmitter;
import io.netty.channel.Channel;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;

/// The network faults of one member. They apply to its current and future connections, so they can
/// be injected while it is stopped, and they outlast its restarts.
///
/// A fault has taken effect on every connection when the method that injects it returns, and the
/// same holds for closing it. Thread-safe, but those methods must not be called on an event loop.
public final class MemberFaults implements ServerHooks {
  private final FaultInjector injector;
  private final ServerInterceptor responses;
  private final Connections peers = new Connections();
  private final Connections clients = new Connections();
  private final AtomicInteger isolations = new AtomicInteger();
  private final AtomicInteger blocks = new AtomicInteger();
  private final List<Duration> delays = new CopyOnWriteArrayList<>();

  MemberFaults(FaultInjector injector, ServerInterceptor responses) {
    this.injector = injector;
    this.responses = responses;
  }

  /// See [TestMember#isolate]. The caller checks the size of the cluster.
  public Fault isolate() {
    isolations.incrementAndGet();
    peers.forEach(this::updatePeer);
    return injector.track(() -> {
      isolations.decrementAndGet();
      peers.forEach(this::updatePeer);
    });
  }

  public boolean isIsolated() {
    return isolations.get() > 0;
  }

  /// See [TestMember#blockClients].
  public Fault blockClients() {
    blocks.incrementAndGet();
    clients.forEach(this::updateClient);
    return injector.track(() -> {
      blocks.decrementAndGet();
      clients.forEach(this::updateClient);
    });
  }

  /// See [TestMember#delayClients].
  ///
  /// @throws IllegalArgumentException if `delay` is negative
  public Fault delayClients(Duration delay) {
    if (delay.isNegative()) {
      throw new IllegalArgumentException("the delay must not be negative: " + delay);
    }
    delays.add(delay);
    clients.forEach(this::updateClient);
    return injector.track(() -> {
      delays.remove(delay);
      clients.forEach(this::updateClient);
    });
  }

  /// See [TestMember#resetConnections].
  public void resetConnections() {
    clients.forEach(ConnectionAdmitter::reset);
  }

  void discardBlockedRequests() {
    if (blocks.get() > 0) {
      resetConnections();
    }
  }

  @Override
  public void onPeerChannel(Channel channel) {
    peers.add(channel);
    updatePeer(channel);
  }

  @Override
  public void onClientChannel(Channel channel) {
    channel.pipeline().addFirst(new TrafficShaper(channel));
    clients.add(channel);
    updateClient(channel);
  }

  @Override
  public ServerServiceDefinition decorate(ServerServiceDefinition service) {
    return ServerInterceptors.intercept(service, responses);
  }

  private void updatePeer(Channel channel) {
    if (isIsolated()) {
      Blackhole.install(channel);
    } else {
      Blackhole.closeIfInstalled(channel);
    }
  }

  private void updateClient(Channel channel) {
    Duration delay = delays.stream().max(Comparator.naturalOrder()).orElse(Duration.ZERO);
    TrafficShaper shaper = channel.pipeline().get(TrafficShaper.class);
    shaper.update(new TrafficShaper.Conditions(blocks.get() > 0, delay));
  }
}
