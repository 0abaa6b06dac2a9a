package io.kvorum.server;

import static io.kvorum.server.config.Settings.CLIENT_CERT_AUTH;
import static io.kvorum.server.config.Settings.ENABLE_DISTRIBUTED_TRACING;
import static io.kvorum.server.config.Settings.ENABLE_GRPC_GATEWAY;
import static io.kvorum.server.config.Settings.ETCD_VERSION;
import static io.kvorum.server.config.Settings.FEATURE_GATES;

import io.kvorum.mvcc.watch.WatchHub;
import io.kvorum.raft.node.RaftStatus;
import io.kvorum.replica.auth.AuthState;
import io.kvorum.replica.membership.ListenUrl;
import io.kvorum.replica.membership.VersionJson;
import io.kvorum.server.admission.ConnectionAccount;
import io.kvorum.server.audit.AuditLog;
import io.kvorum.server.config.MemberConfig;
import io.kvorum.server.gateway.Gateway;
import io.kvorum.server.http.HttpEndpoints;
import io.kvorum.server.http.MemberProbes;
import io.kvorum.server.metrics.ServerMetrics;
import io.kvorum.server.net.ClientPort;
import io.kvorum.server.net.HttpExchange.UnavailableHandler;
import io.kvorum.server.net.ListenerSpec;
import io.kvorum.server.net.PortLimits;
import io.kvorum.server.rpc.TracingInterceptor;
import io.kvorum.server.tls.Tls;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Serves the gRPC services and HTTP endpoints on a member's client port.
final class ApiServer implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(ApiServer.class);

  private final MemberConfig config;
  private final Replica replica;
  private final ServerMetrics metrics;
  private final MemberThreads threads;
  private final ServerHooks hooks;
  private final ClientApi api;
  private Optional<Tls> tls = Optional.empty();
  private Optional<TracingInterceptor> tracing = Optional.empty();
  private volatile @Nullable ClientPort port; // null until the port is open

  ApiServer(
      MemberConfig config,
      Replica replica,
      ClusterServices cluster,
      ServerMetrics metrics,
      MemberThreads threads,
      ServerHooks hooks) {
    this.config = config;
    this.replica = replica;
    this.metrics = metrics;
    this.threads = threads;
    this.hooks = hooks;
    this.api = new ClientApi(config, replica, cluster, metrics, threads);
  }

  /// Opens the port early if peers are rejecting this member, so that health checks report the
  /// reason until [#serve] is called. Does nothing if there are no rejections or the port is
  /// already open.
  ///
  /// @throws StartupException if the port cannot be opened
  void reportRejections() throws StartupException {
    if (port != null || replica.peers().rejections().isEmpty()) {
      return;
    }
    if (config.listeners().hasClientTls()) {
      try {
        tls = Optional.of(Tls.startPreferringHttp1(config.tls().clients()));
      } catch (IOException e) {
        throw new StartupException(e);
      }
    }
    UnavailableHandler http =
        new UnavailableHandler(
            () ->
                "[-]membership failed: this member has not joined its cluster\n"
                    + String.join("\n", replica.peers().rejections())
                    + "\n");
    try {
      port =
          ClientPort.open(
              PortLimits.of(config),
              threads.loops(),
              tls,
              ListenerSpec.httpOnly(config.listeners(), http),
              hooks::onClientChannel);
    } catch (IOException e) {
      throw new StartupException(e);
    }
  }

  /// Opens the port and starts serving clients.
  ///
  /// @throws StartupException if the port cannot be opened
  void serve(WatchHub watches, Optional<AuditLog> auditLog) throws StartupException {
    metrics.register(
        new ServerMetrics.Sources(
            replica.storage().store(),
            replica.raft()::status,
            watches.stats(),
            replica.proposals()::pendingCount,
            replica::isLearner,
            replica::clusterState,
            api.quota().quotaBytes(),
            config.get(ETCD_VERSION),
            config.get(FEATURE_GATES)));
    if (port != null) {
      port.close(); // opened by reportRejections()
      port = null;
      tls.ifPresent(Tls::close);
    }
    tls = startTls();
    tracing =
        config.get(ENABLE_DISTRIBUTED_TRACING)
            ? Optional.of(TracingInterceptor.create(config))
            : Optional.empty();
    ListenerSpec.GrpcServices services =
        api.bind(watches, this::connections, defragmentTask(), tracing, auditLog, hooks);
    HttpEndpoints http = httpEndpoints(services);
    try {
      port =
          ClientPort.open(
              PortLimits.of(config),
              threads.loops(),
              tls,
              ListenerSpec.of(
                  config.listeners(), services, http, HttpEndpoints.forMetricsUrl(http)),
              hooks::onClientChannel);
    } catch (IOException e) {
      throw new StartupException(e);
    }
    metrics.register(port.budget());
    api.scheduleMaintenance();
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

  private List<ConnectionAccount> connections() {
    ClientPort open = port;
    return open == null ? List.of() : open.budget().connections();
  }

  private Optional<Tls> startTls() throws StartupException {
    if (!config.listeners().hasClientTls()) {
      return Optional.empty();
    }
    try {
      Tls clientTls = Tls.start(Tls.EndpointType.CLIENT, config.tls().clients());
      metrics.register(clientTls);
      return Optional.of(clientTls);
    } catch (IOException e) {
      throw new StartupException(e);
    }
  }

  private HttpEndpoints httpEndpoints(ListenerSpec.GrpcServices services) {
    Optional<Gateway> gateway =
        config.get(ENABLE_GRPC_GATEWAY)
            ? Optional.of(new Gateway(services, this::isCertificateAuthEnabled))
            : Optional.empty();
    return new HttpEndpoints(
        HttpEndpoints.HttpAccess.of(config),
        new MemberProbes(
            replica.storage().store(),
            replica,
            () -> replica.clusterState().alarms(),
            replica.reads(),
            replica.disk()),
        metrics,
        new HttpEndpoints.BodySuppliers(
            () -> VersionJson.forClients(config.get(ETCD_VERSION), replica.clusterState()),
            this::debugVarsJson,
            metrics::scrape),
        gateway,
        threads.pools().background());
  }

  private boolean isCertificateAuthEnabled() {
    return config.get(CLIENT_CERT_AUTH)
        && replica.storage().store().auth(AuthState::of).isEnabled();
  }

  /// Returns the defragmentation task. The member keeps serving while it runs, but steers clients
  /// to other members if etcd's `StopGRPCServiceOnDefrag` feature gate is enabled.
  private Runnable defragmentTask() {
    Runnable task = metrics.instrumentDefragmentation(replica.storage().store()::defragment);
    return config.get(FEATURE_GATES).isEnabled("StopGRPCServiceOnDefrag")
        ? withServingPaused(task)
        : task;
  }

  private Runnable withServingPaused(Runnable task) {
    return () -> {
      setServing(false);
      try {
        task.run();
      } finally {
        setServing(true);
      }
    };
  }

  private void setServing(boolean isServing) {
    if (port != null) {
      port.setServing(isServing);
    }
  }

  private String debugVarsJson() {
    RaftStatus status = replica.raft().status();
    Runtime runtime = Runtime.getRuntime();
    return ("{\"cmdline\":[\"kvorum\"],\"file_descriptor_limit\":%d,"
            + "\"memstats\":{\"HeapAlloc\":%d,\"HeapSys\":%d},"
            + "\"raft.status\":{\"id\":\"%s\",\"term\":%d,\"commit\":%d,\"applied\":%d}}")
        .formatted(
            PortLimits.openFileLimit(),
            runtime.totalMemory() - runtime.freeMemory(),
            runtime.totalMemory(),
            status.self(),
            status.term(),
            status.commitIndex(),
            status.appliedIndex());
  }

  /// Resets all client connections and stops listening. [#close] must still be called.
  void abort() {
    if (port != null) {
      port.abort();
    }
  }

  /// Stops accepting connections and lets in-flight calls complete.
  @Override
  public void close() {
    if (port != null) {
      port.close();
    }
    tls.ifPresent(Tls::close);
    tracing.ifPresent(TracingInterceptor::close);
  }
}
