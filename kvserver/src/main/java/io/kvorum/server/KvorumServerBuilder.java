package io.kvorum.server;

import static io.kvorum.server.ConfigException.check;
import static io.kvorum.server.ConfigException.checkNonNegative;
import static io.kvorum.server.ConfigException.checkPositive;
import static java.util.Objects.requireNonNull;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import io.kvorum.replica.limits.MemoryDefaults;
import io.kvorum.replica.limits.RequestSizes;
import io.kvorum.replica.membership.ListenUrl;
import io.kvorum.server.config.MemberConfig;
import io.kvorum.server.config.MemberConfig.AutoCompaction;
import io.kvorum.server.config.MemberConfig.Discovery;
import io.kvorum.server.config.MemberConfig.FeatureGates;
import io.kvorum.server.config.MemberConfig.TlsConfig;
import io.kvorum.server.config.MemberConfig.TokenKind;
import java.io.UncheckedIOException;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Configures and starts a [KvorumServer].
///
/// Setters are named after the `kvorum server` flags, which match etcd's. The flags take their
/// defaults from this class. A setter throws [ConfigException] if its argument is invalid, and
/// [#start] throws it if settings conflict. Arguments must not be null.
///
/// URLs have the form `http://host:port`, `https://host:port`, `unix://path`, or `unixs://path`.
///
/// **Memory.** Caches, queues, and response buffers are bounded. The default limits are derived
/// from the maximum heap, the JVM's direct memory limit, and the memory of the machine or
/// container, so no JVM flags are required. They assume one server per JVM; with several servers
/// under heavy load, divide the [storage][#storageMemoryBytes], [read][#readMemoryBytes], and
/// [network][#networkMemoryBytes] budgets among them.
///
/// A builder is not thread-safe. It can be reused, for example to restart a server, and later
/// changes do not affect servers that it has started.
public final class KvorumServerBuilder {
  private static final Logger log = LoggerFactory.getLogger(KvorumServer.class);

  private static final Duration MAX_ELECTION_TIMEOUT = Duration.ofSeconds(50);
  private static final Pattern BINDABLE_HOST =
      Pattern.compile("localhost|[0-9]{1,3}(\\.[0-9]{1,3}){3}|[0-9a-fA-F:.]*:[0-9a-fA-F:.]*(%.+)?");

  // The settings and their defaults. ConfigResolver reads them.
  final MemoryDefaults memory = MemoryDefaults.detect();
  String name = "default";
  Optional<Path> dataDir = Optional.empty();
  Optional<Path> walDir = Optional.empty();

  List<ListenUrl> listenClientUrls = parse(URI.create("http://localhost:2379"));
  List<ListenUrl> listenPeerUrls = parse(URI.create("http://localhost:2380"));
  List<ListenUrl> listenClientHttpUrls = List.of();
  List<ListenUrl> listenMetricsUrls = List.of();
  Optional<List<ListenUrl>> advertiseClientUrls = Optional.empty();
  Optional<List<ListenUrl>> advertisePeerUrls = Optional.empty();
  boolean socketReusePort;
  boolean grpcGateway = true;
  boolean console = true;
  List<String> corsOrigins = List.of();
  List<String> hostWhitelist = List.of();
  Duration grpcKeepAliveMinTime = Duration.ofSeconds(5);
  Duration grpcKeepAliveInterval = Duration.ofHours(2);
  Duration grpcKeepAliveTimeout = Duration.ofSeconds(20);

  Map<String, List<ListenUrl>> initialCluster = Map.of();
  Function<TlsConfig, Discovery> discovery = clientTls -> new Discovery.None();
  String initialClusterToken = "etcd-cluster";
  boolean existingCluster;
  boolean autoReplace;
  ConnectionOptions joinOptions = ConnectionOptions.to();
  boolean forceNewCluster;
  Duration heartbeatInterval = Duration.ofMillis(100);
  Duration electionTimeout = Duration.ofSeconds(1);
  boolean preVote = true;
  boolean strictReconfigCheck = true;
  int maxLearners = 1;

  TlsOptions clientTls = TlsOptions.defaults();
  TlsOptions peerTls = TlsOptions.defaults();
  List<String> tlsVersions = List.of("TLSv1.2", "TLSv1.3");
  List<String> cipherSuites = List.of();
  TokenKind tokens = new TokenKind.Simple(Duration.ofMinutes(5));
  int bcryptCost = 10;

  long quotaBackendBytes = 2L << 30;
  boolean autoDisarmNoSpace = true;
  boolean compactNearQuota;
  boolean autoRepair = true;
  boolean reserveDiskSpace = true;
  long snapshotCount = 10_000;
  long snapshotCatchUpEntries = 5_000;
  boolean unsafeNoFsync;
  AutoCompaction autoCompaction = new AutoCompaction.Off();
  Optional<BackupOptions> backups = Optional.empty();
  Duration corruptCheckTime = Duration.ZERO;
  Duration compactHashCheckTime = Duration.ofMinutes(1);
  Duration divergenceCheckInterval = Duration.ofSeconds(5);
  Duration scrubInterval = Duration.ofDays(1);

  int maxRequestBytes = 1536 << 10;
  int maxTxnOps = 128;
  int maxKeyBytes = RequestSizes.DEFAULT_MAX_KEY_BYTES;
  long maxConcurrentStreams = 0xffff_ffffL;
  OptionalInt maxConnections = OptionalInt.empty();
  long storageMemoryBytes = memory.storageBytes();
  long readMemoryBytes = memory.readBytes();
  long networkMemoryBytes = memory.networkBytes();

  Duration watchProgressNotifyInterval = Duration.ofMinutes(10);
  boolean extensiveMetrics;
  Duration warningUnaryRequestDuration = Duration.ofMillis(300);
  Duration warningApplyDuration = Duration.ofMillis(100);
  Optional<TracingOptions> tracing = Optional.empty();
  Optional<Path> auditLog = Optional.empty();
  FeatureGates featureGates = FeatureGates.defaults();
  String etcdVersion = "3.7.0";

  private Consumer<Throwable> failureListener =
      cause -> log.error("the server has failed and must be closed", cause);
  private Runnable removalListener = () -> {};
  private ServerHooks hooks = ServerHooks.NONE;

  KvorumServerBuilder() {}

  /// Starts the server and blocks until it is serving clients. This requires a leader, so in a
  /// multi-member cluster it waits until a quorum is running: start the members concurrently.
  /// Interrupt the calling thread to abort.
  ///
  /// If this method throws, no threads are left running and no files are left open.
  ///
  /// @throws ConfigException if settings conflict
  /// @throws StartupException if a port or the data directory is unusable, the cluster rejects the
  ///   member, or the calling thread is interrupted
  public KvorumServer start() throws StartupException {
    PortReservations ports = new PortReservations();
    try {
      MemberConfig config = new ConfigResolver(this).resolve(ports::assignPort);
      return new KvorumServer(
          config, new Supervisor(config, ports, hooks, failureListener, removalListener));
    } catch (UncheckedIOException e) {
      ports.close();
      throw new StartupException(e);
    } catch (Throwable e) {
      ports.close();
      throw e;
    }
  }

  /// Sets the member's name, which must be unique in its cluster. Default: `default`.
  @CanIgnoreReturnValue
  public KvorumServerBuilder name(String name) {
    this.name = requireNonNull(name);
    return this;
  }

  /// Sets the data directory, which is created if necessary. If it already contains a member's
  /// data, the server resumes as that member and ignores the bootstrap settings, such as
  /// [#initialCluster]. Default: `<name>.etcd` in the working directory.
  @CanIgnoreReturnValue
  public KvorumServerBuilder dataDir(Path directory) {
    dataDir = Optional.of(directory);
    return this;
  }

  /// Sets a separate directory for the Raft log. Default: `member/wal` in the data directory.
  @CanIgnoreReturnValue
  public KvorumServerBuilder walDir(Path directory) {
    walDir = Optional.of(directory);
    return this;
  }

  /// Listens for clients and peers on ephemeral loopback ports. Intended for tests. Use
  /// [KvorumServer#endpoint()] to connect. See [#listenPeerUrls] for the limitations of port 0.
  @CanIgnoreReturnValue
  public KvorumServerBuilder ephemeralPorts() {
    URI anyPort = URI.create("http://127.0.0.1:0");
    return listenClientUrls(anyPort).listenPeerUrls(anyPort);
  }

  /// Sets the URLs to listen on for client traffic. gRPC and HTTP share the same port. Hosts must
  /// be IP addresses or `localhost`. Port 0 selects a free port. Default: `http://localhost:2379`.
  @CanIgnoreReturnValue
  public KvorumServerBuilder listenClientUrls(URI... urls) {
    listenClientUrls =
        checkNotEmpty("listen-client-urls", parseListenUrls("listen-client-urls", urls));
    return this;
  }

  /// Sets the URLs to listen on for peer traffic. Hosts must be IP addresses or `localhost`.
  /// Default: `http://localhost:2380`.
  ///
  /// Port 0 selects a free port on every start, but the cluster records only the first one. Use it
  /// for single-member clusters, or for members that are never restarted.
  @CanIgnoreReturnValue
  public KvorumServerBuilder listenPeerUrls(URI... urls) {
    listenPeerUrls = checkNotEmpty("listen-peer-urls", parseListenUrls("listen-peer-urls", urls));
    return this;
  }

  /// Moves the HTTP endpoints to separate URLs, so that the client URLs serve only gRPC. Default:
  /// none.
  @CanIgnoreReturnValue
  public KvorumServerBuilder listenClientHttpUrls(URI... urls) {
    listenClientHttpUrls = parseListenUrls("listen-client-http-urls", urls);
    return this;
  }

  /// Sets additional URLs that serve only metrics and health checks. Default: none.
  @CanIgnoreReturnValue
  public KvorumServerBuilder listenMetricsUrls(URI... urls) {
    listenMetricsUrls = parseListenUrls("listen-metrics-urls", urls);
    return this;
  }

  /// Sets the client URLs that appear in the member list. Default: the bound client URLs, so set
  /// this if the server listens on a wildcard address.
  @CanIgnoreReturnValue
  public KvorumServerBuilder advertiseClientUrls(URI... urls) {
    advertiseClientUrls = Optional.of(checkNotEmpty("advertise-client-urls", parse(urls)));
    return this;
  }

  /// Sets the URLs at which other members reach this one. They must match its entry in the
  /// [#initialCluster]. Default: the bound peer URLs, so set this if the server listens on a
  /// wildcard address.
  @CanIgnoreReturnValue
  public KvorumServerBuilder initialAdvertisePeerUrls(URI... urls) {
    advertisePeerUrls = Optional.of(checkNotEmpty("initial-advertise-peer-urls", parse(urls)));
    return this;
  }

  /// Sets whether client listeners use `SO_REUSEPORT`, on Linux. Default: `false`.
  @CanIgnoreReturnValue
  public KvorumServerBuilder socketReusePort(boolean enabled) {
    socketReusePort = enabled;
    return this;
  }

  /// Sets whether the API is also served as JSON over HTTP. Default: `true`.
  @CanIgnoreReturnValue
  public KvorumServerBuilder grpcGateway(boolean enabled) {
    grpcGateway = enabled;
    return this;
  }

  /// Sets whether the web console is served at `/ui/`. It is never served without the [JSON
  /// gateway][#grpcGateway], which it uses. Default: `true`.
  @CanIgnoreReturnValue
  public KvorumServerBuilder console(boolean enabled) {
    console = enabled;
    return this;
  }

  /// Sets the origins that may make cross-origin HTTP requests, or `*` for any. Default: none, so
  /// that only the member's own pages can call it from a browser.
  @CanIgnoreReturnValue
  public KvorumServerBuilder cors(List<String> origins) {
    corsOrigins = List.copyOf(origins);
    return this;
  }

  /// Sets the allowed `Host` headers for plaintext HTTP requests, or `*` for any, as a defense
  /// against DNS rebinding. By default, any host is allowed, unless the request has an `Origin`
  /// header: a web page must use `localhost`, an IP address, or an advertised host.
  @CanIgnoreReturnValue
  public KvorumServerBuilder hostWhitelist(List<String> hosts) {
    hostWhitelist = List.copyOf(hosts);
    return this;
  }

  /// Sets the minimum interval between a client's keepalive pings. Plaintext clients that ping more
  /// often are disconnected. Default: 5 seconds.
  @CanIgnoreReturnValue
  public KvorumServerBuilder grpcKeepAliveMinTime(Duration interval) {
    grpcKeepAliveMinTime = checkNonNegative("grpc-keepalive-min-time", interval);
    return this;
  }

  /// Sets how long a connection may be idle before the server pings the client. Zero disables
  /// pings. Default: 2 hours.
  @CanIgnoreReturnValue
  public KvorumServerBuilder grpcKeepAliveInterval(Duration interval) {
    grpcKeepAliveInterval = checkNonNegative("grpc-keepalive-interval", interval);
    return this;
  }

  /// Sets how long the server waits for a ping to be acknowledged before it closes the connection.
  /// Zero disables pings. Default: 20 seconds.
  @CanIgnoreReturnValue
  public KvorumServerBuilder grpcKeepAliveTimeout(Duration timeout) {
    grpcKeepAliveTimeout = checkNonNegative("grpc-keepalive-timeout", timeout);
    return this;
  }

  /// Sets the static cluster membership, as peer URLs by member name, including this member.
  /// Default: this member only.
  ///
  /// This method, [#join], [#discoverySrv], and [#discoveryService] are mutually exclusive. The
  /// last call wins.
  @CanIgnoreReturnValue
  public KvorumServerBuilder initialCluster(Map<String, List<URI>> peerUrlsByName) {
    Map<String, List<ListenUrl>> members = new TreeMap<>();
    peerUrlsByName.forEach(
        (member, urls) ->
            members.put(member, checkNotEmpty("initial-cluster", parse(urls.toArray(URI[]::new)))));
    initialCluster = members;
    discovery = clientTls -> new Discovery.None();
    return this;
  }

  /// Sets whether the [#initialCluster] is already running and this member has been added to it
  /// (`--initial-cluster-state=existing`). Default: `false`, which bootstraps a new cluster.
  @CanIgnoreReturnValue
  public KvorumServerBuilder existingCluster(boolean existing) {
    existingCluster = existing;
    return this;
  }

  /// Sets the token from which a new cluster derives its cluster and member IDs. Use a unique token
  /// for each cluster. Default: `etcd-cluster`.
  @CanIgnoreReturnValue
  public KvorumServerBuilder initialClusterToken(String token) {
    initialClusterToken = requireNonNull(token);
    return this;
  }

  /// Joins a running cluster: the server adds itself as a learner and is promoted once it has
  /// caught up. TLS settings not specified in `cluster` default to those of [#clientTls]. If the
  /// cluster has auth enabled, the user needs the `root` role.
  @CanIgnoreReturnValue
  public KvorumServerBuilder join(ConnectionOptions cluster) {
    cluster.checkEndpoints("join");
    discovery = clientTls -> new Discovery.Join(cluster.resolveForJoin(clientTls));
    joinOptions = cluster;
    return this;
  }

  /// Sets whether a server that has lost its data, or whose data directory is stale, replaces its
  /// former self in the cluster under a new member ID. A stale directory is set aside. With this
  /// setting, a new cluster forms only once all of its initial members are running. Default:
  /// `false`.
  @CanIgnoreReturnValue
  public KvorumServerBuilder autoReplace(boolean enabled) {
    autoReplace = enabled;
    return this;
  }

  /// Sets how the server connects to its cluster to [replace][#autoReplace] itself. The credentials
  /// and TLS settings work as for [#join]. If `options` has no endpoints, the server uses the
  /// client URLs that its peers advertise. Default: the options passed to [#join], if any.
  @CanIgnoreReturnValue
  public KvorumServerBuilder autoReplaceConnection(ConnectionOptions options) {
    joinOptions = requireNonNull(options);
    return this;
  }

  /// Discovers the initial members from the DNS SRV records of `domain`.
  ///
  /// @param serviceSuffix distinguishes clusters that share the domain (`--discovery-srv-name`);
  ///   may be empty
  @CanIgnoreReturnValue
  public KvorumServerBuilder discoverySrv(String domain, String serviceSuffix) {
    check(!domain.isEmpty(), "--discovery-srv must not be empty");
    checkDomainName("discovery-srv", domain);
    checkDomainName("discovery-srv-name", serviceSuffix);
    discovery = clientTls -> new Discovery.Dns(domain, serviceSuffix);
    return this;
  }

  /// Discovers the initial members through another cluster, in which all of them register under the
  /// same token (`--discovery-token`, `--discovery-endpoints`).
  @CanIgnoreReturnValue
  public KvorumServerBuilder discoveryService(String token, ConnectionOptions service) {
    check(!token.isEmpty(), "--discovery-token must not be empty");
    service.checkEndpoints("discovery-endpoints");
    discovery = clientTls -> new Discovery.Registry(token, service.resolveForDiscovery());
    return this;
  }

  /// Sets whether the server removes all other members from its cluster when it starts. This is for
  /// disaster recovery after a permanent loss of quorum, and can lose committed writes. Default:
  /// `false`.
  @CanIgnoreReturnValue
  public KvorumServerBuilder forceNewCluster(boolean enabled) {
    forceNewCluster = enabled;
    return this;
  }

  /// Sets the interval between the leader's heartbeats, from 1 millisecond to a fifth of the
  /// election timeout. Default: 100 milliseconds.
  @CanIgnoreReturnValue
  public KvorumServerBuilder heartbeatInterval(Duration interval) {
    check(
        interval.toMillis() > 0,
        "--heartbeat-interval must be >0 (set to %dms)",
        interval.toMillis());
    heartbeatInterval = interval;
    return this;
  }

  /// Sets how long a follower waits for a heartbeat before it starts an election, from five
  /// heartbeat intervals to 50 seconds. Default: 1 second.
  @CanIgnoreReturnValue
  public KvorumServerBuilder electionTimeout(Duration timeout) {
    long millis = timeout.toMillis();
    check(millis > 0, "--election-timeout must be >0 (set to %dms)", millis);
    check(
        timeout.compareTo(MAX_ELECTION_TIMEOUT) <= 0,
        "--election-timeout[%dms] is too long, and should be set less than %dms",
        millis,
        MAX_ELECTION_TIMEOUT.toMillis());
    electionTimeout = timeout;
    return this;
  }

  /// Sets whether elections begin with Raft's pre-vote phase, which keeps a rejoining member from
  /// disrupting the leader. Default: `true`.
  @CanIgnoreReturnValue
  public KvorumServerBuilder preVote(boolean enabled) {
    preVote = enabled;
    return this;
  }

  /// Sets whether membership changes that would risk a loss of quorum are rejected. Default:
  /// `true`.
  @CanIgnoreReturnValue
  public KvorumServerBuilder strictReconfigCheck(boolean enabled) {
    strictReconfigCheck = enabled;
    return this;
  }

  /// Sets the maximum number of learners in the cluster. Default: 1.
  @CanIgnoreReturnValue
  public KvorumServerBuilder maxLearners(int count) {
    check(count >= 0, "--max-learners must not be negative (set to %d)", count);
    maxLearners = count;
    return this;
  }

  /// Sets the TLS options for the client and metrics URLs. Default: [TlsOptions#defaults()].
  @CanIgnoreReturnValue
  public KvorumServerBuilder clientTls(TlsOptions options) {
    clientTls = requireNonNull(options);
    return this;
  }

  /// Sets the TLS options for inbound and outbound peer connections. Default:
  /// [TlsOptions#defaults()].
  @CanIgnoreReturnValue
  public KvorumServerBuilder peerTls(TlsOptions options) {
    peerTls = requireNonNull(options);
    return this;
  }

  /// Sets the range of TLS versions for clients and peers, inclusive. Default: 1.2 to 1.3.
  @CanIgnoreReturnValue
  public KvorumServerBuilder tlsVersions(TlsOptions.Version min, TlsOptions.Version max) {
    check(min.compareTo(max) <= 0, "min version (TLS1.3) is greater than max version (TLS1.2)");
    tlsVersions = Stream.of(min, max).distinct().map(version -> version.protocol).toList();
    return this;
  }

  /// Restricts the TLS 1.2 cipher suites for clients and peers, by IANA name. Insecure suites that
  /// etcd accepts are dropped with a warning. Default: empty, which allows all secure suites.
  @CanIgnoreReturnValue
  public KvorumServerBuilder cipherSuites(List<String> names) {
    CipherSuites.validate(names);
    cipherSuites = List.copyOf(names);
    return this;
  }

  /// Issues opaque auth tokens that expire when they have not been used for `ttl`
  /// (`--auth-token=simple`). This is the default, with a TTL of 5 minutes.
  @CanIgnoreReturnValue
  public KvorumServerBuilder simpleTokens(Duration ttl) {
    tokens = new TokenKind.Simple(checkPositive("auth-token-ttl", ttl));
    return this;
  }

  /// Issues JSON Web Tokens instead of [simple tokens][#simpleTokens].
  @CanIgnoreReturnValue
  public KvorumServerBuilder jwtTokens(JwtOptions jwt) {
    tokens = new TokenKind.Jwt(jwt.algorithm(), jwt.publicKey(), jwt.privateKey(), jwt.ttl());
    return this;
  }

  /// Sets the bcrypt work factor for password hashes, from 4 to 31. Default: 10.
  @CanIgnoreReturnValue
  public KvorumServerBuilder bcryptCost(int cost) {
    check(cost >= 4 && cost <= 31, "--bcrypt-cost must be from 4 to 31 (set to %d)", cost);
    bcryptCost = cost;
    return this;
  }

  /// Sets the store size at which the `NOSPACE` alarm is raised and writes are rejected. A negative
  /// value disables the quota, and zero is invalid. Default: 2 GiB.
  @CanIgnoreReturnValue
  public KvorumServerBuilder quotaBackendBytes(long bytes) {
    check(bytes != 0, "--quota-backend-bytes must not be 0");
    quotaBackendBytes = bytes;
    return this;
  }

  /// Sets whether the member clears the `NOSPACE` alarm for its quota once the store has been below
  /// 90% of it for a minute, and, as the leader, the alarms of removed members. Alarms that clients
  /// raised always stay. Default: `true`.
  @CanIgnoreReturnValue
  public KvorumServerBuilder autoDisarmNoSpace(boolean enabled) {
    autoDisarmNoSpace = enabled;
    return this;
  }

  /// Sets whether the member compacts the oldest history when the store nears its quota, even
  /// history that automatic compaction would retain. Default: `false`.
  @CanIgnoreReturnValue
  public KvorumServerBuilder compactNearQuota(boolean enabled) {
    compactNearQuota = enabled;
    return this;
  }

  /// Sets whether a member whose store is damaged, or differs from that of the majority, replaces
  /// it with a snapshot from another member. This requires at least three voters. Default: `true`.
  @CanIgnoreReturnValue
  public KvorumServerBuilder autoRepair(boolean enabled) {
    autoRepair = enabled;
    return this;
  }

  /// Sets how many entries are applied before the store is flushed and the Raft log can be
  /// truncated. Default: 10,000.
  @CanIgnoreReturnValue
  public KvorumServerBuilder snapshotCount(long entries) {
    snapshotCount = checkPositive("snapshot-count", entries);
    return this;
  }

  /// Sets how many entries the Raft log retains after a flush, so that a slow follower can catch up
  /// without a snapshot. Default: 5,000.
  @CanIgnoreReturnValue
  public KvorumServerBuilder snapshotCatchUpEntries(long entries) {
    snapshotCatchUpEntries = checkPositive("snapshot-catchup-entries", entries);
    return this;
  }

  /// Sets whether this member acts on nearly full disks: it transfers leadership if its own is, and
  /// rejects puts if the voters that have room are not a quorum. Default: `true`.
  @CanIgnoreReturnValue
  public KvorumServerBuilder reserveDiskSpace(boolean enabled) {
    reserveDiskSpace = enabled;
    return this;
  }

  /// Sets whether `fsync` is skipped. Use it only in tests: acknowledged writes are lost if the
  /// machine crashes. Default: `false`.
  @CanIgnoreReturnValue
  public KvorumServerBuilder unsafeNoFsync(boolean enabled) {
    unsafeNoFsync = enabled;
    return this;
  }

  /// Automatically compacts history that is older than `retention`. Values below 1 second are
  /// rounded up. Zero, the default, disables automatic compaction. Replaces [#revisionCompaction].
  @CanIgnoreReturnValue
  public KvorumServerBuilder periodicCompaction(Duration retention) {
    checkNonNegative("auto-compaction-retention", retention);
    autoCompaction =
        retention.isZero() ? new AutoCompaction.Off() : new AutoCompaction.Periodic(retention);
    return this;
  }

  /// Automatically compacts all but the latest `revisions` revisions. Zero, the default, disables
  /// automatic compaction. Replaces [#periodicCompaction].
  @CanIgnoreReturnValue
  public KvorumServerBuilder revisionCompaction(long revisions) {
    check(
        revisions >= 0, "--auto-compaction-retention must not be negative (set to %d)", revisions);
    autoCompaction =
        revisions == 0 ? new AutoCompaction.Off() : new AutoCompaction.Revisions(revisions);
    return this;
  }

  /// Enables scheduled backups. Default: disabled.
  @CanIgnoreReturnValue
  public KvorumServerBuilder backups(BackupOptions options) {
    backups = Optional.of(options);
    return this;
  }

  /// Sets how often the leader checks for corruption by comparing the data of all members. Zero,
  /// the default, disables the check.
  @CanIgnoreReturnValue
  public KvorumServerBuilder corruptCheckTime(Duration interval) {
    corruptCheckTime = checkNonNegative("corrupt-check-time", interval);
    return this;
  }

  /// Sets how often the leader compares the members' compaction hashes, if the feature gate
  /// `CompactHashCheck` is enabled. Default: 1 minute.
  @CanIgnoreReturnValue
  public KvorumServerBuilder compactHashCheckTime(Duration interval) {
    compactHashCheckTime = checkPositive("compact-hash-check-time", interval);
    return this;
  }

  /// Sets how often this member compares its state hash with those of its peers. Zero disables the
  /// comparison, but the member still reports its hashes to them. Default: 5 seconds.
  @CanIgnoreReturnValue
  public KvorumServerBuilder divergenceCheckInterval(Duration interval) {
    divergenceCheckInterval = checkNonNegative("divergence-check-interval", interval);
    return this;
  }

  /// Sets how often this member verifies its files and stored data in the background. Zero disables
  /// the scrub. Default: 24 hours.
  @CanIgnoreReturnValue
  public KvorumServerBuilder scrubInterval(Duration interval) {
    scrubInterval = checkNonNegative("scrub-interval", interval);
    return this;
  }

  /// Sets the maximum request size. A value above 512 MiB or an eighth of the maximum heap is
  /// lowered to that, with a warning. Default: 1.5 MiB.
  @CanIgnoreReturnValue
  public KvorumServerBuilder maxRequestBytes(int bytes) {
    checkPositive("max-request-bytes", bytes);
    maxRequestBytes = bytes;
    return this;
  }

  /// Sets the maximum number of compares, and of operations per branch, in a transaction. Default:
  /// 128.
  @CanIgnoreReturnValue
  public KvorumServerBuilder maxTxnOps(int count) {
    check(count >= 0, "--max-txn-ops must not be negative (set to %d)", count);
    maxTxnOps = count;
    return this;
  }

  /// Sets the maximum size of a key that can be written. Longer keys that already exist can still
  /// be read and deleted. Default: 32 KiB.
  @CanIgnoreReturnValue
  public KvorumServerBuilder maxKeyBytes(int bytes) {
    checkPositive("max-key-bytes", bytes);
    maxKeyBytes = bytes;
    return this;
  }

  /// Sets the maximum number of concurrent streams per connection. Default: effectively unlimited.
  @CanIgnoreReturnValue
  public KvorumServerBuilder maxConcurrentStreams(long count) {
    maxConcurrentStreams = checkPositive("max-concurrent-streams", count);
    return this;
  }

  /// Sets the maximum number of client connections. Default: as many as the heap and the file
  /// descriptor limit allow.
  @CanIgnoreReturnValue
  public KvorumServerBuilder maxConnections(int count) {
    checkPositive("kvorum-max-connections", count);
    maxConnections = OptionalInt.of(count);
    return this;
  }

  /// Sets the native memory budget for RocksDB's block cache and memtables. Must be at least 16
  /// MiB. Default: an eighth of the machine's memory, up to 64 MiB per core. That cap is at least
  /// 128 MiB and at most 512 MiB.
  @CanIgnoreReturnValue
  public KvorumServerBuilder storageMemoryBytes(long bytes) {
    storageMemoryBytes = checkMemory("kvorum-storage-memory-bytes", bytes);
    return this;
  }

  /// Sets the direct memory budget for large responses. Must be at least 16 MiB. A response that
  /// does not fit waits for memory or is rejected. Default: 128 MiB or a sixteenth of the machine's
  /// memory, whichever is larger, but at most an eighth of the machine's memory and a third of the
  /// JVM's direct memory limit.
  @CanIgnoreReturnValue
  public KvorumServerBuilder readMemoryBytes(long bytes) {
    readMemoryBytes = checkMemory("kvorum-read-memory-bytes", bytes);
    return this;
  }

  /// Sets the memory budget for requests, watchers, and small responses. Must be at least 16 MiB.
  /// No more than a quarter of the maximum heap is used. Default: 128 MiB, but at most a sixteenth
  /// of the machine's memory and an eighth of the JVM's direct memory limit.
  @CanIgnoreReturnValue
  public KvorumServerBuilder networkMemoryBytes(long bytes) {
    networkMemoryBytes = checkMemory("kvorum-network-memory-bytes", bytes);
    return this;
  }

  /// Sets the interval between progress notifications for idle watchers that requested them. Values
  /// below 100 milliseconds are rounded up. Default: 10 minutes.
  @CanIgnoreReturnValue
  public KvorumServerBuilder watchProgressNotifyInterval(Duration interval) {
    watchProgressNotifyInterval = requireNonNull(interval);
    return this;
  }

  /// Sets whether the metrics include a latency histogram for each gRPC method
  /// (`--metrics=extensive`). Default: `false`.
  @CanIgnoreReturnValue
  public KvorumServerBuilder extensiveMetrics(boolean enabled) {
    extensiveMetrics = enabled;
    return this;
  }

  /// Sets the latency above which a unary call is logged as slow. Default: 300 milliseconds.
  @CanIgnoreReturnValue
  public KvorumServerBuilder warningUnaryRequestDuration(Duration threshold) {
    warningUnaryRequestDuration = checkNonNegative("warning-unary-request-duration", threshold);
    return this;
  }

  /// Sets the apply latency above which a command is logged as slow. Default: 100 milliseconds.
  @CanIgnoreReturnValue
  public KvorumServerBuilder warningApplyDuration(Duration threshold) {
    warningApplyDuration = checkNonNegative("warning-apply-duration", threshold);
    return this;
  }

  /// Enables distributed tracing. Default: disabled.
  @CanIgnoreReturnValue
  public KvorumServerBuilder tracing(TracingOptions options) {
    tracing = Optional.of(options);
    return this;
  }

  /// Appends a line of JSON to `file` for each write, administrative call, and denied request that
  /// this member receives. The file's directory must exist. Default: disabled.
  @CanIgnoreReturnValue
  public KvorumServerBuilder auditLog(Path file) {
    auditLog = Optional.of(file);
    return this;
  }

  /// Overrides the defaults of etcd's feature gates, such as `InitialCorruptCheck`. The names
  /// `AllAlpha` and `AllBeta` set all gates of that stage that are not listed. Replaces earlier
  /// overrides.
  @CanIgnoreReturnValue
  public KvorumServerBuilder featureGates(Map<String, Boolean> gates) {
    FeatureGates defaults = FeatureGates.defaults();
    for (String gate : gates.keySet()) {
      check(defaults.states().containsKey(gate), "unrecognized feature gate: %s", gate);
    }
    FeatureGates updated = defaults.with(gates);
    check(
        updated.isEnabled("LeaseCheckpoint") || !updated.isEnabled("LeaseCheckpointPersist"),
        "setting LeaseCheckpointPersist requires LeaseCheckpoint to be on");
    featureGates = updated;
    return this;
  }

  /// Sets the etcd version that the server reports to clients, in the form `3.x.y`. Default:
  /// `3.7.0`.
  @CanIgnoreReturnValue
  public KvorumServerBuilder etcdVersion(String version) {
    check(
        version.matches("3\\.[0-9]{1,3}\\.[0-9]{1,3}"),
        "--kvorum-etcd-version must look like 3.6.5 (set to %s)",
        version);
    etcdVersion = version;
    return this;
  }

  /// Sets the listener for fatal failures, such as a disk error or a violated invariant. The server
  /// has then stopped participating in its cluster and acknowledges nothing, but it holds its
  /// resources until it is closed. A failure during [#start] also makes that method throw. By
  /// default, the cause is logged.
  ///
  /// The listener is called at most once, on one of the server's threads. It must not block, so
  /// call [KvorumServer#close] from another thread.
  @CanIgnoreReturnValue
  public KvorumServerBuilder onFailure(Consumer<Throwable> listener) {
    failureListener = requireNonNull(listener);
    return this;
  }

  /// Sets the listener for the member's permanent removal from its cluster. The server should then
  /// be closed, and its data directory cannot be used again.
  ///
  /// The listener is called at most once, on one of the server's threads. It must not block, so
  /// call [KvorumServer#close] from another thread.
  @CanIgnoreReturnValue
  public KvorumServerBuilder onRemoval(Runnable listener) {
    removalListener = requireNonNull(listener);
    return this;
  }

  /// Sets the server's extension points. Intended for `kvorum-embedded`. Default: none.
  @CanIgnoreReturnValue
  public KvorumServerBuilder hooks(ServerHooks hooks) {
    this.hooks = requireNonNull(hooks);
    return this;
  }

  /// Returns the maximum direct memory, in bytes, that the server uses with the current settings.
  /// If you raise the read or network budget, make sure that `-XX:MaxDirectMemorySize` allows for
  /// it.
  public long directMemoryBytes() {
    return new ConfigResolver(this).directMemoryBytes();
  }

  private static List<ListenUrl> parse(URI... uris) {
    List<ListenUrl> urls = new ArrayList<>();
    for (URI uri : uris) {
      try {
        urls.addAll(ListenUrl.parseList(uri.toString()));
      } catch (ListenUrl.InvalidUrlException e) {
        throw new ConfigException(String.valueOf(e.getMessage()));
      }
    }
    return urls.stream().distinct().toList();
  }

  private static List<ListenUrl> parseListenUrls(String flag, URI... uris) {
    List<ListenUrl> urls = parse(uris);
    for (ListenUrl url : urls) {
      check(
          url.scheme().isUnixSocket() || BINDABLE_HOST.matcher(url.host()).matches(),
          "expected IP in URL for binding (%s), please set --%s to an IP",
          url,
          flag);
    }
    return urls;
  }

  private static List<ListenUrl> checkNotEmpty(String flag, List<ListenUrl> urls) {
    check(!urls.isEmpty(), "--%s must not be empty", flag);
    return urls;
  }

  private static void checkDomainName(String flag, String name) {
    check(name.matches("[0-9A-Za-z._-]{0,200}"), "--%s is not a valid domain name: %s", flag, name);
  }

  private static long checkMemory(String flag, long bytes) {
    long min = MemoryDefaults.MIN_BUDGET_BYTES;
    check(bytes >= min, "--%s must be at least %d (set to %d)", flag, min, bytes);
    return bytes;
  }
}
