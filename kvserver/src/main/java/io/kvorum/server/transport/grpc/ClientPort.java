package io.kvorum.server.transport.grpc;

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
import io.kvorum.common.ErrorMessages;
import io.kvorum.raft.peer.TcpChannels;
import io.kvorum.server.admission.MemoryLedger;
import io.kvorum.server.transport.net.ConnectionAdmitter;
import io.kvorum.server.transport.net.Http1Connection;
import io.kvorum.server.transport.net.HttpExchange;
import io.kvorum.server.transport.net.InFlightRequestTracker;
import io.kvorum.server.transport.net.LingeringCloseHandler;
import io.kvorum.server.transport.net.ListenerSpec;
import io.kvorum.server.transport.net.NettyEventLoops;
import io.kvorum.server.transport.net.PortLimits;
import io.kvorum.server.transport.tls.Tls;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOption;
import io.netty.channel.epoll.Epoll;
import io.netty.channel.epoll.EpollChannelOption;
import io.netty.channel.epoll.EpollServerDomainSocketChannel;
import io.netty.channel.group.ChannelGroupFuture;
import io.netty.channel.unix.UnixChannelOption;
import java.io.IOException;
import java.net.SocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;

/// Listens for client connections. Each socket serves gRPC, HTTP/1.1 and plain HTTP/2. gRPC's
/// health and reflection services are added automatically.
///
/// Handlers run on the event loops. Shutdown is graceful: the port stops accepting connections,
/// signals clients to fail over, and drains in-flight requests. Once they finish or the grace
/// period expires, it closes the remaining connections and their streams.
public final class ClientPort implements AutoCloseable {
  /// The common name of the connection's client certificate.
  public static final Attributes.Key<String> COMMON_NAME = Attributes.Key.create("common-name");

  private static final long CLOSE_TIMEOUT_SECONDS = 2;
  private static final int DRAIN_POLL_MILLIS = 5;
  private static final int QUIET_PERIOD_MILLIS = 250;

  private final PortLimits limits;
  private final NettyEventLoops loops;
  private final Optional<Tls> tls;
  private final MemoryLedger ledger;
  private final ConnectionAdmitter admitter;
  private final InFlightRequestTracker inFlight = new InFlightRequestTracker();
  private final HealthStatusManager health = new HealthStatusManager();
  private final AtomicBoolean isClosed = new AtomicBoolean();
  private final ServiceRegistry registry = new ServiceRegistry();
  private final List<Server> servers = new ArrayList<>();

  /// Receives each accepted connection.
  public interface ChannelHook extends Consumer<Channel> {}

  private ClientPort(
      PortLimits limits, NettyEventLoops loops, Optional<Tls> tls, Consumer<Channel> hook) {
    this.limits = limits;
    this.loops = loops;
    this.tls = tls;
    this.ledger =
        new MemoryLedger(limits.memoryBytes(), limits.responseBytes(), limits.maxConnections());
    this.admitter = new ConnectionAdmitter(ledger, limits.prefaceTimeout(), hook);
  }

  /// Binds all listeners, or none if any of them fails. Two listeners that differ only in their use
  /// of TLS share a socket.
  ///
  /// @param tls the TLS configuration; required if any listener has a TLS URL
  /// @param hook called on the event loop for each accepted connection, before any data flows
  /// @throws IOException if an address cannot be bound, in which case those already bound are
  ///   closed
  public static ClientPort open(
      PortLimits limits,
      NettyEventLoops loops,
      Optional<Tls> tls,
      List<ListenerSpec> listeners,
      Consumer<Channel> hook)
      throws IOException {
    ClientPort port = new ClientPort(limits, loops, tls, hook);
    listeners.stream()
        .map(ListenerSpec::grpc)
        .filter(grpc -> !grpc.services().isEmpty())
        .findFirst()
        .ifPresent(port::attach);
    try {
      for (ListenerSpec listener : listeners) {
        boolean isShared = listeners.stream().anyMatch(listener::sharesSocketWith);
        if (!isShared || listener.url().scheme().usesTls()) {
          port.listen(listener, isShared);
        }
      }
    } catch (IOException | RuntimeException | Error failure) {
      port.servers.forEach(Server::shutdownNow);
      throw failure;
    }
    return port;
  }

  private void listen(ListenerSpec listener, boolean isTlsOptional) throws IOException {
    HttpProtocolNegotiator negotiator =
        new HttpProtocolNegotiator(
            admitter,
            loops.handshakeExecutor(),
            new HttpExchange.ListenerContext(
                listener.http(),
                limits.maxMessageBytes(),
                inFlight,
                listener.url().scheme().usesTls()
                    ? Optional.of(tls.orElseThrow())
                    : Optional.empty()),
            isTlsOptional,
            limits.keepAlive());
    SocketAddress address = listener.address();
    NettyServerBuilder builder =
        NettyServerBuilder.forAddress(address, InternalNettyServerCredentials.create(negotiator))
            .channelFactory(() ->
                listener.url().scheme().isUnixSocket()
                    ? new EpollServerDomainSocketChannel()
                    : TcpChannels.newServerChannel(address))
            .bossEventLoopGroup(loops.group())
            .workerEventLoopGroup(loops.group())
            .directExecutor()
            .decompressorRegistry(DeferredGzipDecompressor.REGISTRY)
            .withOption(ChannelOption.SO_BACKLOG, PortLimits.ACCEPT_BACKLOG);
    configureLimits(builder);
    configureKeepAlive(builder);
    if (listener.url().scheme().isUnixSocket()) {
      // gRPC sets this option, and Netty would warn about it.
      builder.withChildOption(ChannelOption.SO_KEEPALIVE, null);
    } else {
      configureTcp(builder);
    }
    addServices(builder, listener.grpc());
    try {
      servers.add(builder.build().start());
    } catch (IOException e) {
      Throwable reason = e.getCause() == null ? e : e.getCause();
      throw new IOException(
          "cannot listen on " + listener.url() + ": " + ErrorMessages.of(reason), reason);
    }
  }

  private void configureLimits(NettyServerBuilder builder) {
    builder
        .maxInboundMessageSize(limits.maxMessageBytes())
        .maxInboundMetadataSize(PortLimits.MAX_HEADER_BYTES)
        .maxConcurrentCallsPerConnection(limits.maxStreamsPerConnection())
        .flowControlWindow(PortLimits.STREAM_WINDOW_BYTES)
        .maxRstFramesPerWindow(PortLimits.MAX_RESETS, PortLimits.RESET_WINDOW_SECONDS);
  }

  private void configureKeepAlive(NettyServerBuilder builder) {
    builder
        .permitKeepAliveTime(limits.keepAlive().minClientInterval().toNanos(), TimeUnit.NANOSECONDS)
        .permitKeepAliveWithoutCalls(false)
        .keepAliveTime(Long.MAX_VALUE, TimeUnit.NANOSECONDS); // see KeepAlivePinger
  }

  /// Sets TCP socket options. As in Go, SO_REUSEADDR is always enabled, so that a member can
  /// restart while the old process's connections linger.
  private void configureTcp(NettyServerBuilder builder) {
    builder
        .withOption(ChannelOption.SO_REUSEADDR, true)
        .withChildOption(ChannelOption.TCP_NODELAY, true);
    if (Epoll.isAvailable()) {
      builder.withChildOption(EpollChannelOption.TCP_NOTSENT_LOWAT, PortLimits.MAX_UNSENT_BYTES);
    }
    if (limits.reusePort() && Epoll.isAvailable()) {
      builder.withOption(UnixChannelOption.SO_REUSEPORT, true);
    }
  }

  private void addServices(NettyServerBuilder builder, ListenerSpec.GrpcServices grpcServices) {
    builder.addStreamTracerFactory(new CallStreamTracer());
    grpcServices.tracers().forEach(builder::addStreamTracerFactory);
    builder.addStreamTracerFactory(inFlight);
    if (!grpcServices.equals(ListenerSpec.GrpcServices.none())) {
      builder.fallbackHandlerRegistry(registry);
    }
  }

  /// Serves these services on every listener that serves gRPC. Their tracers must be the
  /// listeners'.
  public void attach(ListenerSpec.GrpcServices grpcServices) {
    List<ServerServiceDefinition> allServices = new ArrayList<>(grpcServices.services());
    for (BindableService builtIn :
        List.of(
            health.getHealthService(),
            ProtoReflectionServiceV1.newInstance(),
            legacyReflectionService())) {
      allServices.add(grpcServices.decodingLimiter().apply(builtIn.bindService()));
    }
    inFlight.setRpcs(grpcServices.rpcs());
    registry.replace(allServices.stream().map(grpcServices::intercept).toList());
  }

  /// Stops serving the attached services, and resets all connections, so that nothing refers to
  /// them any more. The port keeps listening. Must not be called on an event loop.
  public void detach() {
    registry.replace(List.of());
    ChannelGroupFuture closed = admitter.openChannels().newCloseFuture();
    admitter.openChannels().forEach(ConnectionAdmitter::reset);
    closed.awaitUninterruptibly(CLOSE_TIMEOUT_SECONDS, TimeUnit.SECONDS);
    loops.awaitQueuedTasks();
  }

  @SuppressWarnings("deprecation") // v1alpha, for older versions of grpcurl
  private static BindableService legacyReflectionService() {
    return ProtoReflectionService.newInstance();
  }

  /// Returns the bound addresses, one per socket, in listener order. Port 0 is resolved to the
  /// ephemeral port.
  public List<SocketAddress> addresses() {
    List<SocketAddress> addresses = new ArrayList<>();
    servers.forEach(server -> addresses.addAll(server.getListenSockets()));
    return List.copyOf(addresses);
  }

  /// Returns the ledger of this port's clients.
  public MemoryLedger ledger() {
    return ledger;
  }

  /// Returns the number of open connections across all protocols.
  public int openConnections() {
    return admitter.openChannels().size();
  }

  /// Sets the status reported by gRPC's health service, which clients use to pick a member. Calls
  /// and streams are served regardless.
  public void setServing(boolean isServing) {
    health.setStatus(
        HealthStatusManager.SERVICE_NAME_ALL_SERVICES,
        isServing ? ServingStatus.SERVING : ServingStatus.NOT_SERVING);
  }

  /// Waits up to the grace period for in-flight requests, and then closes the connections. They are
  /// closed below the HTTP/2 layer, because grpc-java would reset each stream as canceled, and
  /// etcd's client resumes a watch after a lost connection but not after a cancellation.
  ///
  /// Must not be called on an event loop.
  @Override
  public void close() {
    if (isClosed.getAndSet(true)) {
      return;
    }
    health.enterTerminalState();
    servers.forEach(Server::shutdown);
    admitter.openChannels().forEach(ClientPort::drainHttp1);
    try {
      awaitDrained();
      admitter.openChannels().forEach(LingeringCloseHandler::linger);
      admitter.openChannels().newCloseFuture().await(CLOSE_TIMEOUT_SECONDS, TimeUnit.SECONDS);
    } catch (InterruptedException e) {
      admitter.openChannels().forEach(LingeringCloseHandler::closeNow);
      Thread.currentThread().interrupt();
    }
    servers.forEach(Server::shutdownNow);
  }

  /// Resets all connections without notifying clients or draining their requests, and stops
  /// listening. The port must still be closed. Must not be called on an event loop.
  public void abort() {
    admitter.abort();
    admitter
        .openChannels()
        .newCloseFuture()
        .awaitUninterruptibly(CLOSE_TIMEOUT_SECONDS, TimeUnit.SECONDS);
    servers.forEach(Server::shutdownNow);
  }

  /// Blocks until no request has been in flight for a quiet period, or the grace period expires.
  /// Clients learn of the shutdown a round trip later, and any requests that they send before then
  /// must also be served.
  private void awaitDrained() throws InterruptedException {
    int quietMillis = 0;
    for (long waitedMillis = 0;
        waitedMillis < limits.gracePeriod().toMillis()
            && quietMillis < QUIET_PERIOD_MILLIS
            && !admitter.openChannels().isEmpty();
        waitedMillis += DRAIN_POLL_MILLIS) {
      TimeUnit.MILLISECONDS.sleep(DRAIN_POLL_MILLIS);
      quietMillis = inFlight.count() > 0 ? 0 : quietMillis + DRAIN_POLL_MILLIS;
    }
  }

  /// Closes an HTTP/1 connection after its current exchange. grpc-java notifies HTTP/2 clients
  /// itself.
  private static void drainHttp1(Channel channel) {
    if (!channel.eventLoop().inEventLoop()) {
      channel.eventLoop().execute(() -> drainHttp1(channel));
      return;
    }
    ChannelHandlerContext http1 = channel.pipeline().context(Http1Connection.class);
    if (http1 != null) {
      Http1Connection.closeWhenDone(http1);
    }
  }
}
