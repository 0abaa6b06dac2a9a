package io.kvorum.benchmarks.cluster;

import io.kvorum.e2e.Ports;
import io.kvorum.e2e.ServerProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/// One member of a [MemberGroup], with its ports, its directory, and its process while it runs. If
/// its flags name a certificate, clients can also connect to it with TLS, at another port. Used by
/// one thread; only the end of this process may kill the member from another one.
public final class GroupMember {
  private static final Duration STOP_LIMIT = Duration.ofSeconds(60);

  private final List<String> program;
  private final String name;
  private final Path directory;
  private final int clientPort = Ports.free();
  private final int encryptedPort = Ports.free();
  private final String peerUrl = "http://127.0.0.1:" + Ports.free();
  private volatile @Nullable ServerProcess process; // none while it is stopped

  GroupMember(List<String> program, String name, Path directory) throws IOException {
    this.program = program;
    this.name = name;
    this.directory = Files.createDirectories(directory);
  }

  public String endpoint() {
    return "127.0.0.1:" + clientPort;
  }

  /// The address for clients that use TLS.
  public String encryptedEndpoint() {
    return "127.0.0.1:" + encryptedPort;
  }

  int clientPort() {
    return clientPort;
  }

  String peerUrl() {
    return peerUrl;
  }

  /// The member's entry in `--initial-cluster`.
  String founder() {
    return name + "=" + peerUrl;
  }

  Path data() {
    return directory.resolve("data");
  }

  Path saved() {
    return directory.resolve("saved");
  }

  /// Starts the process, and does not wait until it is healthy.
  ///
  /// @param state the value of `--initial-cluster-state`: `new` or `existing`
  void start(String founders, String state, List<String> flags) throws IOException {
    String clientUrl = "http://" + endpoint();
    List<String> all = new ArrayList<>();
    all.add("--name=" + name);
    all.add("--data-dir=" + data());
    all.add(
        "--listen-client-urls="
            + clientUrl
            + (flags.stream().anyMatch(flag -> flag.startsWith("--cert-file="))
                ? ",https://" + encryptedEndpoint()
                : ""));
    all.add("--advertise-client-urls=" + clientUrl);
    all.add("--listen-peer-urls=" + peerUrl);
    all.add("--initial-advertise-peer-urls=" + peerUrl);
    all.add("--initial-cluster=" + founders);
    all.add("--initial-cluster-state=" + state);
    all.addAll(flags);
    process = ServerProcess.spawn(program, directory, Map.of(), clientPort, all);
  }

  void awaitHealthy() throws IOException {
    running().awaitHealthy();
  }

  boolean isRunning() {
    ServerProcess current = process;
    return current != null && current.isAlive();
  }

  public ServerProcess running() throws IOException {
    ServerProcess current = process;
    if (current == null || !current.isAlive()) {
      throw new IOException(name + " does not run; see " + directory.resolve("server.log"));
    }
    return current;
  }

  public void stop() throws InterruptedException {
    ServerProcess current = process;
    if (current != null) {
      boolean _ = current.terminate(STOP_LIMIT);
      process = null;
    }
  }

  public void kill() {
    ServerProcess current = process;
    if (current != null) {
      current.kill();
      process = null;
    }
  }
}
