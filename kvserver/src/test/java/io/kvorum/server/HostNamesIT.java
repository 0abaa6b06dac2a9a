package io.kvorum.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.client.core.RpcClient;
import io.kvorum.server.config.MemberConfig.TlsConfig;
import io.kvorum.server.member.StartupException;
import io.kvorum.server.transport.tls.TestCa;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests host names that Go accepts but the JDK's URI parser and TLS stack reject.
@Tag("full")
class HostNamesIT {
  private static final String FIRST = "app_etcd_1";
  private static final String SECOND = "app_etcd_2.app_default";
  private static final String HOST_NOT_IN_CERT = "other_host";

  @Test
  void namesWithUnderscores_usedWithTls_workForPeersAndClients(@TempDir Path directory)
      throws Exception {
    Files.writeString(
        HostsFileJvm.hostsFile(directory),
        "127.0.0.1 localhost %s %s %s\n".formatted(FIRST, SECOND, HOST_NOT_IN_CERT));

    HostsFileJvm.run(TlsCluster.class, directory);
  }

  /// Grows a cluster to two members, which exercises an HTTP request, Raft messages and a snapshot.
  static final class TlsCluster implements HostsFileJvm.Scenario {
    @Override
    public void run(Path directory) throws Exception {
      TestCa ca = new TestCa(directory.resolve("certificates"));
      TlsConfig.KeyPair keys = ca.issue("member", FIRST, "*.app_default", "127.0.0.1");
      EmbeddedMember first = EmbeddedMember.in(directory, "first");
      EmbeddedMember second = EmbeddedMember.in(directory, "second");
      Map<String, List<URI>> cluster = new TreeMap<>();
      cluster.put("first", List.of(uri(FIRST, first.peerPort())));

      var _ = start(first, FIRST, ca, keys, cluster);
      try (RpcClient client = client(ca, url(FIRST, first.clientPort()))) {
        var _ = client.kv().put("key", "value").join();
        var _ = client.members().add(List.of(url(SECOND, second.peerPort()))).join();
      }
      cluster.put("second", List.of(uri(SECOND, second.peerPort())));
      var _ = start(second, SECOND, ca, keys, cluster);

      String unknown = url("unknown_host", second.clientPort());
      try (RpcClient client = client(ca, unknown, url(SECOND, second.clientPort()))) {
        assertThat(client.kv().get("key").join().getCount()).isEqualTo(1);
      }
      try (RpcClient client = client(ca, url(HOST_NOT_IN_CERT, first.clientPort()))) {
        assertThatThrownBy(() -> client.kv().get("key").join())
            .hasMessageContaining("the server's certificate was rejected")
            .hasMessageContaining(HOST_NOT_IN_CERT);
      }
    }

    private static KvorumServer start(
        EmbeddedMember member,
        String host,
        TestCa ca,
        TlsConfig.KeyPair keys,
        Map<String, List<URI>> cluster)
        throws StartupException {
      TlsFlags tls = TlsFlags.of(keys.certificate(), keys.key());
      return member
          .builder(List.of(member))
          .set("listen-client-urls", uri("127.0.0.1", member.clientPort()).toString())
          .set("advertise-client-urls", uri(host, member.clientPort()).toString())
          .set("listen-peer-urls", uri("127.0.0.1", member.peerPort()).toString())
          .set("initial-advertise-peer-urls", uri(host, member.peerPort()).toString())
          .set("initial-cluster", EmbeddedMember.initialCluster(cluster))
          .set("initial-cluster-state", cluster.size() > 1 ? "existing" : "new")
          .set("election-timeout", "1000")
          .setAll(tls.forClients())
          .setAll(tls.withTrustedCa(ca.certificate()).forPeers())
          .start();
    }

    private static RpcClient client(TestCa ca, String... urls) {
      return RpcClient.builder(urls)
          .callTimeout(Duration.ofSeconds(60))
          .trustedCertificates(ca.certificate())
          .build();
    }

    private static URI uri(String host, int port) {
      return URI.create(url(host, port));
    }

    private static String url(String host, int port) {
      return "https://" + host + ":" + port;
    }
  }
}
