package io.kvorum.server.net;

import io.grpc.Attributes;
import io.grpc.BindableService;
import io.grpc.Server;
import io.grpc.ServerServiceDefinition;
import io.grpc.health.v1.HealthCheckResponse.ServingStatus;
import io.grpc.netty.InternalNettyServerCredentials;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.protobuf.services.HealthStatusManager;
import io.grpc.protobuf.services.ProtoReflectionService;
import io.grpc.protobuf.services.ProtoReflectionServiceV1;
import io.kvorum.invariant.ErrorMessages;
import io.kvorum.server.admission.ClientBudget;
import io.kvorum.server.tls.Tls;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOption;
import io.netty.channel.unix.UnixChannelOption;
import java.io.IOException;
import java.net.SocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/// Listens for clients. Each socket serves gRPC, HTTP/1.1 and plain HTTP/2 requests. The port adds
/// gRPC's health and reflection services to the given ones.
///
/// Handlers run on the event loops. The port closes gracefully: it accepts no new connections,
/// tells clients to go elsewhere, and answers requests in progress. When all are answered or the
/// grace period is over, it cuts the connections with the streams on them.
public final class ClientPort implements AutoCloseable {
  /// The common name in the certificate that the client of a connection has presented.
  public static final Attributes.Key<String> COMMON_NAME = Attributes.Key.create("common-name");

  private static final long CUT_SECONDS = 2;
  private static final int CLOSING_POLL_MILLIS = 5;
  private static final int QUIET_MILLIS = 250;

  private final PortLimits limits;
  private final NettyEventLoops loops;
  private final Optional<Tls> tls;
  private final ClientBudget budget;
  private final ConnectionGate gate;
  private final OwedAnswers owed = new OwedAnswers();
  private final HealthStatusManager health = new HealthStatusManager();
  private final List<Server> servers = new ArrayList<>();

  private ClientPort(PortLimits limits, NettyEventLoops loops, Optional<Tls> tls) {
    this.limits = limits;
    this.loops = loops;
    this.tls = tls;
    this.budget = new ClientBudget(limits.memoryBytes(), limits.maxConnections());
    this.gate = new ConnectionGate(budget, limits.greeting());
  }

  /// Listens on all points, or on none if one of them fails. Two points that differ only in whether
  /// they use TLS share one socket.
  ///
  /// @param tls encrypts the connections of all listen points whose URLs ask for it; must not be
  ///   empty if there are any
  /// @throws PortFailure when an address cannot be bound; those already bound are closed again
  public static ClientPort open(
      PortLimits limits, NettyEventLoops loops, Optional<Tls> tls, List<ListenPoint> points)
      throws PortFailure {
    ClientPort port = new ClientPort(limits, loops, tls);
    try {
      for (ListenPoint point : points) {
        boolean isShared = points.stream().anyMatch(point::sharesSocketWith);
        if (!isShared || point.url().scheme().isEncrypted()) {
          port.listen(point, isShared);
        }
      }
    } catch (PortFailure failure) {
      port.servers.forEach(Server::shutdownNow);
      throw failure;
    }
    return port;
  }

  private void listen(ListenPoint point, boolean isTlsOptional) throws PortFailure {
    Http1OrHttp2 protocols =
        new Http1OrHttp2(
            gate,
            loops.handshakes(),
            new HttpExchange.Service(
                point.http(),
                limits.maxMessageBytes(),
                owed,
                point.url().scheme().isEncrypted()
                    ? Optional.of(tls.orElseThrow())
                    : Optional.empty()),
            isTlsOptional);
    NettyServerBuilder builder =
        NettyServerBuilder.forAddress(
                point.address(loops), InternalNettyServerCredentials.create(protocols))
            .channelType(loops.channelType(point.url()))
            .bossEventLoopGroup(loops.group())
            .workerEventLoopGroup(loops.group())
            .directExecutor()
            .decompressorRegistry(DeferredGzip.REGISTRY)
            .withOption(ChannelOption.SO_BACKLOG, PortLimits.ACCEPT_BACKLOG);
    bound(builder);
    keepAlive(builder);
    if (!point.url().scheme().isSocketFile()) {
      networkOptions(builder);
    }
    serve(builder, point.calls());
    try {
      servers.add(builder.build().start());
    } catch (IOException e) {
      Throwable reason = e.getCause() == null ? e : e.getCause();
      throw new PortFailure(
          "cannot listen on " + point.url() + ": " + ErrorMessages.of(reason), reason);
    }
  }

  private void bound(NettyServerBuilder builder) {
    builder
        .maxInboundMessageSize(limits.maxMessageBytes())
        .maxInboundMetadataSize(PortLimits.MAX_HEADER_BYTES)
        .maxConcurrentCallsPerConnection(limits.maxStreamsPerConnection())
        .flowControlWindow(PortLimits.FLOW_CONTROL_WINDOW_BYTES)
        .maxRstFramesPerWindow(PortLimits.MAX_RESETS, PortLimits.RESET_WINDOW_SECONDS);
  }

  private void keepAlive(NettyServerBuilder builder) {
    builder
        .permitKeepAliveTime(limits.keepAlive().minClientInterval().toNanos(), TimeUnit.NANOSECONDS)
        .permitKeepAliveWithoutCalls(false);
    if (limits.keepAlive().interval().isPositive() && limits.keepAlive().timeout().isPositive()) {
      builder
          .keepAliveTime(limits.keepAlive().interval().toNanos(), TimeUnit.NANOSECONDS)
          .keepAliveTimeout(limits.keepAlive().timeout().toNanos(), TimeUnit.NANOSECONDS);
    } else {
      builder.keepAliveTime(Long.MAX_VALUE, TimeUnit.NANOSECONDS);
    }
  }

  /// Sets the options of TCP sockets. SO_REUSEADDR is always on, as in Go, so that a member can
  /// restart while connections of the old process linger.
  private void networkOptions(NettyServerBuilder builder) {
    builder
        .withOption(ChannelOption.SO_REUSEADDR, true)
        .withChildOption(ChannelOption.TCP_NODELAY, true);
    if (limits.reusePort() && loops.areNative()) {
      builder.withOption(UnixChannelOption.SO_REUSEPORT, true);
    }
  }

  private void serve(NettyServerBuilder builder, ListenPoint.GrpcCalls calls) {
    calls.tracers().forEach(builder::addStreamTracerFactory);
    builder.addStreamTracerFactory(owed);
    if (calls.services().isEmpty()) {
      return;
    }
    List<ServerServiceDefinition> all = new ArrayList<>(calls.services());
    for (BindableService own :
        List.of(
            health.getHealthService(),
            ProtoReflectionServiceV1.newInstance(),
            reflectionOfOlderTools())) {
      all.add(calls.decoding().apply(own.bindService()));
    }
    for (ServerServiceDefinition service : all) {
      builder.addService(calls.guarded(service));
    }
  }

  @SuppressWarnings("deprecation") // v1alpha: what grpcurl asked for until 2023
  private static BindableService reflectionOfOlderTools() {
    return ProtoReflectionService.newInstance();
  }

  /// Returns the addresses at which clients can connect, one per socket, in the order of the listen
  /// points. For port 0, they have the port that the system has chosen.
  public List<SocketAddress> addresses() {
    List<SocketAddress> addresses = new ArrayList<>();
    servers.forEach(server -> addresses.addAll(server.getListenSockets()));
    return List.copyOf(addresses);
  }

  /// The memory and the connection slots that the clients of this port share.
  public ClientBudget budget() {
    return budget;
  }

  /// Returns the number of open connections, of any protocol.
  public int openConnections() {
    return gate.open().size();
  }

  /// Sets the status in gRPC's health service, which tells clients whether to use this member.
  /// Calls and streams are served in either case.
  public void recommend(boolean isGoodChoice) {
    health.setStatus(
        HealthStatusManager.SERVICE_NAME_ALL_SERVICES,
        isGoodChoice ? ServingStatus.SERVING : ServingStatus.NOT_SERVING);
  }

  /// Waits up to the grace period for the answers to requests, and then cuts the connections. It
  /// cuts them below HTTP/2, because grpc-java would reset each stream as cancelled. etcd's client
  /// gives up a watch that was cancelled, but resumes one whose connection was lost.
  ///
  /// Must not be called on an event loop.
  @Override
  public void close() {
    health.enterTerminalState();
    servers.forEach(Server::shutdown);
    gate.open().forEach(ClientPort::finish);
    try {
      awaitAnswers();
      gate.open().forEach(Farewell::cut);
      gate.open().newCloseFuture().await(CUT_SECONDS, TimeUnit.SECONDS);
    } catch (InterruptedException e) {
      gate.open().forEach(Farewell::cut);
      Thread.currentThread().interrupt();
    }
    servers.forEach(Server::shutdownNow);
  }

  /// Returns once no request has been in progress for a while, or when the grace period is over.
  /// Clients learn a round trip late that the port closes, and the requests that they have sent by
  /// then must be answered, too.
  private void awaitAnswers() throws InterruptedException {
    int quietMillis = 0;
    for (long waited = 0;
        waited < limits.grace().toMillis() && quietMillis < QUIET_MILLIS && !gate.open().isEmpty();
        waited += CLOSING_POLL_MILLIS) {
      TimeUnit.MILLISECONDS.sleep(CLOSING_POLL_MILLIS);
      quietMillis = owed.count() > 0 ? 0 : quietMillis + CLOSING_POLL_MILLIS;
    }
  }

  /// Closes an HTTP/1 connection after the exchange in progress. Clients of HTTP/2 are told by
  /// grpc-java that the port closes.
  private static void finish(Channel channel) {
    if (!channel.eventLoop().inEventLoop()) {
      channel.eventLoop().execute(() -> finish(channel));
      return;
    }
    ChannelHandlerContext http1 = channel.pipeline().context(Http1Connection.class);
    if (http1 != null) {
      Http1Connection.closeWhenDone(http1);
    }
  }
}
