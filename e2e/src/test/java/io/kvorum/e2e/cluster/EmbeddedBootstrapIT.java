package io.kvorum.e2e.cluster;

import static io.kvorum.common.PortReservations.loopbackPort;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.client.core.RpcClient;
import io.kvorum.e2e.Directories;
import io.kvorum.embedded.DurableMember;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Runs three applications that each embed an initial member (decision 20).
@Tag("full")
class EmbeddedBootstrapIT {
  private static final String STARTED = "the application has started";

  @TempDir private Path directory;
  private final List<Process> applications = new ArrayList<>();
  private final List<String> peerUrls = new ArrayList<>();

  /// Takes its name, its directory, its client URL, and the three peer URLs.
  static final class Application {
    public static void main(String[] args) throws IOException {
      try (var _ =
          DurableMember.builder()
              .name(args[0])
              .dataDirectory(Path.of(args[1]))
              .clientUrl(URI.create(args[2]))
              .initialMembers(
                  Map.of(
                      "a", URI.create(args[3]), "b", URI.create(args[4]), "c", URI.create(args[5])))
              .rootPassword("secret")
              .start()) {
        System.out.println(STARTED);
        var _ = System.in.read();
      }
    }
  }

  @AfterEach
  void killAll() {
    applications.forEach(process -> process.destroyForcibly().onExit().join());
  }

  @Test
  void stoppedCluster_firstMemberStartsEmpty_waitsAndRejoins() throws IOException {
    peerUrls.addAll(List.of(freeUrl(), freeUrl(), freeUrl()));
    String a = freeUrl();
    String b = freeUrl();
    String c = freeUrl();
    List.of(start("a", a), start("b", b), start("c", c)).forEach(log -> log.await(STARTED));
    try (RpcClient client = connect(a)) {
      client.kv().put("key", "value").join();
    }
    killAll();
    Directories.delete(directory.resolve("a"));

    LogTail first = start("a", a);

    first.await("to confirm that the cluster is new");
    assertThat(directory.resolve("a/member/identity")).doesNotExist();
    List.of(start("b", b), start("c", c), first).forEach(log -> log.await(STARTED));
    try (RpcClient client = connect(a)) {
      assertThat(client.kv().get("key").join().getCount()).isEqualTo(1);
    }
  }

  private LogTail start(String name, String clientUrl) throws IOException {
    Path log = directory.resolve(name + ".log");
    ProcessBuilder builder =
        new ProcessBuilder(
            Path.of(System.getProperty("java.home"), "bin", "java").toString(),
            "-Xmx256m",
            "-XX:TieredStopAtLevel=1",
            "-cp",
            System.getProperty("java.class.path"),
            Application.class.getName(),
            name,
            directory.resolve(name).toString(),
            clientUrl);
    builder.command().addAll(peerUrls);
    applications.add(builder.redirectErrorStream(true).redirectOutput(log.toFile()).start());
    return new LogTail(log, 0);
  }

  private static RpcClient connect(String url) {
    return RpcClient.builder(url).credentials("root", "secret").allowPlaintextCredentials().build();
  }

  private static String freeUrl() throws IOException {
    return "http://127.0.0.1:" + loopbackPort();
  }
}
