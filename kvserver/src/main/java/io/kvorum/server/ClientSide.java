package io.kvorum.server;

import io.kvorum.mvcc.watch.WatchHub;
import io.kvorum.raft.node.RaftStatus;
import io.kvorum.replica.auth.AuthState;
import io.kvorum.server.config.MemberConfig;
import io.kvorum.server.gateway.Gateway;
import io.kvorum.server.http.HttpEndpoints;
import io.kvorum.server.http.MemberProbes;
import io.kvorum.server.metrics.ServerMetrics;
import io.kvorum.server.net.ClientPort;
import io.kvorum.server.net.ListenPoint;
import io.kvorum.server.net.PortFailure;
import io.kvorum.server.net.PortLimits;
import io.kvorum.server.net.UnavailableEndpoint;
import io.kvorum.server.peer.VersionPage;
import io.kvorum.server.rpc.CallTraces;
import io.kvorum.server.tls.Tls;
import java.io.IOException;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Serves the gRPC services and HTTP endpoints on a member's client port.
final class ClientSide implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(ClientSide.class);

  private final MemberConfig config;
  private final Replica replica;
  private final ServerMetrics metrics;
  private final MemberThreads threads;
  private final ClientApi api;
  private Optional<Tls> tls = Optional.empty();
  private Optional<CallTraces> traces = Optional.empty();
  private @Nullable ClientPort port; // null until the port is open

  ClientSide(
      MemberConfig config,
      Replica replica,
      ClusterSide cluster,
      ServerMetrics metrics,
      MemberThreads threads) {
    this.config = config;
    this.replica = replica;
    this.metrics = metrics;
    this.threads = threads;
    this.api = new ClientApi(config, replica, cluster, metrics, threads);
  }

  /// Opens the port early if peers are rejecting this member, so that health checks report the
  /// reason until [#serve] is called. Does nothing if there are no rejections or the port is
  /// already open.
  ///
  /// @throws StartFailure if the port cannot be opened
  void reportRejections() throws StartFailure {
    if (port != null || replica.peers().rejections().isEmpty()) {
      return;
    }
    if (config.listeners().isEncryptedForClients()) {
      try {
        tls = Optional.of(Tls.startPreferringHttp1(config.encryption().clients()));
      } catch (IOException e) {
        throw new StartFailure(e);
      }
    }
    UnavailableEndpoint http =
        new UnavailableEndpoint(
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
              ListenPoint.of(config.listeners(), ListenPoint.GrpcCalls.none(), http, http).stream()
                  .map(point -> new ListenPoint(point.url(), point.calls(), http))
                  .toList());
    } catch (PortFailure e) {
      throw new StartFailure(e);
    }
  }

  /// Opens the port and starts serving clients.
  ///
  /// @throws StartFailure if the port cannot be opened
  void serve(WatchHub watches) throws StartFailure {
    metrics.observe(
        new ServerMetrics.Sources(
            replica.files().store(),
            replica.raft()::status,
            watches.counts(),
            replica.proposals()::waitingCommands,
            api.standing()::isLearner,
            replica::clusterState,
            api.quota().quotaBytes(),
            config.reportedVersion(),
            config.gates()));
    if (port != null) {
      port.close(); // opened by reportRejections()
      port = null;
      tls.ifPresent(Tls::close);
    }
    tls = startTls();
    traces = config.observation().traces().map(CallTraces::to);
    ListenPoint.GrpcCalls calls = api.bind(watches, defragmentation(), traces);
    HttpEndpoints http = httpEndpoints(calls);
    try {
      port =
          ClientPort.open(
              PortLimits.of(config),
              threads.loops(),
              tls,
              ListenPoint.of(config.listeners(), calls, http, HttpEndpoints.ofMetricsUrl(http)));
    } catch (PortFailure e) {
      throw new StartFailure(e);
    }
    metrics.observe(port.budget());
    api.startTimers();
    for (MemberConfig.Listeners.Served served : config.listeners().served()) {
      log.atInfo().log("ready to serve client requests");
      log.atInfo()
          .addKeyValue("traffic", served.traffic())
          .addKeyValue("address", served.url().address())
          .log(
              served.url().scheme().isEncrypted()
                  ? "serving client traffic securely"
                  : "serving client traffic insecurely; this is strongly discouraged!");
    }
  }

  private Optional<Tls> startTls() throws StartFailure {
    if (!config.listeners().isEncryptedForClients()) {
      return Optional.empty();
    }
    try {
      Tls started = Tls.start(Tls.Side.CLIENT, config.encryption().clients());
      metrics.observe(started);
      return Optional.of(started);
    } catch (IOException e) {
      throw new StartFailure(e);
    }
  }

  private HttpEndpoints httpEndpoints(ListenPoint.GrpcCalls calls) {
    Optional<Gateway> gateway =
        config.listeners().http().hasGateway()
            ? Optional.of(new Gateway(calls, this::certificatesNameUsers))
            : Optional.empty();
    return new HttpEndpoints(
        config.listeners().http(),
        new MemberProbes(
            replica.files().store(),
            api.standing(),
            () -> replica.clusterState().alarms(),
            replica.reads(),
            replica.disk()),
        metrics,
        new HttpEndpoints.Facts(
            () -> VersionPage.of(config, replica.clusterState()),
            this::variablesJson,
            metrics::text),
        gateway,
        threads.background());
  }

  private boolean certificatesNameUsers() {
    return config.requests().logins().acceptsCertificates()
        && replica.files().store().auth(AuthState::of).isEnabled();
  }

  /// Returns the defragmentation task. The member keeps serving while it runs, but steers clients
  /// to other members if etcd's `StopGRPCServiceOnDefrag` feature gate is enabled.
  private Runnable defragmentation() {
    Runnable rewriting = metrics.timedDefragmentation(replica.files().store()::defragment);
    return config.gates().isOn("StopGRPCServiceOnDefrag") ? notRecommended(rewriting) : rewriting;
  }

  private Runnable notRecommended(Runnable task) {
    return () -> {
      recommend(false);
      try {
        task.run();
      } finally {
        recommend(true);
      }
    };
  }

  private void recommend(boolean isGoodChoice) {
    if (port != null) {
      port.recommend(isGoodChoice);
    }
  }

  private String variablesJson() {
    RaftStatus now = replica.raft().status();
    Runtime runtime = Runtime.getRuntime();
    return ("{\"cmdline\":[\"kvorum\"],\"file_descriptor_limit\":%d,"
            + "\"memstats\":{\"HeapAlloc\":%d,\"HeapSys\":%d},"
            + "\"raft.status\":{\"id\":\"%s\",\"term\":%d,\"commit\":%d,\"applied\":%d}}")
        .formatted(
            PortLimits.openFileLimit(),
            runtime.totalMemory() - runtime.freeMemory(),
            runtime.totalMemory(),
            now.self(),
            now.term(),
            now.commitIndex(),
            now.appliedIndex());
  }

  /// Stops accepting connections and lets in-flight calls complete.
  @Override
  public void close() {
    if (port != null) {
      port.close();
    }
    tls.ifPresent(Tls::close);
    traces.ifPresent(CallTraces::close);
  }
}
