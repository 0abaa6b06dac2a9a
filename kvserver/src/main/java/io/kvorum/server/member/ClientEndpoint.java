package io.kvorum.server.member;

import static io.kvorum.server.config.KvorumSettings.WARM_UP_REFUSE_CLIENTS;

import io.grpc.ServerStreamTracer;
import io.kvorum.common.Threads;
import io.kvorum.server.config.MemberConfig;
import io.kvorum.server.health.metrics.ServerMetrics;
import io.kvorum.server.http.HttpEndpoints;
import io.kvorum.server.http.MemberProbes;
import io.kvorum.server.http.StaticSite;
import io.kvorum.server.http.gateway.Gateway;
import io.kvorum.server.lifecycle.Lifecycle;
import io.kvorum.server.lifecycle.LifecycleEvent;
import io.kvorum.server.lifecycle.ServerState;
import io.kvorum.server.transport.grpc.ClientPort;
import io.kvorum.server.transport.net.HttpExchange;
import io.kvorum.server.transport.net.ListenerSpec;
import io.kvorum.server.transport.net.NettyEventLoops;
import io.kvorum.server.transport.net.PortLimits;
import io.kvorum.server.transport.tls.Tls;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// A server's client listeners, with their TLS and event loops. They are opened once, so health
/// checks and metrics respond in every state. Each member attaches its services while it runs.
public final class ClientEndpoint implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(ClientEndpoint.class);

  private final MemberConfig config;
  private final Lifecycle lifecycle;
  private final ServerMetrics metrics;
  private final MemberResources resources = new MemberResources(failure -> {}, () -> {});
  private final NettyEventLoops loops;
  private final HttpEndpoints http;
  private final ClientPort port;
  private volatile boolean isAttached;
  private volatile boolean isNeeded;
  private volatile Runnable clientListener = () -> {};

  /// @param sites receives an executor on which the sites can block
  /// @throws IOException if a client URL or a certificate is unusable; nothing is left open
  public ClientEndpoint(
      MemberConfig config,
      Lifecycle lifecycle,
      ServerMetrics metrics,
      List<ServerStreamTracer.Factory> tracers,
      Function<Executor, List<StaticSite>> sites,
      ClientPort.ChannelHook hook)
      throws IOException {
    this.config = config;
    this.lifecycle = lifecycle;
    this.metrics = metrics;
    try {
      int cores = Runtime.getRuntime().availableProcessors();
      this.loops = resources.add(NettyEventLoops.start(NettyEventLoops.loopCountFor(cores)));
      ExecutorService threads = Executors.newCachedThreadPool(Threads.poolFactory("http"));
      resources.add(threads::shutdownNow);
      this.http =
          new HttpEndpoints(
              HttpEndpoints.HttpAccess.of(config),
              lifecycle::state,
              metrics,
              sites.apply(threads),
              threads);
      this.port = resources.add(openClientPort(tracers, hook));
      metrics.register(port.ledger());
      port.setServing(false);
    } catch (IOException | RuntimeException | Error e) {
      resources.close();
      throw e;
    }
  }

  public NettyEventLoops loops() {
    return loops;
  }

  public ClientPort port() {
    return port;
  }

  private ClientPort openClientPort(
      List<ServerStreamTracer.Factory> tracers, ClientPort.ChannelHook hook) throws IOException {
    Optional<Tls> tls =
        config.listeners().hasClientTls()
            ? Optional.of(resources.add(Tls.start(Tls.EndpointType.CLIENT, config.tls().clients())))
            : Optional.empty();
    tls.ifPresent(metrics::register);
    var grpc = ListenerSpec.GrpcServices.withTracers(tracers);
    return ClientPort.open(
        PortLimits.of(config),
        loops,
        tls,
        ListenerSpec.of(
            config.listeners(),
            grpc,
            this::acceptsGrpc,
            this::onClient,
            this::handleHttp,
            http.forMetricsUrl()),
        hook);
  }

  /// A client opens a gRPC connection, or calls the JSON gateway. Nothing tells whether it knows
  /// another member, so it needs this one unless the operator says otherwise. So does one that is
  /// let in while the member waits for a quorum, because it will go on sending its calls here.
  private void onClient() {
    if (acceptsGrpc() || !config.get(WARM_UP_REFUSE_CLIENTS)) {
      isNeeded = true;
      clientListener.run();
    }
  }

  /// Returns whether a client has come that must not wait for a warm-up (decision 36).
  public boolean isNeeded() {
    return isNeeded;
  }

  private void handleHttp(HttpExchange exchange) {
    if (Gateway.handles(exchange.request().path())) {
      onClient();
    }
    http.handle(exchange);
  }

  /// Sets who is told of each client that [needs the member][#isNeeded]. It runs on an event loop,
  /// before the state decides whether the client is served.
  void setClientListener(Runnable listener) {
    clientListener = listener;
  }

  /// A connected client sends its calls here instead of to another member, so gRPC connections are
  /// closed unless the member serves, or has waited in vain for a leader (decision 2).
  private boolean acceptsGrpc() {
    ServerState state = lifecycle.state();
    return isAttached && (state.isServing() || state instanceof ServerState.WaitingForQuorum);
  }

  /// Routes calls and health checks to a member, until [#detach].
  ///
  /// @param documents the JSON bodies of informational endpoints, by path
  public void attach(
      ListenerSpec.GrpcServices services,
      MemberProbes probes,
      Map<String, Supplier<String>> documents,
      BooleanSupplier isCertificateAuthEnabled) {
    port.attach(services);
    http.attach(probes, metrics, documents, new Gateway(services, isCertificateAuthEnabled));
    isAttached = true;
  }

  /// Cuts off the member's clients, and removes its metrics. The listeners stay open.
  public void detach() {
    isAttached = false;
    http.detach();
    metrics.member().detach();
    port.setServing(false);
    port.detach();
  }

  /// Reports that the attached member serves clients.
  public void onReady() {
    if (!lifecycle.on(new LifecycleEvent.Ready()).isServing()) {
      return;
    }
    port.setServing(true);
    for (MemberConfig.Listeners.ServedUrl servedUrl : config.listeners().servedUrls()) {
      log.atInfo().log("ready to serve client requests");
      log.atInfo()
          .addKeyValue("traffic", servedUrl.traffic())
          .addKeyValue("address", servedUrl.url().address())
          .log(
              servedUrl.url().scheme().usesTls()
                  ? "serving client traffic securely"
                  : "serving client traffic insecurely; this is strongly discouraged!");
    }
  }

  @Override
  public void close() {
    resources.close();
  }
}
