package io.kvorum.server.config;

import static io.kvorum.server.config.Comparison.NOT_COMPARED;
import static io.kvorum.server.config.SettingType.BOOL;
import static io.kvorum.server.config.SettingType.COUNT;
import static io.kvorum.server.config.SettingType.DURATION;
import static io.kvorum.server.config.SettingType.LIST;
import static io.kvorum.server.config.SettingType.PATH;
import static io.kvorum.server.config.SettingType.TEXT;
import static io.kvorum.server.config.SettingType.URLS;

import io.kvorum.replica.membership.ListenUrl;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/// etcd's settings for bootstrap, discovery, reconfiguration and auto-compaction.
public final class ClusteringSettings {
  static final SettingRows ROWS = new SettingRows(Section.CLUSTERING);

  public static final Setting<List<ListenUrl>> INITIAL_ADVERTISE_PEER_URLS =
      ROWS.add(
          "initial-advertise-peer-urls",
          URLS.nonEmpty(),
          "http://localhost:2380",
          NOT_COMPARED,
          "Peer URLs to advertise to the cluster. Must match this member's entry in"
              + " `--initial-cluster`.");
  public static final Setting<String> INITIAL_CLUSTER =
      ROWS.add(
          "initial-cluster",
          TEXT,
          "",
          NOT_COMPARED,
          "Initial cluster members, such as `n1=url,n1=url2,n2=url3`. Defaults to this member"
              + " only.");
  public static final Setting<String> INITIAL_CLUSTER_STATE =
      ROWS.add(
          "initial-cluster-state",
          SettingType.oneOf("new", "existing"),
          "new",
          NOT_COMPARED,
          "Whether to bootstrap a new cluster or join an existing one.");
  public static final Setting<String> INITIAL_CLUSTER_TOKEN =
      ROWS.add(
          "initial-cluster-token",
          TEXT,
          "etcd-cluster",
          NOT_COMPARED,
          "Cluster token, used to derive the initial member IDs.");
  public static final Setting<List<ListenUrl>> ADVERTISE_CLIENT_URLS =
      ROWS.add(
          "advertise-client-urls",
          URLS.nonEmpty(),
          "http://localhost:2379",
          NOT_COMPARED,
          "URLs to advertise to clients. Required if `--listen-client-urls` is set.");
  public static final Setting<String> DISCOVERY_FALLBACK =
      ROWS.add(
          "discovery-fallback",
          SettingType.oneOf("exit", "proxy"),
          "exit",
          NOT_COMPARED,
          "Behavior if discovery fails. `proxy` is no longer supported.");
  public static final Setting<String> DISCOVERY_TOKEN =
      ROWS.add(
          "discovery-token",
          TEXT,
          "",
          NOT_COMPARED,
          "Token under which the initial members register with the discovery service.");
  public static final Setting<List<String>> DISCOVERY_ENDPOINTS =
      ROWS.add(
          "discovery-endpoints", LIST, "", NOT_COMPARED, "Endpoints of the discovery service.");
  public static final Setting<Duration> DISCOVERY_REQUEST_TIMEOUT =
      ROWS.add(
          "discovery-request-timeout",
          DURATION,
          "5s",
          NOT_COMPARED,
          "Request timeout for the discovery service.");
  public static final Setting<Boolean> DISCOVERY_INSECURE_TRANSPORT =
      ROWS.add(
          "discovery-insecure-transport",
          BOOL,
          "true",
          NOT_COMPARED,
          "Connect to the discovery service without TLS, unless a URL or another flag"
              + " requires it.");
  public static final Setting<Boolean> DISCOVERY_INSECURE_SKIP_TLS_VERIFY =
      ROWS.add(
          "discovery-insecure-skip-tls-verify",
          BOOL,
          "false",
          NOT_COMPARED,
          "Skip verification of the discovery service's certificate. For testing only.");
  public static final Setting<Optional<Path>> DISCOVERY_CERT =
      ROWS.add(
          "discovery-cert",
          PATH,
          "",
          NOT_COMPARED,
          "Path to the client certificate for the discovery service.");
  public static final Setting<Optional<Path>> DISCOVERY_KEY =
      ROWS.add(
          "discovery-key",
          PATH,
          "",
          NOT_COMPARED,
          "Path to the private key for `--discovery-cert`.");
  public static final Setting<Optional<Path>> DISCOVERY_CACERT =
      ROWS.add(
          "discovery-cacert",
          PATH,
          "",
          NOT_COMPARED,
          "Path to the CA bundle for verifying the discovery service.");
  public static final Setting<String> DISCOVERY_USER =
      ROWS.add(
          "discovery-user",
          TEXT.secret(),
          "",
          NOT_COMPARED,
          "User for the discovery service, as `name` or `name:password`.");
  public static final Setting<String> DISCOVERY_PASSWORD =
      ROWS.add(
          "discovery-password",
          TEXT.secret(),
          "",
          NOT_COMPARED,
          "Password for `--discovery-user`.");
  public static final Setting<String> DISCOVERY_SRV =
      ROWS.add(
          "discovery-srv",
          TEXT,
          "",
          NOT_COMPARED,
          "DNS domain whose SRV records list the initial members.");
  public static final Setting<String> DISCOVERY_SRV_NAME =
      ROWS.add("discovery-srv-name", TEXT, "", NOT_COMPARED, "Suffix for the SRV service name.");
  public static final Setting<Boolean> STRICT_RECONFIG_CHECK =
      ROWS.add(
          "strict-reconfig-check",
          BOOL,
          "true",
          NOT_COMPARED,
          "Reject membership changes that could cause quorum loss.");
  public static final Setting<Boolean> PRE_VOTE =
      ROWS.add(
          "pre-vote",
          BOOL,
          "true",
          NOT_COMPARED,
          "Enable Raft pre-vote, which prevents a rejoining member from disrupting the leader.");
  // The mode is compared as part of the retention.
  public static final Setting<String> AUTO_COMPACTION_MODE =
      ROWS.add(
          "auto-compaction-mode",
          TEXT,
          "periodic",
          NOT_COMPARED,
          "How to interpret `--auto-compaction-retention`: `periodic` or `revision`.");
  public static final Setting<String> AUTO_COMPACTION_RETENTION =
      ROWS.add(
          "auto-compaction-retention",
          TEXT.map(text -> text.isEmpty() ? "0" : text),
          "0",
          Comparison.by((setting, values) ->
              SettingDescriptions.ofCompaction(
                  values.get(AUTO_COMPACTION_MODE),
                  values.get(ClusteringSettings.AUTO_COMPACTION_RETENTION))),
          "History to retain: a duration such as `8h`, or a number of revisions. 0 disables"
              + " auto-compaction.");
  public static final Setting<Integer> MAX_LEARNERS =
      ROWS.add(
          "max-learners", COUNT, "1", NOT_COMPARED, "Maximum number of learners in the cluster.");

  private ClusteringSettings() {}
}
