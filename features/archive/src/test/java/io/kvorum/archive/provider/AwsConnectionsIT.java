package io.kvorum.archive.provider;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import com.sun.net.httpserver.HttpsConfigurator;
import com.sun.net.httpserver.HttpsServer;
import io.kvorum.client.core.tls.Pem;
import io.kvorum.common.ErrorMessages;
import io.kvorum.server.config.MemberConfig.TlsConfig;
import io.kvorum.server.transport.tls.TestCa;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.util.List;
import java.util.Map;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Runs the S3 client against a server with a private CA.
class AwsConnectionsIT {
  private MockS3 s3;
  private String bundle;

  @BeforeEach
  void start(@TempDir Path directory) throws Exception {
    TestCa ca = new TestCa(directory);
    TlsConfig.KeyPair pair = ca.issue("s3", "127.0.0.1", "s3.invalid", "sts.amazonaws.com");
    KeyStore keys = KeyStore.getInstance("PKCS12");
    keys.load(null, null);
    keys.setKeyEntry(
        "s3",
        Pem.privateKey(Files.readAllBytes(pair.key())),
        new char[0],
        Pem.certificates(Files.readAllBytes(pair.certificate())).toArray(Certificate[]::new));
    var managers = KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
    managers.init(keys, new char[0]);
    SSLContext tls = SSLContext.getInstance("TLS");
    tls.init(managers.getKeyManagers(), null, null);
    HttpsServer server = HttpsServer.create(MockS3.ANY_PORT, 0);
    server.setHttpsConfigurator(new HttpsConfigurator(tls));
    s3 = new MockS3(server, "https");
    bundle = ca.certificate().toString();
  }

  @AfterEach
  void stop() {
    s3.close();
  }

  @ParameterizedTest
  @ValueSource(strings = {"AWS_CA_BUNDLE", "SSL_CERT_FILE"})
  void privateCa_namedInAVariable_isTrusted(String variable) throws IOException {
    s3.environment.put(variable, bundle);

    assertThat(s3.newStore().list("", "", 1)).isEmpty();
  }

  @Test
  void systemsBundle_isTrustedWithoutAVariable(@TempDir Path directory) throws IOException {
    String empty = Files.createFile(directory.resolve("empty.pem")).toString();

    assertThat(AwsConnections.bundles(Map.of(), List.of("/no/such.pem", empty, bundle)))
        .containsExactly(Path.of(bundle));
  }

  @Test
  void privateCa_notNamed_failsWithTheRemedy() {
    assertThatIOException()
        .isThrownBy(() -> s3.newStore().list("", "", 1))
        .withMessageContaining("AWS_CA_BUNDLE");
  }

  @Test
  void missingBundle_failsWithItsName() {
    s3.environment.put("AWS_CA_BUNDLE", "/no/such.pem");

    assertThatIOException()
        .isThrownBy(() -> s3.newStore().list("", "", 1))
        .satisfies(e -> assertThat(ErrorMessages.of(e)).contains("no such file: /no/such.pem"));
  }

  @Test
  void missingBundle_withAnHttpBucket_isNotNeeded() throws IOException {
    try (MockS3 plaintext = new MockS3()) {
      plaintext.environment.put("SSL_CERT_FILE", "/no/such.pem");

      assertThat(plaintext.newStore().list("", "", 1)).isEmpty();
    }
  }

  @Test
  void httpProxy_doesNotCaptureHttps() throws IOException {
    s3.environment.put("AWS_CA_BUNDLE", bundle);
    s3.environment.put("HTTP_PROXY", "http://127.0.0.1:" + s3.port()); // which is no proxy

    assertThat(s3.newStore().list("", "", 1)).isEmpty();
  }

  @Test
  void httpsProxyWithAPassword_tunnelsTheRequest_andTheServerDoesNotSeeIt() throws IOException {
    try (ServerSocket proxy = new ServerSocket(0, 0, MockS3.ANY_PORT.getAddress())) {
      Thread.startVirtualThread(() -> tunnel(proxy));
      s3.set("aws.endpointUrl", "https://s3.invalid");
      s3.environment.put("AWS_CA_BUNDLE", bundle);
      s3.environment.put("HTTPS_PROXY", "http://ann:pass@127.0.0.1:" + proxy.getLocalPort());

      assertThat(s3.newStore().list("", "", 1)).isEmpty();

      assertThat(s3.requests.getFirst().header("Proxy-Authorization")).isEmpty();
    }
  }

  /// The proxy leads every request to the mock, so that none leaves this machine.
  @ParameterizedTest
  @ValueSource(strings = {"AWS_ENDPOINT_URL", "AWS_ENDPOINT_URL_STS"})
  void stsHasAnotherEndpoint_theSdkFallsBackToAmazons_nothingIsSent(String variable)
      throws IOException {
    try (ServerSocket proxy = new ServerSocket(0, 0, MockS3.ANY_PORT.getAddress())) {
      Thread.startVirtualThread(() -> tunnel(proxy));
      s3.set("aws.endpointUrl", "https://sts.amazonaws.com");
      s3.environment.put("AWS_CA_BUNDLE", bundle);
      s3.environment.put("HTTPS_PROXY", "http://ann:pass@127.0.0.1:" + proxy.getLocalPort());
      s3.environment.put(variable, "https://s3.invalid");

      assertThatIOException()
          .isThrownBy(() -> s3.newStore().list("", "", 1))
          .satisfies(e -> assertThat(ErrorMessages.of(e)).contains("set AWS_REGION"));

      assertThat(s3.requests).isEmpty();
    }
  }

  /// Connects the first client that has the password to the mock.
  private void tunnel(ServerSocket proxy) {
    while (!proxy.isClosed()) {
      try (Socket client = proxy.accept()) {
        List<String> head =
            new BufferedReader(new InputStreamReader(client.getInputStream(), US_ASCII))
                .lines()
                .takeWhile(line -> !line.isEmpty())
                .toList();
        if (head.stream()
            .noneMatch(line -> line.matches("(?i:proxy-authorization): Basic YW5uOnBhc3M="))) {
          reply(client, "407 No\r\nProxy-Authenticate: Basic realm=\"p\"\r\nConnection: close");
          continue;
        }
        try (Socket server = new Socket(MockS3.ANY_PORT.getAddress(), s3.port())) {
          reply(client, "200 OK");
          Thread.startVirtualThread(() -> copy(client, server));
          copy(server, client);
        }
      } catch (IOException closed) {
        return;
      }
    }
  }

  private static void reply(Socket client, String response) throws IOException {
    client.getOutputStream().write(("HTTP/1.1 " + response + "\r\n\r\n").getBytes(US_ASCII));
  }

  private static void copy(Socket from, Socket to) {
    try {
      from.getInputStream().transferTo(to.getOutputStream());
    } catch (IOException closed) {
      // The test has ended.
    }
  }
}
