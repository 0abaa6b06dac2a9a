package io.kvorum.server.config;

import static io.kvorum.server.config.Comparison.BY_VALUE;
import static io.kvorum.server.config.Comparison.NOT_COMPARED;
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

import io.kvorum.replica.membership.ListenUrl;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/// etcd's settings for a member's storage, timing, listeners and request limits.
public final class GeneralSettings {
  static final SettingRows ROWS = new SettingRows(Section.MEMBER);

  public static final Setting<String> NAME =
      ROWS.add(
          "name",
          TEXT.check(name -> name.equals(name.strip()), "must not begin or end with white space"),
          "default",
          NOT_COMPARED,
          "Human-readable name for this member. Using the default logs a warning.");
  public static final Setting<Optional<Path>> DATA_DIR =
      ROWS.add(
          "data-dir",
          PATH,
          "",
          NOT_COMPARED,
          "Path to the data directory. Defaults to `<name>.etcd`.");
  public static final Setting<Optional<Path>> WAL_DIR =
      ROWS.add("wal-dir", PATH, "", NOT_COMPARED, "Path to a dedicated WAL directory.");
  public static final Setting<Long> SNAPSHOT_COUNT =
      ROWS.add(
          "snapshot-count",
          UINT.ifZero(() -> 10_000L),
          "10000",
          NOT_COMPARED,
          "Number of applied entries that triggers a flush of the state to disk. 0 means the"
              + " default.");
  public static final Setting<Long> SNAPSHOT_CATCHUP_ENTRIES =
      ROWS.add(
          "snapshot-catchup-entries",
          UINT.ifZero(() -> 5_000L),
          "5000",
          NOT_COMPARED,
          "Minimum number of log entries retained for slow followers. 0 means the default. With"
              + " fewer, no further entries are kept for a member that is away.");
  public static final Setting<Duration> HEARTBEAT_INTERVAL =
      ROWS.add(
          "heartbeat-interval",
          MILLIS,
          "100",
          NOT_COMPARED,
          "Heartbeat interval, in milliseconds.");
  public static final Setting<Duration> ELECTION_TIMEOUT =
      ROWS.add(
          "election-timeout", MILLIS, "1000", NOT_COMPARED, "Election timeout, in milliseconds.");
  public static final Setting<List<ListenUrl>> LISTEN_PEER_URLS =
      ROWS.add(
          "listen-peer-urls",
          LISTEN_URLS.nonEmpty(),
          "http://localhost:2380",
          Comparison.by((setting, values) ->
              SettingDescriptions.ofListeners(
                  values.get(GeneralSettings.LISTEN_PEER_URLS),
                  SecuritySettings.hasPeerTls(values))),
          "URLs to listen on for peer traffic. Hosts must be IP addresses or `localhost`.");
  public static final Setting<List<ListenUrl>> LISTEN_CLIENT_URLS =
      ROWS.add(
          "listen-client-urls",
          LISTEN_URLS.nonEmpty(),
          "http://localhost:2379",
          Comparison.by((setting, values) ->
              SettingDescriptions.ofListeners(
                  values.get(GeneralSettings.LISTEN_CLIENT_URLS),
                  SecuritySettings.hasClientTls(values))),
          "URLs to listen on for client traffic, both gRPC and HTTP.");
  public static final Setting<List<ListenUrl>> LISTEN_CLIENT_HTTP_URLS =
      ROWS.add(
          "listen-client-http-urls",
          LISTEN_URLS,
          "",
          Comparison.by((setting, values) ->
              SettingDescriptions.ofListeners(
                  values.get(GeneralSettings.LISTEN_CLIENT_HTTP_URLS),
                  SecuritySettings.hasClientTls(values))),
          "URLs to listen on for HTTP only. If set, the client URLs serve only gRPC.");
  // The quota is compared because it limits the undo window.
  public static final Setting<Long> QUOTA_BACKEND_BYTES =
      ROWS.add(
          "quota-backend-bytes",
          INT.ifZero(() -> 2L << 30),
          "0",
          BY_VALUE,
          "Store size at which writes are rejected. 0 means 2 GiB, and a negative value"
              + " disables the quota.");
  public static final Setting<Integer> MAX_TXN_OPS =
      ROWS.add(
          "max-txn-ops",
          COUNT,
          "128",
          NOT_COMPARED,
          "Maximum number of operations in each list of a transaction.");
  public static final Setting<Integer> MAX_REQUEST_BYTES =
      ROWS.add(
          "max-request-bytes",
          COUNT.positive(),
          "1572864",
          NOT_COMPARED,
          "Maximum request size. Values above 10 MiB log a warning.");
  public static final Setting<Integer> MAX_CONCURRENT_STREAMS =
      ROWS.add(
          "max-concurrent-streams",
          UINT32.ifZero(() -> Integer.MAX_VALUE),
          "4294967295",
          NOT_COMPARED,
          "Maximum number of concurrent streams per connection.");
  public static final Setting<Duration> GRPC_KEEPALIVE_MIN_TIME =
      ROWS.add(
          "grpc-keepalive-min-time",
          DURATION.nonNegative(),
          "5s",
          NOT_COMPARED,
          "Minimum interval between client pings. Plaintext clients that ping more often are"
              + " disconnected.");
  public static final Setting<Duration> GRPC_KEEPALIVE_INTERVAL =
      ROWS.add(
          "grpc-keepalive-interval",
          DURATION.nonNegative(),
          "2h0m0s",
          NOT_COMPARED,
          "Idle time after which the server pings a client. 0 disables pings.");
  public static final Setting<Duration> GRPC_KEEPALIVE_TIMEOUT =
      ROWS.add(
          "grpc-keepalive-timeout",
          DURATION.nonNegative(),
          "20s",
          NOT_COMPARED,
          "Time to wait for a ping acknowledgment. 0 disables pings.");
  public static final Setting<Boolean> SOCKET_REUSE_PORT =
      ROWS.add(
          "socket-reuse-port",
          BOOL,
          "false",
          NOT_COMPARED,
          "Set `SO_REUSEPORT` for all listeners.");
  public static final Setting<Boolean> SOCKET_REUSE_ADDRESS =
      ROWS.add(
          "socket-reuse-address",
          BOOL,
          "false",
          NOT_COMPARED,
          "Set `SO_REUSEADDR` for all listeners.");
  public static final Setting<Boolean> ENABLE_GRPC_GATEWAY =
      ROWS.add("enable-grpc-gateway", BOOL, "true", NOT_COMPARED, "Enable the JSON gateway.");
  public static final Setting<FeatureGates> FEATURE_GATES =
      ROWS.add(
          "feature-gates",
          LIST.map(FeatureGates::parse),
          "",
          NOT_COMPARED,
          "Feature gates to enable or disable, such as"
              + " `InitialCorruptCheck=true,LeaseCheckpoint=false`.");

  private GeneralSettings() {}

  /// Returns `--data-dir`, or else the directory that is named after the member.
  public static Path dataDirectory(SettingValues values) {
    return values
        .get(DATA_DIR)
        .or(() -> SettingValues.toPath("name", values.get(NAME) + ".etcd"))
        .orElseThrow();
  }
}
