package io.kvorum.embedded;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;

/// Checks the generated certificate with the JDK. `EmbeddedTlsClientsIT` in `e2e` covers jetcd and
/// Go.
class GeneratedTlsIT {
  @Test
  void tlsCluster_calledWithItsSslContext_isTrustedUnderBothNames()
      throws IOException, InterruptedException {
    try (TestCluster kvorum = TestCluster.builder().members(2).tls().start();
        HttpClient http =
            HttpClient.newBuilder()
                .version(HttpClient.Version.HTTP_1_1)
                .sslContext(kvorum.sslContext())
                .build()) {
      for (URI endpoint : kvorum.endpoints()) {
        assertThat(endpoint).hasScheme("https");
        for (String host : List.of("127.0.0.1", "localhost")) {
          URI version = URI.create("https://" + host + ":" + endpoint.getPort() + "/version");

          var response =
              http.send(HttpRequest.newBuilder(version).build(), BodyHandlers.ofString());

          assertThat(response.body()).contains("etcdserver");
        }
      }
    }
  }

  @Test
  void tlsCluster_closed_deletesItsTemporaryDirectory() {
    Path directory;
    try (TestCluster kvorum = TestCluster.builder().tls().start()) {
      directory = kvorum.caCertificate().getParent();
      assertThat(directory).isNotEmptyDirectory();
    }

    assertThat(directory).doesNotExist();
  }
}
