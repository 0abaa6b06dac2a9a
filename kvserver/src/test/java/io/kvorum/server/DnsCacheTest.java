package io.kvorum.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.raft.peer.PeerAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(300)
class DnsCacheTest {
  @Test
  void serverProcess_peerNameAppearsAndMoves_seesEachChangeAtOnce(@TempDir Path directory)
      throws Exception {
    Files.writeString(HostsFileJvm.hostsFile(directory), "127.0.0.1 localhost\n");

    HostsFileJvm.run(MovingPeer.class, directory);
  }

  static final class MovingPeer implements HostsFileJvm.Scenario {
    @Override
    public void run(Path directory) throws Exception {
      Main.main(
          new String[] {
            "--data-dir=" + directory.resolve("data"),
            "--listen-client-urls=http://127.0.0.1:0",
            "--advertise-client-urls=http://127.0.0.1:0",
            "--listen-peer-urls=http://127.0.0.1:0",
            "--initial-advertise-peer-urls=http://127.0.0.1:0",
            "--unsafe-no-fsync"
          });
      PeerAddress peer = PeerAddress.parse("https://peer:2380").orElseThrow();
      assertThatThrownBy(peer::resolved).isInstanceOf(UnknownHostException.class);

      for (String address : new String[] {"127.0.0.2", "127.0.0.3"}) {
        Files.writeString(HostsFileJvm.hostsFile(directory), address + " peer\n");

        assertThat(peer.resolved().socket()).isEqualTo(new InetSocketAddress(address, 2380));
      }
    }
  }
}
