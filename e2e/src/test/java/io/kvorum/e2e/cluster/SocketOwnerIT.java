package io.kvorum.e2e.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;

class SocketOwnerIT {
  private static final long SELF = ProcessHandle.current().pid();

  @Test
  void connectionWithinThisProcess_bothEnds_areOwnedByIt() throws Exception {
    try (ServerSocket server = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
        Socket client = new Socket(server.getInetAddress(), server.getLocalPort());
        Socket accepted = server.accept()) {
      int dialing = accepted.getPort();

      assertThat(SocketOwner.find(dialing, server.getLocalPort(), SELF))
          .isEqualTo(OptionalLong.of(SELF));
      assertThat(SocketOwner.find(client.getPort(), dialing, SELF))
          .isEqualTo(OptionalLong.of(SELF));
    }
  }

  @Test
  void connectionOfUnlistedProcess_hasNoOwner() throws Exception {
    try (ServerSocket server = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
        Socket client = new Socket(server.getInetAddress(), server.getLocalPort())) {
      assertThat(SocketOwner.find(client.getLocalPort(), client.getPort())).isEmpty();
      assertThat(SocketOwner.find(client.getPort(), 1, SELF)).isEmpty();
    }
  }
}
