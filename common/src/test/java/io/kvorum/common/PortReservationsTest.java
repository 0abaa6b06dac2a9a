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

class PortReservationsTest {
  private static final String HOST = "127.0.0.1";

  @Test
  void reservedPort_refusesConnections_untilAListenerBindsIt() throws IOException {
    try (PortReservations ports = new PortReservations()) {
      int port = ports.reserve(HOST, 0);

      assertThatThrownBy(() -> new Socket(HOST, port)).isInstanceOf(ConnectException.class);
      try (ServerSocket listener = new ServerSocket(port, 1, InetAddress.getByName(HOST));
          Socket client = new Socket(HOST, port)) {
        assertThat(client.getPort()).isEqualTo(listener.getLocalPort());
      }
    }
  }

  @Test
  void portWithAListener_reserved_throws() throws IOException {
    try (PortReservations ports = new PortReservations();
        ServerSocket listener = new ServerSocket(0, 1, InetAddress.getByName(HOST))) {
      assertThatThrownBy(() -> ports.reserve(HOST, listener.getLocalPort()))
          .isInstanceOf(BindException.class);
    }
  }
}
