package io.kvorum.e2e.nemesis;

import static io.kvorum.e2e.Polling.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.common.PortReservations;
import io.kvorum.e2e.OptionalProgram;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyPairGenerator;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;

/// A real kube-apiserver, and a client that keeps creating ConfigMaps through it.
final class ApiServer implements AutoCloseable {
  static final OptionalProgram PROGRAM =
      OptionalProgram.onPath("kube-apiserver", "install Kubernetes");

  private final int port = PortReservations.loopbackPort();
  private final Process process;
  private final AtomicInteger created = new AtomicInteger();
  private final Thread client = Thread.ofVirtual().unstarted(this::createConfigMaps);
  private final long initialLists;

  ApiServer(Path directory, String endpoint) throws IOException, GeneralSecurityException {
    KeyPairGenerator rsa = KeyPairGenerator.getInstance("RSA");
    String key =
        Base64.getMimeEncoder().encodeToString(rsa.generateKeyPair().getPrivate().getEncoded());
    Files.writeString(
        directory.resolve("sa.key"),
        "-----BEGIN PRIVATE KEY-----\n" + key + "\n-----END PRIVATE KEY-----\n");
    Files.writeString(directory.resolve("tokens"), "secret,admin,1,system:masters\n");
    process =
        new ProcessBuilder(
                PROGRAM.require().toString(),
                "--etcd-servers=http://" + endpoint,
                "--bind-address=127.0.0.1",
                "--advertise-address=127.0.0.1",
                "--endpoint-reconciler-type=none",
                "--secure-port=" + port,
                "--cert-dir=certificates",
                "--token-auth-file=tokens",
                "--service-cluster-ip-range=10.0.0.0/24",
                "--service-account-issuer=test",
                "--service-account-key-file=sa.key",
                "--service-account-signing-key-file=sa.key")
            .directory(directory.toFile())
            .redirectErrorStream(true)
            .redirectOutput(directory.resolve("kube-apiserver.log").toFile())
            .start();
    try {
      await("the API server").until(() -> request("/readyz").equals("ok"));
      initialLists = lists();
    } catch (RuntimeException e) {
      close();
      throw e;
    }
    client.start();
  }

  /// Returns the body of a successful response, or else an empty string.
  private String request(String path, String... options) {
    List<String> curl =
        new ArrayList<>(List.of("curl", "-fsk", "-H", "Authorization: Bearer secret"));
    curl.addAll(List.of(options));
    curl.add("https://127.0.0.1:" + port + path);
    try (InputStream body = new ProcessBuilder(curl).start().getInputStream()) {
      return new String(body.readAllBytes(), StandardCharsets.UTF_8);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private void createConfigMaps() {
    String json = "{\"metadata\": {\"generateName\": \"load-\"}}";
    while (process.isAlive()) {
      if (!request(
              "/api/v1/namespaces/default/configmaps",
              "-H",
              "Content-Type: application/json",
              "-d",
              json)
          .isEmpty()) {
        created.incrementAndGet();
      }
    }
  }

  /// Returns how often the watch caches have been filled from the store.
  private long lists() {
    return request("/metrics")
        .lines()
        .filter(line -> line.startsWith("apiserver_watch_cache_initializations_total"))
        .mapToLong(line -> Long.parseLong(line.substring(line.lastIndexOf(' ') + 1)))
        .sum();
  }

  /// Asserts that the server still writes, and that its caches are current without a relist.
  void assertUndisturbed() {
    int expected = created.get() + 20;
    await("more ConfigMaps").until(() -> created.get() >= expected);
    await("the watch cache")
        .until(() ->
            request("/api/v1/namespaces/default/configmaps?resourceVersion=0")
                    .split("\"generateName\"", -1)
                    .length
                > expected);
    assertThat(initialLists).isPositive();
    assertThat(lists()).isEqualTo(initialLists);
  }

  @Override
  public void close() {
    process.destroyForcibly().onExit().join();
  }
}
