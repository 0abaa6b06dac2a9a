package io.kvorum.server;

import static java.util.Objects.requireNonNull;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import io.kvorum.backup.archive.ArchiveProvider;
import io.kvorum.common.PortReservations;
import io.kvorum.replica.membership.ListenUrl;
import io.kvorum.server.config.ConfigException;
import io.kvorum.server.config.MemberConfig;
import io.kvorum.server.config.Setting;
import io.kvorum.server.config.SettingValues;
import io.kvorum.server.config.Settings;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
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
  private final MemberConfig config;
  private final Supervisor supervisor;

  KvorumServer(MemberConfig config, Supervisor supervisor) {
    this.config = config;
    this.supervisor = supervisor;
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
    return uris(config.listeners().clientUrls());
  }

  /// Returns the first of the [#endpoints()].
  public URI endpoint() {
    return endpoints().getFirst();
  }

  /// Returns the peer listen URLs, sorted. Port 0 is replaced by the bound port.
  public List<URI> peerEndpoints() {
    return uris(config.listeners().peerUrls());
  }

  /// Returns the server-side request timeout: 5 seconds plus twice the election timeout. This is
  /// also how long [#close] waits for in-flight requests.
  public Duration requestTimeout() {
    return config.requestTimeout();
  }

  /// Returns direct access to the member. Intended for `kvorum-embedded`.
  public ServerAdmin admin() {
    return new ServerAdmin(supervisor);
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
    supervisor.close();
  }

  private static List<URI> uris(List<ListenUrl> urls) {
    return urls.stream().map(url -> URI.create(url.value())).toList();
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
        cause ->
            LoggerFactory.getLogger(KvorumServer.class)
                .error("the server has failed and must be closed", cause);
    private Runnable removalListener = () -> {};
    private ServerHooks hooks = ServerHooks.NONE;
    private ArchiveProvider archives = ArchiveProvider.BUILT_IN;
    private Optional<WarmUpGate> warmUp = Optional.empty();

    private Builder(SettingValues settings) {
      this.settings = settings;
    }

    /// Sets any flag of `kvorum server` (spec/operations.md §1), as in `set("election-timeout",
    /// "500")`. Unlike in the program, the advertised URLs default to the listen URLs, in which
    /// port 0 selects a free port.
    ///
    /// @param name the flag's name, without dashes in front
    /// @param value the value, written as on the command line
    /// @throws ConfigException if the name is unknown, the value is malformed, or the flag concerns
    ///   the process, as those for logging do
    @CanIgnoreReturnValue
    public Builder set(String name, String value) {
      if (Settings.find(name)
          .filter(it -> it.policy() instanceof Setting.Policy.ProgramOnly)
          .isPresent()) {
        throw new ConfigException("--" + name + " applies only to the kvorum program");
      }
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

    /// Adds kinds of `--archive`. Intended for the `kvorum` program. Default: only unencrypted
    /// directories.
    @CanIgnoreReturnValue
    public Builder archives(ArchiveProvider provider) {
      archives = requireNonNull(provider);
      return this;
    }

    /// Sets a task that warms up the JVM. A restarted member runs it before it accepts clients,
    /// provided that a quorum of other members serves them. Intended for the `kvorum` program.
    /// Default: none.
    ///
    /// @param task gets a directory to create and delete. It must end promptly when interrupted,
    ///   which happens as soon as the cluster needs this member
    /// @param timeout after which the task is interrupted; zero disables it
    @CanIgnoreReturnValue
    public Builder warmUp(Consumer<Path> task, Duration timeout) {
      warmUp = timeout.isPositive() ? Optional.of(new WarmUpGate(task, timeout)) : Optional.empty();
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
      PortReservations ports = new PortReservations();
      try {
        MemberConfig config = MemberConfig.of(settings, url -> assignPort(url, ports), archives);
        return new KvorumServer(
            config,
            Supervisor.start(config, ports, hooks, warmUp, failureListener, removalListener));
      } catch (UncheckedIOException e) {
        ports.close();
        throw new StartupException(e);
      } catch (Throwable e) {
        ports.close();
        throw e;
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
