package io.kvorum.cli.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
class DnsCacheIT {
  private static final String HOSTS_FILE = "jdk.net.hosts.file";

  /// Forks a JVM, because the resolver and its cache policy are fixed at the first lookup.
  @Test
  void serverProcess_peerDnsRecordAddedAndChanged_seesEachChangeImmediately(@TempDir Path directory)
      throws Exception {
    Path hosts = Files.writeString(directory.resolve("hosts"), "127.0.0.1 localhost\n");
    Path output = directory.resolve("output");
    Process process =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:TieredStopAtLevel=1",
                "-Xmx256m",
                "-D" + HOSTS_FILE + "=" + hosts,
                "-cp",
                System.getProperty("java.class.path"),
                MovingPeer.class.getName(),
                "--data-dir=" + directory.resolve("data"),
                "--listen-client-urls=http://127.0.0.1:0",
                "--advertise-client-urls=http://127.0.0.1:0",
                "--listen-peer-urls=http://127.0.0.1:0",
                "--unsafe-no-fsync")
            .redirectErrorStream(true)
            .redirectOutput(output.toFile())
            .start();
    try {
      assertThat(process.waitFor()).as(Files.readString(output)).isZero();
    } finally {
      process.destroyForcibly();
    }
  }

  /// Runs a member, then edits the hosts file and checks that each lookup sees the edit.
  static final class MovingPeer {
    private MovingPeer() {}

    public static void main(String[] flags) throws IOException {
      Thread.currentThread().setUncaughtExceptionHandler(FatalErrorHandler.forProcess());
      ServerCommand.start(flags, System.getenv());

      assertThatThrownBy(() -> InetAddress.getAllByName("peer"))
          .isInstanceOf(UnknownHostException.class);
      for (String address : List.of("127.0.0.2", "127.0.0.3")) {
        Files.writeString(Path.of(System.getProperty(HOSTS_FILE)), address + " peer\n");
        assertThat(InetAddress.getAllByName("peer")[0].getHostAddress()).isEqualTo(address);
      }
      System.exit(0);
    }
  }
}
