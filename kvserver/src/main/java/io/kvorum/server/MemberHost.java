package io.kvorum.server;

import static io.kvorum.server.config.Settings.ENABLE_DISTRIBUTED_TRACING;
import static io.kvorum.server.config.Settings.STORAGE_MEMORY_BYTES;
import static io.kvorum.server.config.Settings.UNSAFE_NO_FSYNC;

import io.grpc.ServerStreamTracer;
import io.kvorum.common.DirectoryPin;
import io.kvorum.common.Threads;
import io.kvorum.mvcc.StoreOptions;
import io.kvorum.raft.log.LogOptions;
import io.kvorum.replica.limits.HeapLimits;
import io.kvorum.replica.maintenance.AutomaticActions;
import io.kvorum.replica.membership.ListenUrl;
import io.kvorum.server.admin.clients.LoadRecorder;
import io.kvorum.server.config.MemberConfig;
import io.kvorum.server.gateway.Gateway;
import io.kvorum.server.http.HttpEndpoints;
import io.kvorum.server.http.MemberProbes;
import io.kvorum.server.lifecycle.Lifecycle;
import io.kvorum.server.lifecycle.LifecycleEvent;
import io.kvorum.server.lifecycle.ServerState;
import io.kvorum.server.metrics.ServerMetrics;
import io.kvorum.server.net.ClientPort;
import io.kvorum.server.net.ListenerSpec;
import io.kvorum.server.net.NettyEventLoops;
import io.kvorum.server.net.PortLimits;
import io.kvorum.server.peer.PeerEndpoint;
import io.kvorum.server.replacement.AutoReplace;
import io.kvorum.server.rpc.ClientServices;
import io.kvorum.server.rpc.TracingInterceptor;
import io.kvorum.server.tls.Tls;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// The parts of a server that outlive a [Member]: its state, its metrics, and its listeners with
/// their TLS. They are opened once, so health checks, metrics and the console respond in every
/// state. Each member attaches its services to the client port while it runs.
final class MemberHost implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(MemberHost.class);

  static final LongSupplier CLOCK = System::nanoTime;

  final MemberConfig config;
  final ServerHooks hooks;
  final Lifecycle lifecycle = new Lifecycle();
  final AutomaticActions actions = new AutomaticActions(CLOCK);
  final LoadRecorder load = new LoadRecorder(CLOCK);
  final ServerMetrics metrics;
  final List<ServerStreamTracer.Factory> tracers;
  final Optional<TracingInterceptor> tracing;
  final NettyEventLoops loops;
  final PeerEndpoint peers;
  final ClientPort clients;
  final Optional<AutoReplace> autoReplace;

  /// The directories that the latest start found or opened, and that its failure is about.
  volatile DirectoryPin directories = new DirectoryPin();

  /// Empty once a member has accepted clients.
  volatile Optional<WarmUpGate> warmUp;

  private final MemberResources resources = new MemberResources(failure -> {}, () -> {});
  private final HttpEndpoints http;
  private volatile boolean isAttached;

  /// @throws StartupException if a client URL or a certificate is unusable; nothing is left open
  MemberHost(MemberConfig config, ServerHooks hooks, Optional<WarmUpGate> warmUp)
      throws StartupException {
    this.warmUp = warmUp;
    this.config = config;
    this.hooks = hooks;
    this.metrics = new ServerMetrics(config, lifecycle::state, actions, CLOCK);
    this.tracers = ClientServices.tracers(metrics.trafficTracerFactory(), load);
    try {
      this.tracing =
          config.get(ENABLE_DISTRIBUTED_TRACING)
              ? Optional.of(resources.add(TracingInterceptor.create(config)))
              : Optional.empty();
      this.peers = resources.add(new PeerEndpoint(config, hooks::onPeerChannel, metrics::register));
      this.loops =
          resources.add(
              NettyEventLoops.start(
                  NettyEventLoops.loopCountFor(Runtime.getRuntime().availableProcessors())));
      ExecutorService httpThreads = Executors.newCachedThreadPool(Threads.poolFactory("http"));
      resources.add(httpThreads::shutdownNow);
      this.http =
          new HttpEndpoints(
              HttpEndpoints.HttpAccess.of(config), lifecycle::state, metrics, httpThreads);
      this.clients = resources.add(openClientPort());
      metrics.register(clients.budget());
      clients.setServing(false);
      this.autoReplace = AutoReplace.of(config, peers, lifecycle, actions, CLOCK);
    } catch (IOException e) {
      resources.close();
      throw new StartupException(e);
    } catch (RuntimeException | Error e) {
      resources.close();
      throw e;
    }
  }

  private ClientPort openClientPort() throws IOException {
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
        ListenerSpec.of(config.listeners(), grpc, this::acceptsGrpc, http, http.forMetricsUrl()),
        hooks::onClientChannel);
  }

  /// A connected client sends its calls here instead of to another member, so gRPC connections are
  /// closed unless the member serves, or has waited in vain for a leader (decision 61).
  private boolean acceptsGrpc() {
    ServerState state = lifecycle.state();
    return isAttached && (state.isServing() || state instanceof ServerState.WaitingForQuorum);
  }

  /// Returns the options of the Raft log.
  LogOptions logOptions() {
    return hooks
        .tune(LogOptions.defaults(CLOCK))
        .withSync(
            config.get(UNSAFE_NO_FSYNC) ? LogOptions.SyncMode.NEVER : LogOptions.SyncMode.ALWAYS);
  }

  /// Returns the options of the store.
  StoreOptions storeOptions() {
    StoreOptions defaults =
        config.undoWindow().isEnabled()
            ? StoreOptions.defaults().withUndoWindow()
            : StoreOptions.defaults();
    return hooks.tune(
        defaults
            .withRecordCacheBytes(
                HeapLimits.forCurrentJvm().scaleCacheSize(defaults.recordCacheBytes()))
            .withNativeBudgetBytes(config.get(STORAGE_MEMORY_BYTES)));
  }

  /// Routes calls and health checks to a member, until [#detach].
  ///
  /// @param documents the JSON bodies of informational endpoints, by path
  void attach(
      ListenerSpec.GrpcServices services,
      MemberProbes probes,
      Map<String, Supplier<String>> documents,
      BooleanSupplier isCertificateAuthEnabled) {
    clients.attach(services);
    http.attach(probes, metrics, documents, new Gateway(services, isCertificateAuthEnabled));
    isAttached = true;
  }

  /// Cuts off the member's clients, and removes its metrics. The listeners stay open.
  void detach() {
    isAttached = false;
    http.detach();
    metrics.detachMember();
    clients.setServing(false);
    clients.detach();
  }

  /// Reports that the attached member serves clients.
  void onReady() {
    if (!lifecycle.on(new LifecycleEvent.Ready()).isServing()) {
      return;
    }
    warmUp = Optional.empty();
    clients.setServing(true);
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
    consoleUrl()
        .ifPresent(url -> log.atInfo().addKeyValue("url", url).log("serving the web console"));
  }

  /// Returns the console's URL, if it is served on a TCP port. The client URLs serve no HTTP if
  /// there are separate HTTP URLs.
  private Optional<String> consoleUrl() {
    MemberConfig.Listeners listeners = config.listeners();
    List<ListenUrl> urls =
        listeners.httpUrls().isEmpty()
            ? config.identity().advertisedUrls().clientUrls()
            : listeners.httpUrls();
    return urls.stream()
        .filter(
            url ->
                HttpEndpoints.HttpAccess.of(config).isConsoleEnabled()
                    && !url.scheme().isUnixSocket())
        .map(url -> url.scheme() + "://" + url.address() + "/ui/")
        .findFirst();
  }

  @Override
  public void close() {
    resources.close();
  }
}
