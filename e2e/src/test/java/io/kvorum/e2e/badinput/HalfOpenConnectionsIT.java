package io.kvorum.e2e.badinput;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import com.sun.management.UnixOperatingSystemMXBean;
import io.kvorum.e2e.ServerProcess;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Deque;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Opens connections that never send a request: they send nothing or stall partway through the
/// connection preface.
@Tag("full")
class HalfOpenConnectionsIT {
  private static final int CONNECTIONS = 10_000;
  private static final int SOURCE_ADDRESSES = 8;

  /// The number of sockets this process keeps open at a time. The server allows far fewer, so the
  /// test also works with a low open-file limit.
  private static final int MAX_OPEN_SOCKETS =
      Math.toIntExact(Math.min(CONNECTIONS, fileLimit() - 1_000));

  /// The server's limit on connections that have sent nothing. Beyond it, the oldest is closed.
  private static final long MAX_PENDING = 1_024;

  private static final long BASELINE_FILES = 200;
  private static final int PREFACE_TIMEOUT_MILLIS = 65_000;
  private static final long ALLOWED_GROWTH_MIB = 120;

  private static final List<byte[]> PARTIAL_PREFACES =
      List.of(
          new byte[0],
          "PRI * HT".getBytes(US_ASCII),
          RawHttp2.PREFACE,
          "GET /health HTTP/1.1\r\nhost: ".getBytes(US_ASCII));

  @TempDir private Path directory;

  @Test
  void tenThousandHalfOpenConnections_areClosedWithoutAffectingOtherClients() throws Exception {
    try (ServerProcess server = ServerProcess.kvorum(directory);
        CanaryClient canary = CanaryClient.start(server, "ordinary/", 200)) {
      long before = server.residentBytes() >> 20;
      Deque<SocketChannel> openSockets = new ArrayDeque<>();
      long peakFiles = 0;
      for (int i = 0; i < CONNECTIONS; i++) {
        if (openSockets.size() == MAX_OPEN_SOCKETS) {
          openSockets.removeFirst().close();
        }
        openSockets.addLast(connect(server, i));
        if (i % 500 == 0) {
          peakFiles = Math.max(peakFiles, server.openFiles());
        }
      }
      long after = server.residentBytes() >> 20;

      try (TestClient newClient = TestClient.of(server)) {
        assertThat(newClient.put("late", "served")).isPositive();
      }
      canary.finish();
      System.out.printf(
          "half-open connections: %d files at most, %d MiB before, %d MiB after%n",
          peakFiles, before, after);
      assertThat(peakFiles).isLessThan(MAX_PENDING + BASELINE_FILES);
      assertThat(after - before).as("growth in MiB").isLessThan(ALLOWED_GROWTH_MIB);
      awaitPrefaceTimeout(
          List.copyOf(openSockets)
              .subList(openSockets.size() - PARTIAL_PREFACES.size(), openSockets.size()));
      for (SocketChannel channel : openSockets) {
        channel.close();
      }
      assertThat(server.openFiles()).isLessThan(BASELINE_FILES);
    }
  }

  /// The most recent connections are within the server's limit and are closed by the preface
  /// timeout.
  private static void awaitPrefaceTimeout(Iterable<SocketChannel> recent) throws IOException {
    for (SocketChannel channel : recent) {
      channel.socket().setSoTimeout(PREFACE_TIMEOUT_MILLIS);
      // The server may send SETTINGS and GOAWAY before closing.
      byte[] received = channel.socket().getInputStream().readAllBytes();
      assertThat(received.length).isLessThan(200);
    }
  }

  private static SocketChannel connect(ServerProcess server, int number) throws IOException {
    SocketChannel channel = SocketChannel.open();
    channel.bind(new InetSocketAddress(source(number), 0));
    channel.connect(new InetSocketAddress(InetAddress.getLoopbackAddress(), server.clientPort()));
    byte[] partialPreface = PARTIAL_PREFACES.get(number % PARTIAL_PREFACES.size());
    int _ = channel.write(ByteBuffer.wrap(Arrays.copyOf(partialPreface, partialPreface.length)));
    return channel;
  }

  /// Returns one of several local source addresses, because a single address has too few ports.
  private static InetAddress source(int number) throws UnknownHostException {
    return InetAddress.getByAddress(new byte[] {127, 0, 0, (byte) (2 + number % SOURCE_ADDRESSES)});
  }

  private static long fileLimit() {
    return ManagementFactory.getOperatingSystemMXBean() instanceof UnixOperatingSystemMXBean unix
        ? unix.getMaxFileDescriptorCount()
        : CONNECTIONS;
  }
}
