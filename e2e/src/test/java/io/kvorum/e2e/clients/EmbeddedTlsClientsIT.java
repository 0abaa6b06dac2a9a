package io.kvorum.e2e.clients;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.kvorum.embedded.TestCluster;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.FieldSource;

/// Checks that other TLS stacks accept the certificate that an embedded cluster generates.
class EmbeddedTlsClientsIT {
  static final List<String> HOSTS = List.of("127.0.0.1", "localhost");

  private static TestCluster kvorum;

  @BeforeAll
  static void start() {
    kvorum = TestCluster.builder().tls().rootPassword("secret").start();
  }

  @AfterAll
  static void close() {
    kvorum.close();
  }

  private static String url(String host) {
    return "https://" + host + ":" + kvorum.endpoints().getFirst().getPort();
  }

  @ParameterizedTest
  @FieldSource("HOSTS")
  void jetcd_trustingTheCertificate_readsWhatItWrote(String host) throws Exception {
    ByteSequence key = ByteSequence.from(host, UTF_8);
    try (Client client =
        Client.builder()
            .endpoints(url(host))
            .sslContext(context -> context.trustManager(kvorum.caCertificate().toFile()))
            .user(ByteSequence.from("root", UTF_8))
            .password(ByteSequence.from("secret", UTF_8))
            .build()) {
      client.getKVClient().put(key, key).get();

      assertThat(client.getKVClient().get(key).get().getCount()).isOne();
    }
  }

  @ParameterizedTest
  @FieldSource("HOSTS")
  void etcdctl_trustingTheCertificate_writes(String host, @TempDir Path directory)
      throws Exception {
    ExternalProgram etcdctl =
        ExternalProgram.etcdctl(directory)
            .with("ETCDCTL_ENDPOINTS", url(host))
            .with("ETCDCTL_CACERT", kvorum.caCertificate().toString())
            .with("ETCDCTL_USER", "root:secret");

    assertThat(etcdctl.runChecked("--dial-timeout=1m", "--command-timeout=1m", "put", "k", "v"))
        .isEqualTo("OK\n");
  }
}
