package io.kvorum.e2e.clients;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.etcd.jetcd.ByteSequence;
import io.kvorum.client.core.RpcClient;
import io.kvorum.e2e.CertificateFiles;
import io.kvorum.e2e.ServerProcess;
import io.kvorum.e2e.TestCertificateAuthority;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/// Tests clients against a member that requires client certificates. gRPC and HTTP share one port.
@Tag("full")
class TlsClientsIT {
  /// The maximum number of connection attempts a gRPC client can make in 5 s when its backoff
  /// starts at one second.
  private static final long MAX_ATTEMPTS = 5;

  @TempDir private static Path directory;
  private static CertificateFiles user;
  private static ServerProcess server;
  private static String url;
  private static String socketUrl;

  @BeforeAll
  static void start() throws Exception {
    TestCertificateAuthority ca = new TestCertificateAuthority("authority");
    user = ca.issueTo(directory.resolve("user"), "user");
    socketUrl = "unixs://" + directory.resolve("localhost"); // etcdctl expects this host name
    server =
        ServerProcess.withTls(
            directory,
            ca.issueTo(directory.resolve("server"), "server", "127.0.0.1", "localhost"),
            List.of(socketUrl));
    url = "https://" + server.endpoint();
  }

  @AfterAll
  static void stop() {
    if (server != null) {
      server.close();
    }
  }

  @ParameterizedTest
  @EnumSource
  void cliClient_withCertificate_readsWhatItWrote(CliClient cliClient) throws Exception {
    List<String> endpoints = List.of(url, socketUrl);
    ExternalProgram program =
        cliClient
            .locate(directory)
            .with("ETCDCTL_CACERT", user.trustedCas().toString())
            .with("ETCDCTL_CERT", user.certificate().toString())
            .with("ETCDCTL_KEY", user.key().toString());
    for (String endpoint : endpoints) {
      ExternalProgram connected = program.with("ETCDCTL_ENDPOINTS", endpoint);

      assertThat(connected.runChecked("put", cliClient.name(), endpoint)).isEqualTo("OK\n");
      assertThat(connected.runChecked("get", cliClient.name(), "--print-value-only"))
          .isEqualTo(endpoint + "\n");
    }
  }

  /// gRPC recognizes an HTTP/1 response and backs off between connection attempts.
  @Test
  void etcdctl_withoutTls_reportsReasonAndBacksOff() throws Exception {
    String output =
        ExternalProgram.etcdctl(directory)
            .run("--endpoints=http://" + server.endpoint(), "--command-timeout=5s", "get", "k")
            .output();

    assertThat(output).contains("looked like an HTTP/1.1 header");
    try (Stream<String> lines = Files.lines(server.logFile())) {
      assertThat(lines.filter(line -> line.contains("received plaintext data")).count())
          .isBetween(1L, MAX_ATTEMPTS);
    }
  }

  @Test
  void grpcurl_withCertificate_findsTheServices() throws Exception {
    ExternalProgram grpcurl =
        ExternalProgram.required(
            "grpcurl", "go install github.com/fullstorydev/grpcurl/cmd/grpcurl", directory);

    assertThat(
            grpcurl.runChecked(
                "-cacert=" + user.trustedCas(),
                "-cert=" + user.certificate(),
                "-key=" + user.key(),
                server.endpoint(),
                "list"))
        .contains("etcdserverpb.KV\n", "etcdserverpb.Watch\n");
  }

  @ParameterizedTest
  @ValueSource(strings = {"--http1.1", "--http2"})
  void curl_withCertificate_readsHttpEndpoints(String version) throws Exception {
    ExternalProgram curl = ExternalProgram.required("curl", "install curl", directory);

    assertThat(
            curl.runChecked(
                "--silent",
                version,
                "--cacert",
                user.trustedCas().toString(),
                "--cert",
                user.certificate().toString(),
                "--key",
                user.key().toString(),
                "--write-out",
                " by HTTP/%{http_version}",
                url + "/health"))
        .isEqualTo(
            "{\"health\":\"true\",\"reason\":\"\"} by HTTP/"
                + version.substring("--http".length()));
  }

  @Test
  void kvorumClient_withCertificate_readsWhatItWrote() {
    try (RpcClient client =
        RpcClient.builder(url)
            .trustedCertificates(user.trustedCas())
            .certificate(user.certificate(), user.key())
            .build()) {
      client.kv().put("java", "1").join();

      assertThat(client.kv().get("java").join().getCount()).isOne();
    }
  }

  @Test
  void jetcd_withCertificate_readsWhatItWrote() throws Exception {
    ByteSequence key = ByteSequence.from("jetcd", UTF_8);
    try (io.etcd.jetcd.Client client =
        io.etcd.jetcd.Client.builder()
            .endpoints(url)
            .sslContext(context ->
                context
                    .trustManager(user.trustedCas().toFile())
                    .keyManager(user.certificate().toFile(), user.key().toFile()))
            .build()) {
      client.getKVClient().put(key, key).get();

      assertThat(client.getKVClient().get(key).get().getKvs().getFirst().getValue()).isEqualTo(key);
    }
  }
}
