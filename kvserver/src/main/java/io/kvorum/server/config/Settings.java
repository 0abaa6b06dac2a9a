package io.kvorum.server.config;

import static io.kvorum.server.config.Comparison.BY_PRESENCE;
import static io.kvorum.server.config.Comparison.BY_VALUE;
import static io.kvorum.server.config.Comparison.NOT_COMPARED;
import static io.kvorum.server.config.Section.CLUSTERING;
import static io.kvorum.server.config.Section.DEPRECATED;
import static io.kvorum.server.config.Section.KVORUM;
import static io.kvorum.server.config.Section.MAINTENANCE;
import static io.kvorum.server.config.Section.MEMBER;
import static io.kvorum.server.config.Section.OBSERVABILITY;
import static io.kvorum.server.config.Section.SECURITY;
import static io.kvorum.server.config.SettingType.BOOL;
import static io.kvorum.server.config.SettingType.COUNT;
import static io.kvorum.server.config.SettingType.DURATION;
import static io.kvorum.server.config.SettingType.INT;
import static io.kvorum.server.config.SettingType.LIST;
import static io.kvorum.server.config.SettingType.LISTEN_URLS;
import static io.kvorum.server.config.SettingType.MILLIS;
import static io.kvorum.server.config.SettingType.PATH;
import static io.kvorum.server.config.SettingType.TEXT;
import static io.kvorum.server.config.SettingType.UINT;
import static io.kvorum.server.config.SettingType.UINT32;
import static io.kvorum.server.config.SettingType.URLS;

import io.kvorum.replica.limits.MemoryDefaults;
import io.kvorum.replica.membership.ListenUrl;
import io.kvorum.replica.state.RevisionBump;
import io.kvorum.server.config.Setting.Policy;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.ToLongFunction;

/// The settings that the server acts on: etcd's and Kvorum's. [LegacySettings] has the others.
///
/// Each row gives a name, a type with its validation, a default, whether the members
/// [compare][Comparison] it, and a description. The flags, the environment variables, the
/// configuration file, `--help`, the tables in reference/flags.md and the builders all derive from
/// it. To add a setting, add a row, and read it with `MemberConfig.get` where it takes effect.
/// Rules that involve several settings are in [ConfigResolver].
public final class Settings {
  private static final List<Setting<?>> ROWS = new ArrayList<>();

  public static final Setting<String> NAME =
      add(
          MEMBER,
          "name",
          TEXT.check(name -> name.equals(name.strip()), "must not begin or end with white space"),
          "default",
          NOT_COMPARED,
          "Human-readable name for this member. Using the default logs a warning.");
  public static final Setting<Optional<Path>> DATA_DIR =
      add(
          MEMBER,
          "data-dir",
          PATH,
          "",
          NOT_COMPARED,
          "Path to the data directory. Defaults to `<name>.etcd`.");
  public static final Setting<Optional<Path>> WAL_DIR =
      add(MEMBER, "wal-dir", PATH, "", NOT_COMPARED, "Path to a dedicated WAL directory.");
  public static final Setting<Long> SNAPSHOT_COUNT =
      add(
          MEMBER,
          "snapshot-count",
          UINT.ifZero(() -> 10_000L),
          "10000",
          NOT_COMPARED,
          "Number of applied entries that triggers a flush of the state to disk. 0 means the"
              + " default.");
  public static final Setting<Long> SNAPSHOT_CATCHUP_ENTRIES =
      add(
          MEMBER,
          "snapshot-catchup-entries",
          UINT.ifZero(() -> 5_000L),
          "5000",
          NOT_COMPARED,
          "Minimum number of log entries retained for slow followers. 0 means the default. With"
              + " fewer, no further entries are kept for a member that is away.");
  public static final Setting<Duration> HEARTBEAT_INTERVAL =
      add(
          MEMBER,
          "heartbeat-interval",
          MILLIS,
          "100",
          NOT_COMPARED,
          "Heartbeat interval, in milliseconds.");
  public static final Setting<Duration> ELECTION_TIMEOUT =
      add(
          MEMBER,
          "election-timeout",
          MILLIS,
          "1000",
          NOT_COMPARED,
          "Election timeout, in milliseconds.");
  public static final Setting<List<ListenUrl>> LISTEN_PEER_URLS =
      add(
          MEMBER,
          "listen-peer-urls",
          LISTEN_URLS.nonEmpty(),
          "http://localhost:2380",
          Comparison.by(
              (setting, values) ->
                  SettingDescriptions.ofListeners(
                      values.get(Settings.LISTEN_PEER_URLS), hasPeerTls(values))),
          "URLs to listen on for peer traffic. Hosts must be IP addresses or `localhost`.");
  public static final Setting<List<ListenUrl>> LISTEN_CLIENT_URLS =
      add(
          MEMBER,
          "listen-client-urls",
          LISTEN_URLS.nonEmpty(),
          "http://localhost:2379",
          Comparison.by(
              (setting, values) ->
                  SettingDescriptions.ofListeners(
                      values.get(Settings.LISTEN_CLIENT_URLS), hasClientTls(values))),
          "URLs to listen on for client traffic, both gRPC and HTTP.");
  public static final Setting<List<ListenUrl>> LISTEN_CLIENT_HTTP_URLS =
      add(
          MEMBER,
          "listen-client-http-urls",
          LISTEN_URLS,
          "",
          Comparison.by(
              (setting, values) ->
                  SettingDescriptions.ofListeners(
                      values.get(Settings.LISTEN_CLIENT_HTTP_URLS), hasClientTls(values))),
          "URLs to listen on for HTTP only. If set, the client URLs serve only gRPC.");
  // The quota is compared because it limits the undo window.
  public static final Setting<Long> QUOTA_BACKEND_BYTES =
      add(
          MEMBER,
          "quota-backend-bytes",
          INT.ifZero(() -> 2L << 30),
          "0",
          BY_VALUE,
          "Store size at which writes are rejected. 0 means 2 GiB, and a negative value"
              + " disables the quota.");
  public static final Setting<Integer> MAX_TXN_OPS =
      add(
          MEMBER,
          "max-txn-ops",
          COUNT,
          "128",
          NOT_COMPARED,
          "Maximum number of operations in each list of a transaction.");
  public static final Setting<Integer> MAX_REQUEST_BYTES =
      add(
          MEMBER,
          "max-request-bytes",
          COUNT.positive(),
          "1572864",
          NOT_COMPARED,
          "Maximum request size. Values above 10 MiB log a warning.");
  public static final Setting<Integer> MAX_CONCURRENT_STREAMS =
      add(
          MEMBER,
          "max-concurrent-streams",
          UINT32.ifZero(() -> Integer.MAX_VALUE),
          "4294967295",
          NOT_COMPARED,
          "Maximum number of concurrent streams per connection.");
  public static final Setting<Duration> GRPC_KEEPALIVE_MIN_TIME =
      add(
          MEMBER,
          "grpc-keepalive-min-time",
          DURATION.nonNegative(),
          "5s",
          NOT_COMPARED,
          "Minimum interval between client pings. Plaintext clients that ping more often are"
              + " disconnected.");
  public static final Setting<Duration> GRPC_KEEPALIVE_INTERVAL =
      add(
          MEMBER,
          "grpc-keepalive-interval",
          DURATION.nonNegative(),
          "2h0m0s",
          NOT_COMPARED,
          "Idle time after which the server pings a client. 0 disables pings.");
  public static final Setting<Duration> GRPC_KEEPALIVE_TIMEOUT =
      add(
          MEMBER,
          "grpc-keepalive-timeout",
          DURATION.nonNegative(),
          "20s",
          NOT_COMPARED,
          "Time to wait for a ping acknowledgment. 0 disables pings.");
  public static final Setting<Boolean> SOCKET_REUSE_PORT =
      add(
          MEMBER,
          "socket-reuse-port",
          BOOL,
          "false",
          NOT_COMPARED,
          "Set `SO_REUSEPORT` for all listeners.");
  public static final Setting<Boolean> SOCKET_REUSE_ADDRESS =
      add(
          MEMBER,
          "socket-reuse-address",
          BOOL,
          "false",
          NOT_COMPARED,
          "Set `SO_REUSEADDR` for all listeners.");
  public static final Setting<Boolean> ENABLE_GRPC_GATEWAY =
      add(MEMBER, "enable-grpc-gateway", BOOL, "true", NOT_COMPARED, "Enable the JSON gateway.");
  public static final Setting<FeatureGates> FEATURE_GATES =
      add(
          MEMBER,
          "feature-gates",
          LIST.map(FeatureGates::parse),
          "",
          NOT_COMPARED,
          "Feature gates to enable or disable, such as"
              + " `InitialCorruptCheck=true,LeaseCheckpoint=false`.");
  public static final Setting<List<ListenUrl>> INITIAL_ADVERTISE_PEER_URLS =
      add(
          CLUSTERING,
          "initial-advertise-peer-urls",
          URLS.nonEmpty(),
          "http://localhost:2380",
          NOT_COMPARED,
          "Peer URLs to advertise to the cluster. Must match this member's entry in"
              + " `--initial-cluster`.");
  public static final Setting<String> INITIAL_CLUSTER =
      add(
          CLUSTERING,
          "initial-cluster",
          TEXT,
          "",
          NOT_COMPARED,
          "Initial cluster members, such as `n1=url,n1=url2,n2=url3`. Defaults to this member"
              + " only.");
  public static final Setting<String> INITIAL_CLUSTER_STATE =
      add(
          CLUSTERING,
          "initial-cluster-state",
          SettingType.oneOf("new", "existing"),
          "new",
          NOT_COMPARED,
          "Whether to bootstrap a new cluster or join an existing one.");
  public static final Setting<String> INITIAL_CLUSTER_TOKEN =
      add(
          CLUSTERING,
          "initial-cluster-token",
          TEXT,
          "etcd-cluster",
          NOT_COMPARED,
          "Cluster token, used to derive the initial member IDs.");
  public static final Setting<List<ListenUrl>> ADVERTISE_CLIENT_URLS =
      add(
          CLUSTERING,
          "advertise-client-urls",
          URLS.nonEmpty(),
          "http://localhost:2379",
          NOT_COMPARED,
          "URLs to advertise to clients. Required if `--listen-client-urls` is set.");
  public static final Setting<String> DISCOVERY_FALLBACK =
      add(
          CLUSTERING,
          "discovery-fallback",
          SettingType.oneOf("exit", "proxy"),
          "exit",
          NOT_COMPARED,
          "Behavior if discovery fails. `proxy` is no longer supported.");
  public static final Setting<String> DISCOVERY_TOKEN =
      add(
          CLUSTERING,
          "discovery-token",
          TEXT,
          "",
          NOT_COMPARED,
          "Token under which the initial members register with the discovery service.");
  public static final Setting<List<String>> DISCOVERY_ENDPOINTS =
      add(
          CLUSTERING,
          "discovery-endpoints",
          LIST,
          "",
          NOT_COMPARED,
          "Endpoints of the discovery service.");
  public static final Setting<Duration> DISCOVERY_REQUEST_TIMEOUT =
      add(
          CLUSTERING,
          "discovery-request-timeout",
          DURATION,
          "5s",
          NOT_COMPARED,
          "Request timeout for the discovery service.");
  public static final Setting<Boolean> DISCOVERY_INSECURE_TRANSPORT =
      add(
          CLUSTERING,
          "discovery-insecure-transport",
          BOOL,
          "true",
          NOT_COMPARED,
          "Connect to the discovery service without TLS, unless a URL or another flag"
              + " requires it.");
  public static final Setting<Boolean> DISCOVERY_INSECURE_SKIP_TLS_VERIFY =
      add(
          CLUSTERING,
          "discovery-insecure-skip-tls-verify",
          BOOL,
          "false",
          NOT_COMPARED,
          "Skip verification of the discovery service's certificate. For testing only.");
  public static final Setting<Optional<Path>> DISCOVERY_CERT =
      add(
          CLUSTERING,
          "discovery-cert",
          PATH,
          "",
          NOT_COMPARED,
          "Path to the client certificate for the discovery service.");
  public static final Setting<Optional<Path>> DISCOVERY_KEY =
      add(
          CLUSTERING,
          "discovery-key",
          PATH,
          "",
          NOT_COMPARED,
          "Path to the private key for `--discovery-cert`.");
  public static final Setting<Optional<Path>> DISCOVERY_CACERT =
      add(
          CLUSTERING,
          "discovery-cacert",
          PATH,
          "",
          NOT_COMPARED,
          "Path to the CA bundle for verifying the discovery service.");
  public static final Setting<String> DISCOVERY_USER =
      add(
          CLUSTERING,
          "discovery-user",
          TEXT.secret(),
          "",
          NOT_COMPARED,
          "User for the discovery service, as `name` or `name:password`.");
  public static final Setting<String> DISCOVERY_PASSWORD =
      add(
          CLUSTERING,
          "discovery-password",
          TEXT.secret(),
          "",
          NOT_COMPARED,
          "Password for `--discovery-user`.");
  public static final Setting<String> DISCOVERY_SRV =
      add(
          CLUSTERING,
          "discovery-srv",
          TEXT,
          "",
          NOT_COMPARED,
          "DNS domain whose SRV records list the initial members.");
  public static final Setting<String> DISCOVERY_SRV_NAME =
      add(
          CLUSTERING,
          "discovery-srv-name",
          TEXT,
          "",
          NOT_COMPARED,
          "Suffix for the SRV service name.");
  public static final Setting<Boolean> STRICT_RECONFIG_CHECK =
      add(
          CLUSTERING,
          "strict-reconfig-check",
          BOOL,
          "true",
          NOT_COMPARED,
          "Reject membership changes that could cause quorum loss.");
  public static final Setting<Boolean> PRE_VOTE =
      add(
          CLUSTERING,
          "pre-vote",
          BOOL,
          "true",
          NOT_COMPARED,
          "Enable Raft pre-vote, which prevents a rejoining member from disrupting the leader.");
  // The mode is compared as part of the retention.
  public static final Setting<String> AUTO_COMPACTION_MODE =
      add(
          CLUSTERING,
          "auto-compaction-mode",
          TEXT,
          "periodic",
          NOT_COMPARED,
          "How to interpret `--auto-compaction-retention`: `periodic` or `revision`.");
  public static final Setting<String> AUTO_COMPACTION_RETENTION =
      add(
          CLUSTERING,
          "auto-compaction-retention",
          TEXT.map(text -> text.isEmpty() ? "0" : text),
          "0",
          Comparison.by(
              (setting, values) ->
                  SettingDescriptions.ofCompaction(
                      values.get(AUTO_COMPACTION_MODE),
                      values.get(Settings.AUTO_COMPACTION_RETENTION))),
          "History to retain: a duration such as `8h`, or a number of revisions. 0 disables"
              + " auto-compaction.");
  public static final Setting<Integer> MAX_LEARNERS =
      add(
          CLUSTERING,
          "max-learners",
          COUNT,
          "1",
          NOT_COMPARED,
          "Maximum number of learners in the cluster.");
  public static final Setting<Optional<Path>> CERT_FILE =
      add(
          SECURITY,
          "cert-file",
          PATH,
          "",
          BY_PRESENCE,
          "Path to the server certificate for client connections.");
  public static final Setting<Optional<Path>> KEY_FILE =
      add(
          SECURITY,
          "key-file",
          PATH,
          "",
          NOT_COMPARED,
          "Path to the private key for `--cert-file`.");
  public static final Setting<Optional<Path>> CLIENT_CERT_FILE =
      add(
          SECURITY,
          "client-cert-file",
          PATH,
          "",
          NOT_COMPARED,
          "Path to a separate certificate to use when the member acts as a client.");
  public static final Setting<Optional<Path>> CLIENT_KEY_FILE =
      add(
          SECURITY,
          "client-key-file",
          PATH,
          "",
          NOT_COMPARED,
          "Path to the private key for `--client-cert-file`.");
  public static final Setting<Boolean> CLIENT_CERT_AUTH =
      add(SECURITY, "client-cert-auth", BOOL, "false", BY_VALUE, "Require client certificates.");
  public static final Setting<Optional<Path>> TRUSTED_CA_FILE =
      add(
          SECURITY,
          "trusted-ca-file",
          PATH,
          "",
          BY_PRESENCE,
          "Path to the CA bundle for verifying client certificates.");
  public static final Setting<Optional<Path>> CLIENT_CRL_FILE =
      add(
          SECURITY,
          "client-crl-file",
          PATH,
          "",
          BY_PRESENCE,
          "Path to the revocation list for client certificates.");
  public static final Setting<List<String>> CLIENT_CERT_ALLOWED_HOSTNAME =
      add(
          SECURITY,
          "client-cert-allowed-hostname",
          LIST,
          "",
          BY_VALUE,
          "Allowed host names for client certificates.");
  public static final Setting<Boolean> AUTO_TLS =
      add(
          SECURITY,
          "auto-tls",
          BOOL,
          "false",
          BY_VALUE,
          "Generate a self-signed certificate for client connections.");
  public static final Setting<Optional<Path>> PEER_CERT_FILE =
      add(
          SECURITY,
          "peer-cert-file",
          PATH,
          "",
          BY_PRESENCE,
          "Path to the certificate for peer connections.");
  public static final Setting<Optional<Path>> PEER_KEY_FILE =
      add(
          SECURITY,
          "peer-key-file",
          PATH,
          "",
          NOT_COMPARED,
          "Path to the private key for `--peer-cert-file`.");
  public static final Setting<Optional<Path>> PEER_CLIENT_CERT_FILE =
      add(
          SECURITY,
          "peer-client-cert-file",
          PATH,
          "",
          NOT_COMPARED,
          "Path to a separate certificate for outbound peer connections.");
  public static final Setting<Optional<Path>> PEER_CLIENT_KEY_FILE =
      add(
          SECURITY,
          "peer-client-key-file",
          PATH,
          "",
          NOT_COMPARED,
          "Path to the private key for `--peer-client-cert-file`.");
  public static final Setting<Boolean> PEER_CLIENT_CERT_AUTH =
      add(
          SECURITY,
          "peer-client-cert-auth",
          BOOL,
          "false",
          BY_VALUE,
          "Require client certificates from peers.");
  public static final Setting<Optional<Path>> PEER_TRUSTED_CA_FILE =
      add(
          SECURITY,
          "peer-trusted-ca-file",
          PATH,
          "",
          BY_PRESENCE,
          "Path to the CA bundle for verifying peer certificates.");
  public static final Setting<Optional<Path>> PEER_CRL_FILE =
      add(
          SECURITY,
          "peer-crl-file",
          PATH,
          "",
          BY_PRESENCE,
          "Path to the revocation list for peer certificates.");
  public static final Setting<List<String>> PEER_CERT_ALLOWED_CN =
      add(
          SECURITY,
          "peer-cert-allowed-cn",
          LIST,
          "",
          BY_PRESENCE,
          "Allowed common names for peer certificates.");
  public static final Setting<List<String>> PEER_CERT_ALLOWED_HOSTNAME =
      add(
          SECURITY,
          "peer-cert-allowed-hostname",
          LIST,
          "",
          BY_PRESENCE,
          "Allowed host names for peer certificates.");
  public static final Setting<Boolean> PEER_SKIP_CLIENT_SAN_VERIFICATION =
      add(
          SECURITY,
          "peer-skip-client-san-verification",
          BOOL,
          "false",
          BY_VALUE,
          "Skip verifying a peer's address against the SANs in its certificate.");
  public static final Setting<Boolean> PEER_AUTO_TLS =
      add(
          SECURITY,
          "peer-auto-tls",
          BOOL,
          "false",
          BY_VALUE,
          "Generate a self-signed certificate for peer connections.");
  public static final Setting<Integer> SELF_SIGNED_CERT_VALIDITY =
      add(
          SECURITY,
          "self-signed-cert-validity",
          COUNT,
          "1",
          NOT_COMPARED,
          "Validity of generated certificates, in years.");
  public static final Setting<List<String>> CIPHER_SUITES =
      add(
          SECURITY,
          "cipher-suites",
          LIST.map(CipherSuites::validate),
          "",
          BY_VALUE,
          "Allowed TLS 1.2 cipher suites. Defaults to all secure suites.");
  public static final Setting<String> TLS_MIN_VERSION =
      add(
          SECURITY,
          "tls-min-version",
          TEXT,
          "TLS1.2",
          BY_VALUE,
          "Minimum TLS version: `TLS1.2` or `TLS1.3`.");
  public static final Setting<String> TLS_MAX_VERSION =
      add(SECURITY, "tls-max-version", TEXT, "", NOT_COMPARED, "Maximum TLS version.");
  public static final Setting<List<String>> CORS =
      add(
          SECURITY,
          "cors",
          LIST,
          "",
          BY_VALUE,
          "Origins whose web pages may call this member, besides its own. `*` allows all.");
  public static final Setting<List<String>> HOST_WHITELIST =
      add(
          SECURITY,
          "host-whitelist",
          LIST,
          "",
          Comparison.by(
              (setting, values) ->
                  SettingDescriptions.ofAllowedHosts(values.get(Settings.HOST_WHITELIST))),
          "Allowed host names for plaintext HTTP requests. `*` allows all. If unset, only web"
              + " pages are restricted, to `localhost`, IP addresses and advertised hosts.");
  public static final Setting<String> AUTH_TOKEN =
      add(
          OBSERVABILITY,
          "auth-token",
          TEXT,
          "simple",
          Comparison.by(
              (setting, values) -> SettingDescriptions.ofTokens(values.get(Settings.AUTH_TOKEN))),
          "Auth token type: `simple`, or `jwt` followed by options.");
  public static final Setting<Duration> AUTH_TOKEN_TTL =
      add(
          OBSERVABILITY,
          "auth-token-ttl",
          COUNT.ifZero(() -> 300).map(Duration::ofSeconds),
          "300",
          BY_VALUE,
          "Idle lifetime of a simple token, in seconds.");
  public static final Setting<Integer> BCRYPT_COST =
      add(
          OBSERVABILITY,
          "bcrypt-cost",
          COUNT,
          "10",
          BY_VALUE,
          "bcrypt cost factor for password hashes, from 4 to 31.");
  public static final Setting<String> METRICS =
      add(
          OBSERVABILITY,
          "metrics",
          TEXT.check(level -> level.matches("basic|extensive|"), "must be basic or extensive"),
          "basic",
          NOT_COMPARED,
          "Metrics detail: `basic`, or `extensive` to add gRPC latency histograms.");
  public static final Setting<List<ListenUrl>> LISTEN_METRICS_URLS =
      add(
          OBSERVABILITY,
          "listen-metrics-urls",
          LISTEN_URLS,
          "",
          NOT_COMPARED,
          "Additional URLs to listen on for the metrics and health endpoints.");
  public static final Setting<Duration> WARNING_UNARY_REQUEST_DURATION =
      add(
          OBSERVABILITY,
          "warning-unary-request-duration",
          DURATION.nonNegative(),
          "300ms",
          NOT_COMPARED,
          "Slower calls are logged as `request stats`, unless the status is `ResourceExhausted`.");
  public static final Setting<Duration> WARNING_APPLY_DURATION =
      add(
          OBSERVABILITY,
          "warning-apply-duration",
          DURATION.nonNegative(),
          "100ms",
          NOT_COMPARED,
          "Threshold above which a command is logged as `apply request took too long`.");
  // Tracing is compared because spans contain keys, and are exported without TLS.
  public static final Setting<Boolean> ENABLE_DISTRIBUTED_TRACING =
      add(
          OBSERVABILITY,
          "enable-distributed-tracing",
          BOOL,
          "false",
          BY_VALUE,
          "Export traces to an OpenTelemetry collector.");
  public static final Setting<String> DISTRIBUTED_TRACING_ADDRESS =
      add(
          OBSERVABILITY,
          "distributed-tracing-address",
          TEXT,
          "localhost:4317",
          NOT_COMPARED,
          "Collector address (OTLP over plaintext gRPC).");
  public static final Setting<String> DISTRIBUTED_TRACING_SERVICE_NAME =
      add(
          OBSERVABILITY,
          "distributed-tracing-service-name",
          TEXT,
          "etcd",
          NOT_COMPARED,
          "Service name that identifies the cluster in traces.");
  public static final Setting<String> DISTRIBUTED_TRACING_INSTANCE_ID =
      add(
          OBSERVABILITY,
          "distributed-tracing-instance-id",
          TEXT,
          "",
          NOT_COMPARED,
          "Instance ID that identifies this member in traces.");
  public static final Setting<Long> DISTRIBUTED_TRACING_SAMPLING_RATE =
      add(
          OBSERVABILITY,
          "distributed-tracing-sampling-rate",
          INT,
          "0",
          NOT_COMPARED,
          "Number of calls to sample per million. A client's sampling decision takes precedence.");
  public static final Setting<Duration> CORRUPT_CHECK_TIME =
      add(
          MAINTENANCE,
          "corrupt-check-time",
          DURATION.nonNegative(),
          "0s",
          NOT_COMPARED,
          "Interval between the leader's corruption checks. 0 disables them.");
  public static final Setting<Duration> COMPACT_HASH_CHECK_TIME =
      add(
          MAINTENANCE,
          "compact-hash-check-time",
          DURATION.positive(),
          "1m0s",
          NOT_COMPARED,
          "Interval between the leader's compaction hash checks.");
  public static final Setting<Duration> WATCH_PROGRESS_NOTIFY_INTERVAL =
      add(
          MAINTENANCE,
          "watch-progress-notify-interval",
          DURATION.ifZero(() -> Duration.ofMinutes(10)).raisedTo(Duration.ofMillis(100)),
          "10m0s",
          NOT_COMPARED,
          "Interval between progress notifications to idle watchers. At least `100ms`.");
  public static final Setting<Boolean> FORCE_NEW_CLUSTER =
      add(
          MAINTENANCE,
          "force-new-cluster",
          BOOL,
          "false",
          NOT_COMPARED,
          "Force a new single-member cluster by removing all other members.");
  public static final Setting<Boolean> UNSAFE_NO_FSYNC =
      add(
          MAINTENANCE,
          "unsafe-no-fsync",
          BOOL,
          "false",
          BY_VALUE,
          "Disable fsync. Unsafe: a power failure loses data.");
  public static final Setting<List<String>> JOIN =
      add(
          KVORUM,
          "join",
          LIST,
          "",
          NOT_COMPARED,
          "Endpoints of a running cluster for a new member to join.");
  public static final Setting<String> JOIN_USER =
      add(
          KVORUM,
          "join-user",
          TEXT.secret(),
          "",
          NOT_COMPARED,
          "User with the `root` role, for `--join` and `--auto-replace`, as `name` or"
              + " `name:password`.");
  public static final Setting<String> JOIN_PASSWORD =
      add(KVORUM, "join-password", TEXT.secret(), "", NOT_COMPARED, "Password for `--join-user`.");
  public static final Setting<String> JOIN_AUTH_JWT_TOKEN =
      add(
          KVORUM,
          "join-auth-jwt-token",
          TEXT.secret(),
          "",
          NOT_COMPARED,
          "Auth token to use instead of `--join-user`.");
  public static final Setting<List<String>> CLIENT_CERT_ALLOWED_CN =
      add(
          KVORUM,
          "client-cert-allowed-cn",
          LIST,
          "",
          BY_VALUE,
          "Allowed common names for client certificates.");
  public static final Setting<Boolean> AUTO_REPLACE =
      add(
          KVORUM,
          "auto-replace",
          BOOL,
          "false",
          NOT_COMPARED,
          "Replace this member in its cluster if its data directory is empty or stale.");
  public static final Setting<Long> FORCE_NEW_CLUSTER_BUMP =
      add(
          KVORUM,
          "force-new-cluster-bump",
          INT.check(bump -> bump >= 0 && bump <= RevisionBump.MAX, "must be between 0 and 2^60"),
          Long.toString(RevisionBump.FORCED_DEFAULT),
          NOT_COMPARED,
          "Amount that `--force-new-cluster` adds to the revision before it compacts the history."
              + " 0 keeps both.");
  public static final Setting<Optional<Path>> BOOTSTRAP_MARKER =
      add(
          KVORUM,
          "bootstrap-marker",
          PATH,
          "",
          NOT_COMPARED,
          "File outside the data volume that records that the cluster has been formed. While it"
              + " exists, an empty data directory never forms a cluster.");
  public static final Setting<Boolean> AUTO_DISARM_NOSPACE =
      add(
          KVORUM,
          "auto-disarm-nospace",
          BOOL,
          "true",
          NOT_COMPARED,
          "Clear the NOSPACE alarm once the store has been below 90% of the quota for a minute.");
  public static final Setting<Duration> UNDO_WINDOW =
      add(
          KVORUM,
          "undo-window",
          DURATION.nonNegative(),
          "24h0m0s",
          BY_VALUE,
          "How long compacted history can still be read and undone. 0 disables that.");
  public static final Setting<Long> UNDO_WINDOW_BYTES =
      add(
          KVORUM,
          "undo-window-bytes",
          INT,
          "-1",
          BY_VALUE,
          "Size limit of the undo window. A negative value means the size of the quota, and 0"
              + " disables the window.");
  public static final Setting<Duration> DIVERGENCE_CHECK_INTERVAL =
      add(
          KVORUM,
          "divergence-check-interval",
          DURATION.nonNegative(),
          "5s",
          NOT_COMPARED,
          "Interval between comparisons of this member's state hash with those of its peers."
              + " 0 disables them.");
  public static final Setting<Duration> SCRUB_INTERVAL =
      add(
          KVORUM,
          "scrub-interval",
          DURATION.nonNegative(),
          "24h0m0s",
          NOT_COMPARED,
          "Interval between verifications of this member's files and stored data. 0 disables"
              + " them.");
  public static final Setting<Boolean> AUTO_REPAIR =
      add(
          KVORUM,
          "auto-repair",
          BOOL,
          "true",
          NOT_COMPARED,
          "Replace a damaged or diverged store with a snapshot from another member.");
  public static final Setting<Optional<Path>> AUDIT_LOG =
      add(
          KVORUM,
          "audit-log",
          PATH,
          "",
          NOT_COMPARED,
          "File that records writes, administrative calls and denied requests. If unset, none"
              + " is written.");
  public static final Setting<Boolean> RESERVE_DISK_SPACE =
      add(
          KVORUM,
          "reserve-disk-space",
          BOOL,
          "true",
          NOT_COMPARED,
          "Transfer leadership away from a nearly full disk, and reject puts unless a quorum"
              + " has disk space.");
  public static final Setting<Integer> LEADER_PRIORITY =
      add(
          KVORUM,
          "leader-priority",
          COUNT,
          "0",
          NOT_COMPARED,
          "A leader transfers leadership to a healthy voting member with a higher priority.");
  public static final Setting<Integer> MAX_KEY_BYTES =
      add(
          KVORUM,
          "max-key-bytes",
          COUNT.positive(),
          "32768",
          NOT_COMPARED,
          "Maximum size of a key that can be written. Longer keys that already exist can be"
              + " read and deleted.");
  public static final Setting<String> ETCD_VERSION =
      add(
          KVORUM,
          "kvorum-etcd-version",
          TEXT.check(version -> version.matches("3(\\.[0-9]{1,3}){2}"), "must look like 3.6.5"),
          "3.7.0",
          NOT_COMPARED,
          "etcd version to report to clients.");
  public static final Setting<Long> STORAGE_MEMORY_BYTES =
      add(
          KVORUM,
          "kvorum-storage-memory-bytes",
          memoryBudget(MemoryDefaults::storageBytes),
          "0",
          NOT_COMPARED,
          "Memory budget for the storage engine. 0 means 1/8 of machine or container memory,"
              + " up to 128 MiB on two cores and 512 MiB on eight or more.");
  public static final Setting<Long> READ_MEMORY_BYTES =
      add(
          KVORUM,
          "kvorum-read-memory-bytes",
          memoryBudget(MemoryDefaults::readBytes),
          "0",
          NOT_COMPARED,
          "Memory budget for large in-flight responses, capped at 5/16 of the heap. 0 means 1/8 of"
              + " machine or container memory up to 128 MiB, or 1/16 if that is larger.");
  public static final Setting<Long> NETWORK_MEMORY_BYTES =
      add(
          KVORUM,
          "kvorum-network-memory-bytes",
          memoryBudget(MemoryDefaults::networkBytes),
          "0",
          NOT_COMPARED,
          "Memory budget for requests, watchers and small responses, capped at 1/4 of the"
              + " heap. 0 means 1/16 of machine or container memory, up to 128 MiB.");
  public static final Setting<Boolean> WRITE_THROTTLE =
      add(
          KVORUM,
          "kvorum-write-throttle",
          BOOL,
          "true",
          NOT_COMPARED,
          "Slow down key-value writes while this member is behind in applying them or in sending"
              + " their events.");
  public static final Setting<Integer> MAX_CONNECTIONS =
      add(
          KVORUM,
          "kvorum-max-connections",
          UINT32,
          "0",
          NOT_COMPARED,
          "Maximum number of client connections. 0 derives the limit from the heap size and"
              + " the open file limit.");

  private Settings() {}

  /// Returns a setting that a feature declares, and that is therefore not in this table.
  public static <T> Setting<T> forFeature(
      String name, SettingType<T> type, String defaultValue, Comparison comparison, String help) {
    return KVORUM.newSetting(name, type, defaultValue, comparison, help, new Policy.Supported());
  }

  /// Returns the settings of a server without features.
  public static SettingTable table() {
    return LegacySettings.addTo(new SettingTable(ROWS));
  }

  /// Returns whether etcd has never had this setting.
  public static boolean isKvorumSpecific(Setting<?> setting) {
    return KVORUM.contains(setting);
  }

  /// Returns whether only earlier etcd releases act on this setting. As in etcd, it is accepted on
  /// the command line, but ignored in the environment and in a configuration file.
  public static boolean isRemovedFromEtcd(Setting<?> setting) {
    return DEPRECATED.contains(setting)
        || List.of("discovery", "discovery-proxy").contains(setting.name());
  }

  private static SettingType<Long> memoryBudget(ToLongFunction<MemoryDefaults> share) {
    long min = MemoryDefaults.MIN_BUDGET_BYTES;
    return INT.ifZero(() -> share.applyAsLong(MemoryDefaults.detect()))
        .check(bytes -> bytes >= min, "must be at least " + min);
  }

  private static boolean hasPeerTls(SettingValues values) {
    return values.get(PEER_CERT_FILE).isPresent() || values.get(PEER_AUTO_TLS);
  }

  private static boolean hasClientTls(SettingValues values) {
    return values.get(CERT_FILE).isPresent() || values.get(AUTO_TLS);
  }

  private static <T> Setting<T> add(
      Section section,
      String name,
      SettingType<T> type,
      String defaultValue,
      Comparison comparison,
      String help) {
    Setting<T> setting =
        section.newSetting(name, type, defaultValue, comparison, help, new Policy.Supported());
    ROWS.add(setting);
    return setting;
  }
}
