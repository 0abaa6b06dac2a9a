package io.kvorum.common;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.net.BindException;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import org.junit.jupiter.api.Test;

class PortReservationsIT {
  private static final InetAddress LOOPBACK = InetAddress.getLoopbackAddress();
  private static final String HOST = LOOPBACK.getHostAddress();

  @Test
  void reservedPort_refusesConnections_untilAListenerBindsIt() throws IOException {
    try (PortReservations ports = new PortReservations()) {
      int port = ports.reserve(HOST, 0);

      assertThatThrownBy(() -> new Socket(LOOPBACK, port)).isInstanceOf(ConnectException.class);
      try (ServerSocket listener = new ServerSocket(port, 1, LOOPBACK);
          Socket client = new Socket(LOOPBACK, port)) {
        assertThat(client.getPort()).isEqualTo(listener.getLocalPort());
      }
    }
  }

  @Test
  void portWithAListener_reserved_throws() throws IOException {
    try (PortReservations ports = new PortReservations();
        ServerSocket listener = new ServerSocket(0, 1, LOOPBACK)) {
      assertThatThrownBy(() -> ports.reserve(HOST, listener.getLocalPort()))
          .isInstanceOf(BindException.class);
    }
  }
}
