package io.kvorum.e2e.differential;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.kvorum.e2e.OptionalProgram;
import io.kvorum.e2e.Polling;
import io.kvorum.e2e.Processes;
import io.kvorum.e2e.ServerKind;
import io.kvorum.e2e.ServerProcess;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;

/// Linux namespaces with their own network, host name and resolver files. Nothing in them can reach
/// another machine, and all ports are free.
final class IsolatedHost implements AutoCloseable {
  private static final OptionalProgram UNSHARE =
      OptionalProgram.onPath("unshare", "install util-linux");
  private static final OptionalProgram IP = OptionalProgram.onPath("ip", "install iproute2");
  private static final OptionalProgram CURL = OptionalProgram.onPath("curl", "install curl");
  private static final OptionalProgram DNSMASQ =
      OptionalProgram.onPath("dnsmasq", "install dnsmasq-base");

  /// The outcome of a server that does not start.
  static final List<String> EXITS = List.of("exits");

  private final Path directory;
  private final Process holder;
  private final List<Process> nameServers = new ArrayList<>();

  IsolatedHost(Path directory) throws IOException {
    this.directory = directory;
    write("hosts", "127.0.0.1 localhost\n");
    write("resolv.conf", "");
    write("nsswitch.conf", "hosts: files dns\n");
    String script =
        """
        for file in hosts resolv.conf nsswitch.conf; do mount --bind $file /etc/$file; done
        %s link set lo up
        hostname localhost
        echo ready
        exec cat
        """
            .formatted(IP.require());
    holder =
        Processes.start(
            new ProcessBuilder(UNSHARE.require().toString(), "-rnmu", "sh", "-ec", script)
                .directory(directory.toFile())
                .redirectErrorStream(true));
    String line = holder.inputReader().readLine();
    assumeTrue("ready".equals(line), "requires user namespaces: " + line);
  }

  /// Replaces the contents of `hosts` or `resolv.conf`.
  void write(String file, String contents) throws IOException {
    Files.writeString(directory.resolve(file), contents);
  }

  void run(String script) throws IOException {
    Processes.run(inside(List.of("sh", "-ec", script)));
  }

  /// Starts a name server with these lines of dnsmasq's configuration. It refuses queries that they
  /// do not cover.
  void startNameServer(String addresses, List<String> settings) throws IOException {
    Path file = Files.write(Files.createTempFile(directory, "dnsmasq", ".conf"), settings);
    List<String> command =
        List.of(
            DNSMASQ.require().toString(),
            "--no-daemon",
            "--no-resolv",
            "--no-hosts",
            "--bind-interfaces",
            "--listen-address=" + addresses,
            "--conf-file=" + file);
    Process server = Processes.start(new ProcessBuilder(inside(command)).redirectErrorStream(true));
    nameServers.add(server);
    assertThat(server.inputReader().readLine()).contains("started");
  }

  /// Starts a new member and returns the result of `probe`, or [#EXITS]. The member must serve
  /// clients on 127.0.0.1:2379.
  List<String> observe(ServerKind kind, List<String> flags, Callable<List<String>> probe)
      throws Exception {
    try (ServerProcess server = spawn(kind, flags)) {
      return becomesHealthy(server) ? probe.call() : EXITS;
    }
  }

  /// Starts a new member. Like its releases, etcd uses Go's own resolver.
  ServerProcess spawn(ServerKind kind, List<String> flags) throws IOException {
    Path home = Files.createTempDirectory(directory, kind.name());
    List<String> all =
        new ArrayList<>(
            List.of(
                "--data-dir=" + home.resolve("data"),
                "--listen-client-urls=http://127.0.0.1:2379",
                "--advertise-client-urls=http://127.0.0.1:2379",
                "--heartbeat-interval=30",
                "--election-timeout=300"));
    all.addAll(flags);
    return ServerProcess.spawn(
        inside(kind.command()), home, Map.of("GODEBUG", "netdns=go"), 2379, all);
  }

  /// Waits until the server is healthy, or returns false if it exits.
  boolean becomesHealthy(ServerProcess server) {
    Polling.await("the server serves or exits")
        .pollInterval(Duration.ofMillis(200))
        .until(() ->
            !server.isAlive() || curl(List.of("-m1", "127.0.0.1:2379/health")).contains("true"));
    return server.isAlive();
  }

  /// Returns what curl prints, even if a request fails.
  String curl(List<String> arguments) throws IOException {
    List<String> command = inside(List.of("env", "-i", CURL.require().toString(), "-sg"));
    command.addAll(arguments);
    try (InputStream output = Processes.start(new ProcessBuilder(command)).getInputStream()) {
      return new String(output.readAllBytes(), StandardCharsets.UTF_8);
    }
  }

  private List<String> inside(List<String> command) {
    List<String> all =
        new ArrayList<>(
            List.of(
                "nsenter",
                "--target=" + holder.pid(),
                "--preserve-credentials",
                "-U",
                "-n",
                "-m",
                "-u"));
    all.addAll(command);
    return all;
  }

  @Override
  public void close() {
    nameServers.forEach(Process::destroyForcibly);
    holder.destroyForcibly();
  }
}
