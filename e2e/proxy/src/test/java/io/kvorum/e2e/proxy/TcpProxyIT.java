package io.kvorum.e2e.proxy;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.e2e.proxy.TcpProxy.Direction;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Random;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/// Tests the proxy against an echo server.
class TcpProxyIT {
  private static final int SHORT_TIMEOUT_MILLIS = 200;
  private static final int LONG_TIMEOUT_MILLIS = 20_000;

  private final ServerSocket echo = unbound();
  private final TcpProxy proxy = start();
  private final Thread acceptor = Thread.ofVirtual().unstarted(this::acceptAll);

  @BeforeEach
  void serve() {
    acceptor.start();
  }

  @AfterEach
  void closeAll() throws IOException {
    proxy.close();
    echo.close();
  }

  @Test
  void megabytes_bothWays_arriveUnchangedAndInOrder() throws Exception {
    byte[] sent = new byte[5 << 20];
    new Random(7).nextBytes(sent);
    try (Socket client = connect()) {
      Thread.ofVirtual().start(() -> write(client, sent));

      assertThat(client.getInputStream().readNBytes(sent.length)).isEqualTo(sent);
    }
  }

  @Test
  void halfClose_isPropagated_andResponseStillArrives() throws Exception {
    try (Socket client = connect()) {
      client.getOutputStream().write("bye".getBytes(StandardCharsets.UTF_8));
      client.shutdownOutput();

      assertThat(client.getInputStream().readAllBytes()).asString().isEqualTo("bye");
    }
  }

  @Test
  void blockedDirection_holdsData_untilHealed() throws Exception {
    for (Direction direction : Direction.values()) {
      try (Socket client = connect()) {
        proxy.block(direction);
        client.getOutputStream().write(1);
        client.setSoTimeout(SHORT_TIMEOUT_MILLIS);
        assertThatThrownBy(() -> client.getInputStream().read())
            .as("%s", direction)
            .isInstanceOf(SocketTimeoutException.class);

        proxy.heal();
        client.setSoTimeout(LONG_TIMEOUT_MILLIS);

        assertThat(client.getInputStream().read()).as("%s", direction).isEqualTo(1);
      }
    }
  }

  @Test
  void delay_eachWay_addsUp() throws Exception {
    proxy.delay(Direction.FORWARD, Duration.ofMillis(150));
    proxy.delay(Direction.BACKWARD, Duration.ofMillis(150));
    try (Socket client = connect()) {
      long startNanos = System.nanoTime();
      client.getOutputStream().write(1);

      assertThat(client.getInputStream().read()).isEqualTo(1);
      assertThat(System.nanoTime() - startNanos).isGreaterThanOrEqualTo(300_000_000L);
    }
  }

  @Test
  void reset_breaksConnections_newOnesWork() throws Exception {
    try (Socket client = connect()) {
      client.getOutputStream().write(1);
      assertThat(client.getInputStream().read()).isEqualTo(1);

      proxy.reset();

      assertThatThrownBy(() -> client.getInputStream().read()).isInstanceOf(SocketException.class);
    }
    try (Socket again = connect()) {
      again.getOutputStream().write(2);
      assertThat(again.getInputStream().read()).isEqualTo(2);
    }
  }

  @Test
  void refusing_closesNewConnections_keepsOldOnes() throws Exception {
    try (Socket old = connect()) {
      old.getOutputStream().write(1);
      assertThat(old.getInputStream().read()).isEqualTo(1);
      proxy.refuseConnections();

      try (Socket client = connect()) {
        assertThatThrownBy(
                () -> {
                  if (client.getInputStream().read() < 0) {
                    throw new SocketException("closed");
                  }
                })
            .isInstanceOf(SocketException.class);
      }
      old.getOutputStream().write(2);
      assertThat(old.getInputStream().read()).isEqualTo(2);
    }
  }

  @Test
  void noBackend_connectionIsReset() throws Exception {
    echo.close();
    acceptor.join(); // the port stays open until the blocked accept has returned

    try (Socket client = connect()) {
      assertThatThrownBy(() -> client.getInputStream().read()).isInstanceOf(SocketException.class);
    }
  }

  private static ServerSocket unbound() {
    try {
      return new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
    } catch (IOException e) {
      throw new AssertionError(e);
    }
  }

  private TcpProxy start() {
    try {
      return TcpProxy.start(
          new InetSocketAddress(InetAddress.getLoopbackAddress(), echo.getLocalPort()));
    } catch (IOException e) {
      throw new AssertionError(e);
    }
  }

  private Socket connect() throws IOException {
    Socket client = new Socket(InetAddress.getLoopbackAddress(), proxy.port());
    client.setSoTimeout(LONG_TIMEOUT_MILLIS);
    return client;
  }

  private static void write(Socket client, byte[] bytes) {
    try {
      client.getOutputStream().write(bytes);
    } catch (IOException e) {
      throw new AssertionError(e);
    }
  }

  private void acceptAll() {
    while (!echo.isClosed()) {
      try {
        Socket client = echo.accept();
        Thread.ofVirtual().start(() -> echoBytes(client));
      } catch (IOException e) {
        return;
      }
    }
  }

  private static void echoBytes(Socket client) {
    try (client) {
      client.getInputStream().transferTo(client.getOutputStream());
    } catch (IOException e) {
      return;
    }
  }
}
