package io.kvorum.e2e.clients;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.client.core.RpcClient;
import io.kvorum.e2e.CertificateFiles;
import io.kvorum.e2e.Processes;
import io.kvorum.e2e.ServerProcess;
import io.kvorum.e2e.TestCertificateAuthority;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Runs `kvorum console` against a member that authenticates users by their certificates.
@Tag("full")
class ConsoleCommandIT {
  private static final String KEY = "{\"key\":\"aw==\"}";

  @Test
  void memberRequiresCertificates_consoleStarted_actsAsTheCertificatesUser(@TempDir Path directory)
      throws Exception {
    TestCertificateAuthority ca = new TestCertificateAuthority("ca");
    CertificateFiles files = ca.issueTo(directory.resolve("n1"), "n1", "127.0.0.1");
    CertificateFiles root = ca.issueTo(directory.resolve("root"), "root");
    try (ServerProcess member = ServerProcess.withTls(directory, files, List.of());
        HttpClient browser = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build()) {
      enableAuth(member, root);

      Process console = startConsole(directory, member, root);
      try {
        URI url =
            console
                .inputReader()
                .lines()
                .filter(line -> line.matches("http://127.0.0.1:\\d+/ui/#token=\\p{XDigit}{32}"))
                .map(URI::create)
                .findFirst()
                .orElseThrow();

        assertThat(send(browser, HttpRequest.newBuilder(url))).contains("<html");
        assertThat(send(browser, post(url, "/v3/kv/put"))).contains("\"revision\":\"2\"");
        assertThat(
                send(
                    browser,
                    post(url, "/kvorum/v1/history")
                        .POST(
                            HttpRequest.BodyPublishers.ofString(
                                "{\"selector\":{\"keys\":[\"aw==\"]}}"))))
            .contains("\"root\"");
        Processes.signal(console.toHandle(), "TERM");
        assertThat(console.waitFor()).isZero();
      } finally {
        console.destroyForcibly();
      }
    }
  }

  private static void enableAuth(ServerProcess member, CertificateFiles root) {
    try (RpcClient client =
        RpcClient.builder(member.endpoint())
            .trustedCertificates(root.trustedCas())
            .certificate(root.certificate(), root.key())
            .callTimeout(Duration.ofMinutes(1))
            .build()) {
      var _ = client.auth().addUserWithoutPassword("root").join();
      var _ = client.auth().grantRole("root", "root").join();
      var _ = client.auth().enable().join();
    }
  }

  private static Process startConsole(Path directory, ServerProcess member, CertificateFiles user)
      throws Exception {
    return ExternalProgram.kvorumCtl(directory)
        .startReadable(
            List.of(
                "console",
                "--endpoints=127.0.0.1:1," + member.endpoint(), // nothing listens on the first
                "--command-timeout=1m",
                "--cacert=" + user.trustedCas(),
                "--cert=" + user.certificate(),
                "--key=" + user.key()));
  }

  private static HttpRequest.Builder post(URI url, String path) {
    return HttpRequest.newBuilder(url.resolve(path))
        .header("Origin", "http://" + url.getAuthority())
        .header("Authorization", url.getFragment().substring("token=".length()))
        .POST(HttpRequest.BodyPublishers.ofString(KEY));
  }

  private static String send(HttpClient browser, HttpRequest.Builder request) throws Exception {
    return browser.send(request.build(), HttpResponse.BodyHandlers.ofString()).body();
  }
}
