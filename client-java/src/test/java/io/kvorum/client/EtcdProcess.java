package io.kvorum.client;

import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;

/// A single-member etcd cluster on free loopback ports, with a temporary data directory.
final class EtcdProcess implements TestServer {
  private final Process process;
  private final Path directory;
  private final URI endpoint;

  private EtcdProcess(Path binary, long quotaBytes) throws IOException {
    directory = Files.createTempDirectory("etcd-");
    String peerUrl;
    try (ServerSocket client = freePort();
        ServerSocket peer = freePort()) {
      endpoint = URI.create("http://127.0.0.1:" + client.getLocalPort());
      peerUrl = "http://127.0.0.1:" + peer.getLocalPort();
    }
    process =
        new ProcessBuilder(
                binary.toString(),
                "--data-dir=" + directory.resolve("data"),
                "--listen-client-urls=" + endpoint,
                "--advertise-client-urls=" + endpoint,
                "--listen-peer-urls=" + peerUrl,
                "--initial-advertise-peer-urls=" + peerUrl,
                "--initial-cluster=default=" + peerUrl,
                "--quota-backend-bytes=" + quotaBytes,
                "--unsafe-no-fsync")
            .redirectErrorStream(true)
            .redirectOutput(directory.resolve("log").toFile())
            .start();
    Runtime.getRuntime().addShutdownHook(new Thread(process::destroyForcibly));
  }

  /// Returns the etcd that `e2e/etcd/build` has built, unless `-Dkvorum.etcd` overrides the
  /// directory. Skips the test if it is missing.
  private static Path requireBinary() {
    String override = System.getProperty("kvorum.etcd", "");
    Path binary =
        override.isEmpty()
            ? Path.of(System.getProperty("kvorum.root", "."), "target", "etcd", "etcd")
            : Path.of(override, "etcd");
    assumeTrue(Files.isExecutable(binary), "requires etcd: run e2e/etcd/build");
    return binary;
  }

  /// Starts etcd, and returns once it serves reads. Skips the test if etcd has not been built.
  ///
  /// @param quotaBytes 0 for the default
  static EtcdProcess start(long quotaBytes) {
    try {
      EtcdProcess etcd = new EtcdProcess(requireBinary(), quotaBytes);
      try (KvorumClient client =
          KvorumClient.builder(List.of(etcd.endpoint)).timeout(Duration.ofSeconds(60)).build()) {
        client.get("ready");
      } catch (ClientException e) {
        String log = Files.readString(etcd.directory.resolve("log"));
        etcd.close();
        throw new IOException("etcd did not start:\n" + log, e);
      }
      return etcd;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static ServerSocket freePort() throws IOException {
    return new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
  }

  @Override
  public URI endpoint() {
    return endpoint;
  }

  @Override
  public void close() throws IOException {
    process.destroyForcibly().onExit().join();
    try (Stream<Path> files = Files.walk(directory)) {
      for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
        Files.delete(file);
      }
    }
  }
}
