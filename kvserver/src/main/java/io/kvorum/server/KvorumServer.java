package io.kvorum.server;

import static io.kvorum.server.config.GeneralSettings.SNAPSHOT_CATCHUP_ENTRIES;
import static io.kvorum.server.config.GeneralSettings.SNAPSHOT_COUNT;
import static io.kvorum.server.config.KvorumSettings.ETCD_VERSION;
import static io.kvorum.server.config.ObservabilitySettings.ENABLE_DISTRIBUTED_TRACING;
import static java.util.Objects.requireNonNull;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import io.grpc.ServerStreamTracer;
import io.kvorum.common.PortReservations;
import io.kvorum.raft.log.LogOptions;
import io.kvorum.replica.command.FeatureLevel;
import io.kvorum.replica.maintenance.AutomaticActions;
import io.kvorum.replica.membership.ListenUrl;
import io.kvorum.server.config.ConfigException;
import io.kvorum.server.config.MemberConfig;
import io.kvorum.server.config.SettingEntries;
import io.kvorum.server.config.SettingValues;
import io.kvorum.server.feature.Feature;
import io.kvorum.server.feature.ServerExtension;
import io.kvorum.server.health.metrics.ServerMetrics;
import io.kvorum.server.lifecycle.Lifecycle;
import io.kvorum.server.member.ClientEndpoint;
import io.kvorum.server.member.MemberResources;
import io.kvorum.server.member.StartupException;
import io.kvorum.server.member.WarmUpLoad;
import io.kvorum.server.member.bootstrap.BootstrapGuard;
import io.kvorum.server.pipeline.TracingInterceptor;
import io.kvorum.server.recovery.Supervisor;
import io.kvorum.server.recovery.repair.StoreRepair;
import io.kvorum.server.recovery.replacement.AutoReplace;
import io.kvorum.server.rpc.RpcTable;
import io.kvorum.server.transport.peer.PeerEndpoint;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// A running Kvorum member, embedded in the current JVM.
///
/// ```java
/// try (KvorumServer server = KvorumServer.builder().dataDir(directory).ephemeralPorts().start();
///     KvorumClient client = KvorumClient.connect(server.endpoint().toString())) {
///   client.put("greeting", "hello");
/// }
/// ```
///
/// The server runs on daemon threads, so it does not keep the JVM alive. It never exits the
/// process, installs shutdown hooks, or changes system properties. It logs through SLF4J. Several
/// servers can run in one JVM, as members of the same cluster or of different ones.
///
/// Instances are thread-safe.
public final class KvorumServer implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(KvorumServer.class);

  static final LongSupplier CLOCK = System::nanoTime;

  // These outlive a member, which is started again after a repair or a replacement.
  final MemberConfig config;
  final ServerHooks hooks;
  final boolean isStandalone;
  final List<Feature> features;

  /// The first member to start takes it, because later ones find the JVM warm.
  final AtomicReference<@Nullable WarmUpLoad> warmUpLoad;

  /// One for each of the features, in their order.
  final List<ServerExtension> extensions;

  final NavigableMap<String, String> comparedSettings;
  final RpcTable rpcs;
  final Lifecycle lifecycle = new Lifecycle();
  final AutomaticActions actions = new AutomaticActions(CLOCK);
  final ServerMetrics metrics;
  final List<ServerStreamTracer.Factory> tracers;
  final Optional<TracingInterceptor> tracing;
  final PeerEndpoint peers;
  final ClientEndpoint clients;
  final BootstrapGuard bootstrapGuard;
  final Optional<AutoReplace> autoReplace;
  private final MemberResources resources;
  private final Supervisor<LocalMember> supervisor;

  /// Opens the listeners, and registers everything that must be closed with `resources`.
  KvorumServer(Builder builder, MemberResources resources) throws IOException {
    PortReservations ports = resources.add(new PortReservations());
    this.resources = resources;
    this.config = MemberConfig.of(builder.settings, url -> Builder.assignPort(url, ports));
    this.hooks = builder.hooks;
    this.isStandalone = builder.isStandalone;
    this.warmUpLoad = new AtomicReference<>(builder.warmUpLoad);
    this.features = List.copyOf(builder.features);
    this.extensions = builder.features.stream().map(it -> it.configure(builder.settings)).toList();
    this.comparedSettings =
        SettingEntries.of(
            builder.settings,
            extensions.stream()
                .mapToInt(ServerExtension::neededFeatureLevel)
                .reduce(FeatureLevel.INITIAL, Math::max));
    this.rpcs = new RpcTable(collect(builder.features, Feature::rpcs));
    logStart();

    this.metrics = new ServerMetrics(config, lifecycle::state, actions, CLOCK);
    var traffic = new ArrayList<>(collect(extensions, ServerExtension::tracers));
    traffic.addFirst(metrics.trafficTracerFactory());
    this.tracers = List.copyOf(traffic);
    this.tracing =
        config.get(ENABLE_DISTRIBUTED_TRACING)
            ? Optional.of(resources.add(TracingInterceptor.create(config)))
            : Optional.empty();
    this.peers =
        resources.add(
            new PeerEndpoint(config, hooks::onPeerChannel, metrics::register, lifecycle::state));
    this.clients =
        resources.add(
            new ClientEndpoint(
                config,
                lifecycle,
                metrics,
                tracers,
                executor -> collect(extensions, it -> it.sites(executor)),
                hooks::onClientChannel));

    this.bootstrapGuard =
        new BootstrapGuard(config, collect(extensions, ServerExtension::bootstrapProbes));
    this.autoReplace = AutoReplace.of(config, bootstrapGuard, peers, lifecycle, actions, CLOCK);
    this.supervisor =
        new Supervisor<>(
            config,
            lifecycle,
            (owner, onOpened) -> LocalMember.start(this, owner, onOpened),
            new StoreRepair(
                config, this::logOptions, peers, lifecycle, actions, CLOCK, InstantSource.system()),
            autoReplace,
            builder.failureListener,
            builder.removalListener);
  }

  /// Concatenates what each feature contributes.
  static <F, T> List<T> collect(List<F> features, Function<F, List<T>> part) {
    return features.stream().map(part).flatMap(List::stream).toList();
  }

  private void logStart() {
    log.atInfo()
        .addKeyValue("name", config.identity().name())
        .addKeyValue("data-dir", config.identity().dataDirectory())
        .addKeyValue("etcd-version", config.get(ETCD_VERSION))
        .addKeyValue("snapshot-count", config.get(SNAPSHOT_COUNT))
        .addKeyValue("snapshot-catchup-entries", config.get(SNAPSHOT_CATCHUP_ENTRIES))
        .log("starting an etcd server");
  }

  LogOptions logOptions() {
    return hooks.tune(LogOptions.defaults(CLOCK)).withSync(config.syncMode());
  }

  /// Returns the running member or, during a recovery, the closed one that preceded it.
  LocalMember member() {
    return supervisor.member();
  }

  /// Returns a builder with the same defaults as `kvorum server`: a single-member cluster that
  /// serves clients on `http://localhost:2379` and stores its data in `default.etcd`.
  public static Builder builder() {
    return builder(new SettingValues());
  }

  /// Returns a builder that uses `settings`. Intended for the `kvorum` program.
  public static Builder builder(SettingValues settings) {
    return new Builder(settings);
  }

  /// Returns the client listen URLs, sorted. Port 0 is replaced by the bound port.
  public List<URI> endpoints() {
    return config.listeners().clientUrls().stream().map(url -> URI.create(url.value())).toList();
  }

  /// Returns the first of the [#endpoints()].
  public URI endpoint() {
    return endpoints().getFirst();
  }

  /// Returns the peer listen URLs, sorted. Port 0 is replaced by the bound port.
  public List<URI> peerEndpoints() {
    return config.listeners().peerUrls().stream().map(url -> URI.create(url.value())).toList();
  }

  /// Returns the server-side request timeout: 5 seconds plus twice the election timeout. This is
  /// also how long [#close] waits for in-flight requests.
  public Duration requestTimeout() {
    return config.requestTimeout();
  }

  /// Returns direct access to the member. Intended for `kvorum-embedded`.
  public ServerAdmin admin() {
    return new ServerAdmin(this);
  }

  /// Shuts the server down gracefully. It transfers leadership if it is the leader, stops accepting
  /// connections, and drains in-flight requests. The member remains in its cluster, and a new
  /// server can resume from the same data directory.
  ///
  /// Blocks until all threads have stopped and all files are closed. Subsequent calls return
  /// immediately. Must not be called from the [failure][Builder#onFailure] or
  /// [removal][Builder#onRemoval] listener, because it joins the thread that they run on.
  ///
  /// @throws IllegalStateException if a resource could not be released; all others are still
  ///   released
  @Override
  public void close() {
    stop(LocalMember::close);
  }

  /// See [ServerAdmin#crash].
  void crash() {
    stop(member -> {
      // This comes first, so that no client sees the errors that the next steps cause.
      clients.port().abort();
      peers.stopListening();
      member.crash();
    });
  }

  private void stop(Consumer<LocalMember> action) {
    String name = config.identity().name();
    supervisor.stop(member -> {
      log.atInfo().addKeyValue("name", name).log("closing etcd server");
      try (resources) {
        action.accept(member);
      }
      log.atInfo().addKeyValue("name", name).log("closed etcd server");
    });
  }

  /// Configures and starts a server.
  ///
  /// The default memory budgets assume one server per JVM. With several under heavy load, divide
  /// the `kvorum-*-memory-bytes` settings among them.
  ///
  /// A builder is not thread-safe. It can be reused, for example to restart a server, and later
  /// changes do not affect servers that it has started.
  public static final class Builder {
    final SettingValues settings;
    private Consumer<Throwable> failureListener =
        cause -> log.error("the server has failed and must be closed", cause);
    private Runnable removalListener = () -> {};
    private ServerHooks hooks = ServerHooks.NONE;
    private List<Feature> features = List.of();
    private boolean isStandalone;
    private @Nullable WarmUpLoad warmUpLoad;

    private Builder(SettingValues settings) {
      this.settings = settings;
    }

    /// Sets the server's features, before any of their settings is [set][#set]. Default: none.
    @CanIgnoreReturnValue
    public Builder features(List<Feature> features) {
      this.features = List.copyOf(features);
      features.forEach(feature -> settings.define(feature.settings()));
      return this;
    }

    /// Sets any flag of `kvorum server` (reference/flags.md), as in `set("election-timeout",
    /// "500")`. Unlike in the program, the advertised URLs default to the listen URLs, in which
    /// port 0 selects a free port.
    ///
    /// @param name the flag's name, without dashes in front
    /// @param value the value, written as on the command line
    /// @throws ConfigException if the name is unknown, the value is malformed, or the flag concerns
    ///   the process, as those for logging do
    @CanIgnoreReturnValue
    public Builder set(String name, String value) {
      settings.set(name, value);
      return this;
    }

    /// Calls [#set] for each entry.
    @CanIgnoreReturnValue
    public Builder setAll(Map<String, String> values) {
      values.forEach(this::set);
      return this;
    }

    /// Sets the data directory, which is created if necessary.
    @CanIgnoreReturnValue
    public Builder dataDir(Path directory) {
      return set("data-dir", directory.toString());
    }

    /// Listens for clients and peers on free loopback ports. The cluster records only the first
    /// peer port, so this suits a single member, or members that never restart.
    @CanIgnoreReturnValue
    public Builder ephemeralPorts() {
      return set("listen-client-urls", "http://127.0.0.1:0")
          .set("listen-peer-urls", "http://127.0.0.1:0");
    }

    /// Sets the listener for fatal failures, such as a disk error or a violated invariant. The
    /// server has then stopped participating in its cluster and acknowledges nothing, but it holds
    /// its resources until it is closed. A failure during [#start] also makes that method throw. By
    /// default, the cause is logged.
    ///
    /// The listener is called at most once, on one of the server's threads. It must not block, so
    /// call [KvorumServer#close] from another thread.
    @CanIgnoreReturnValue
    public Builder onFailure(Consumer<Throwable> listener) {
      failureListener = requireNonNull(listener);
      return this;
    }

    /// Sets the listener for the member's permanent removal from its cluster. The server should
    /// then be closed, and its data directory cannot be used again.
    ///
    /// The listener is called at most once, on one of the server's threads. It must not block, so
    /// call [KvorumServer#close] from another thread.
    @CanIgnoreReturnValue
    public Builder onRemoval(Runnable listener) {
      removalListener = requireNonNull(listener);
      return this;
    }

    /// Sets the server's extension points. Intended for `kvorum-embedded`. Default: none.
    @CanIgnoreReturnValue
    public Builder hooks(ServerHooks hooks) {
      this.hooks = requireNonNull(hooks);
      return this;
    }

    /// Declares that the process is the server's own, which lets it keep serving while its log
    /// stalls (decision 35). RocksDB must be on the system class path, and unless the server has
    /// been closed, the process must end with `_exit`. Intended for `kvorum server`.
    @CanIgnoreReturnValue
    public Builder standalone() {
      isStandalone = true;
      return this;
    }

    /// Sets the load with which a member of a busy cluster warms up before it serves (decision 36).
    /// Intended for `kvorum server`. Default: none.
    @CanIgnoreReturnValue
    public Builder warmUp(WarmUpLoad load) {
      warmUpLoad = requireNonNull(load);
      return this;
    }

    /// Starts the server and blocks until it is serving clients. This requires a leader, so in a
    /// multi-member cluster it waits until a quorum is running: start the members concurrently.
    /// Interrupt the calling thread to abort.
    ///
    /// If this method throws, no threads are left running and no files are left open.
    ///
    /// @throws ConfigException if settings conflict
    /// @throws StartupException if a port or the data directory is unusable, the cluster rejects
    ///   the member, or the calling thread is interrupted
    public KvorumServer start() throws StartupException {
      var resources = new MemberResources(failure -> {}, () -> {});
      try {
        var server = new KvorumServer(this, resources);
        server.supervisor.start();
        return server;
      } catch (IOException | UncheckedIOException e) {
        try (resources) {
          throw new StartupException(e);
        }
      } catch (Throwable e) {
        try (resources) {
          throw e;
        }
      }
    }

    /// Returns `url` with port 0 replaced by a reserved port. Other URLs are returned unchanged.
    private static ListenUrl assignPort(ListenUrl url, PortReservations ports) {
      if (url.port() != 0 || url.scheme().isUnixSocket()) {
        return url;
      }
      try {
        int port = ports.reserve(url.host(), 0);
        return new ListenUrl(
            url.scheme(), url.host(), port, url.value().replaceFirst(":0+$", ":" + port));
      } catch (IOException e) {
        throw new UncheckedIOException("cannot listen on " + url, e);
      }
    }
  }
}
