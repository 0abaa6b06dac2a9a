package io.kvorum.cli.config;

import static io.kvorum.cli.config.ParsedFlags.config;
import static io.kvorum.cli.config.ParsedFlags.parse;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.server.config.MemberConfig;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// The checks for mistakes must accept what Kubernetes' installers generate. The names here are
/// theirs, and the values are examples.
class InstallersTest {
  /// What kubeadm and Talos both pass.
  private static final String FLAGS =
      """
      --name=n1 --data-dir=/data --initial-cluster=n1=https://10.0.0.1:2380
      --listen-client-urls=https://127.0.0.1:2379,https://10.0.0.1:2379
      --advertise-client-urls=https://10.0.0.1:2379 --listen-peer-urls=https://10.0.0.1:2380
      --initial-advertise-peer-urls=https://10.0.0.1:2380 --initial-cluster-state=existing
      --cert-file=c --key-file=k --trusted-ca-file=ca --client-cert-auth=true
      --peer-cert-file=c --peer-key-file=k --peer-trusted-ca-file=ca --peer-client-cert-auth=true
      """;

  /// What kubespray, kOps' etcd-manager, and Bitnami's chart with TLS all set.
  private static final String VARIABLES =
      """
      ETCD_NAME=n1 ETCD_DATA_DIR=/data ETCD_INITIAL_CLUSTER=n1=https://10.0.0.1:2380
      ETCD_LISTEN_CLIENT_URLS=https://0.0.0.0:2379 ETCD_ADVERTISE_CLIENT_URLS=https://10.0.0.1:2379
      ETCD_LISTEN_PEER_URLS=https://0.0.0.0:2380 ETCD_INITIAL_CLUSTER_STATE=new
      ETCD_INITIAL_ADVERTISE_PEER_URLS=https://10.0.0.1:2380 ETCD_INITIAL_CLUSTER_TOKEN=t
      ETCD_CERT_FILE=c ETCD_KEY_FILE=k ETCD_TRUSTED_CA_FILE=ca ETCD_CLIENT_CERT_AUTH=true
      ETCD_PEER_CERT_FILE=c ETCD_PEER_KEY_FILE=k ETCD_PEER_TRUSTED_CA_FILE=ca
      ETCD_PEER_CLIENT_CERT_AUTH=true
      """;

  private static final String KUBESPRAY =
      """
      ETCD_METRICS=basic ETCD_ELECTION_TIMEOUT=5000 ETCD_HEARTBEAT_INTERVAL=250 ETCD_PROXY=off
      ETCD_AUTO_COMPACTION_RETENTION=8 ETCD_SNAPSHOT_COUNT=10000
      """;

  private static final String KOPS =
      """
      ETCD_LOGGER=zap ETCD_LOG_OUTPUTS=stdout ETCD_LISTEN_METRICS_URLS=http://0.0.0.0:8081
      ETCD_ENABLE_V2=false ETCD_STRICT_RECONFIG_CHECK=true
      ETCD_EXPERIMENTAL_INITIAL_CORRUPT_CHECK=true
      """;

  /// What Bitnami's image exports, even if it has a configuration file.
  private static final String BITNAMI =
      """
      ETCD_BASE_DIR=/b ETCD_VOLUME_DIR=/v ETCD_BIN_DIR=/b/bin ETCD_DATA_DIR=/bitnami/etcd/data
      ETCD_CONF_DIR=/b/conf ETCD_DEFAULT_CONF_DIR=/b/conf.default ETCD_TMP_DIR=/b/tmp
      ETCD_CONF_FILE=/b/conf/etcd.yaml ETCD_SNAPSHOTS_DIR=/snapshots ETCD_SNAPSHOT_HISTORY_LIMIT=1
      ETCD_INIT_SNAPSHOTS_DIR=/init-snapshot ETCD_NEW_MEMBERS_ENV_FILE=/v/new_member_envs
      ETCD_DAEMON_USER=etcd ETCD_DAEMON_GROUP=etcd ETCD_ROOT_PASSWORD=p ETCD_CLUSTER_DOMAIN=d
      ETCD_START_FROM_SNAPSHOT=no ETCD_DISASTER_RECOVERY=no ETCD_ON_K8S=yes ETCDCTL_API=3
      ETCD_INIT_SNAPSHOT_FILENAME= ETCD_NAME= ETCD_LOG_LEVEL=info ETCD_INITIAL_CLUSTER=
      ETCD_LISTEN_CLIENT_URLS=http://0.0.0.0:2379 ETCD_ADVERTISE_CLIENT_URLS=http://127.0.0.1:2379
      ETCD_INITIAL_CLUSTER_STATE= ETCD_LISTEN_PEER_URLS= ETCD_AUTO_TLS=false ETCD_CERT_FILE=
      ETCD_KEY_FILE= ETCD_TRUSTED_CA_FILE= ETCD_CLIENT_CERT_AUTH=false ETCD_PEER_AUTO_TLS=false
      ETCD_AUTH_TOKEN=jwt,priv-key=k,sign-method=RS256,ttl=10m ALLOW_NONE_AUTHENTICATION=no
      """;

  /// The file that k3s writes, and that RKE2 passes to its static pod.
  private static final String K3S =
      """
      advertise-client-urls: https://10.0.0.1:2379
      client-transport-security: {cert-file: c, client-cert-auth: true, key-file: k, trusted-ca-file: ca}
      data-dir: /data
      election-timeout: 5000
      experimental-initial-corrupt-check: true
      experimental-watch-progress-notify-interval: 5000000000
      heartbeat-interval: 500
      initial-advertise-peer-urls: https://10.0.0.1:2380
      initial-cluster: n1=https://10.0.0.1:2380
      initial-cluster-state: new
      listen-client-http-urls: https://127.0.0.1:2382
      listen-client-urls: https://127.0.0.1:2379,https://10.0.0.1:2379
      listen-metrics-urls: http://127.0.0.1:2381
      listen-peer-urls: https://127.0.0.1:2380,https://10.0.0.1:2380
      log-outputs: [stderr]
      logger: zap
      name: n1
      peer-transport-security: {cert-file: c, client-cert-auth: true, key-file: k, trusted-ca-file: ca}
      snapshot-count: 10000
      socket-options: {reuse-address: true, reuse-port: true}
      """;

  @TempDir Path directory;

  private static Map<String, String> environment(String assignments) {
    Map<String, String> variables = new TreeMap<>();
    for (String assignment : assignments.strip().split("\\s+", -1)) {
      String[] parts = assignment.split("=", 2);
      variables.put(parts[0], parts[1]);
    }
    return variables;
  }

  private static void assertProtected(MemberConfig config) {
    assertThat(config.identity().dataDirectory()).isEqualTo(Path.of("/data"));
    assertThat(config.tls().clients().trust().requireClientCert()).isTrue();
    assertThat(config.tls().peers().trust().requireClientCert()).isTrue();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        "--feature-gates=InitialCorruptCheck=true --snapshot-count=10000"
            + " --listen-metrics-urls=http://127.0.0.1:2381 --watch-progress-notify-interval=5s"
      })
  void flagsOfTalosOrKubeadm_parsed_areAccepted(String own) {
    assertProtected(config((FLAGS + own).strip().split("\\s+")));
  }

  @ParameterizedTest
  @ValueSource(strings = {KUBESPRAY, KOPS, BITNAMI})
  void variablesOfAnInstaller_parsed_areAccepted(String own) {
    assertProtected(config(parse(environment(own + VARIABLES))));
  }

  @Test
  void bitnamiWithoutTls_parsed_isAccepted() {
    assertThat(config(parse(environment(BITNAMI))).identity().dataDirectory())
        .isEqualTo(Path.of("/bitnami/etcd/data"));
  }

  @ParameterizedTest
  @ValueSource(strings = {"ETCD_UNSUPPORTED_ARCH=arm64", BITNAMI, BITNAMI + VARIABLES})
  void configFileInTheEnvironmentOfAnImage_parsed_isAccepted(String variables) throws Exception {
    Path file = Files.writeString(directory.resolve("config"), K3S);

    assertProtected(
        config(
            parse(environment(variables), "--kvorum-etcd-version=3.6.5", "--config-file=" + file)));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "ETCD",
        "KVORUM",
        "ETCD_CLIENT",
        "ETCD_PEER",
        "ETCD_METRICS",
        "KVORUM_CONSOLE",
        "ETCD_0"
      })
  void variablesThatKubernetesInjectsForAService_parsed_changeNothing(String service) {
    String variables =
        """
        @_SERVICE_HOST=10.96.0.7 @_SERVICE_PORT=2379 @_SERVICE_PORT_CLIENT=2379
        @_SERVICE_PORT_METRICS=2381 @_PORT=tcp://10.96.0.7:2379
        @_PORT_2379_TCP=tcp://10.96.0.7:2379 @_PORT_2379_TCP_PROTO=tcp @_PORT_2379_TCP_PORT=2379
        @_PORT_2379_TCP_ADDR=10.96.0.7
        """;

    assertThat(config(parse(environment(variables.replace("@", service))))).isEqualTo(config());
  }
}
