package io.kvorum.cli.server;

import io.netty.channel.epoll.Epoll;
import io.netty.channel.unix.Socket;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.locks.LockSupport;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Sends the readiness notification to systemd (`Type=notify`) or any other service manager that
/// implements `sd_notify(3)`.
final class SystemdNotifier {
  private static final Logger log = LoggerFactory.getLogger(SystemdNotifier.class);

  private static final Duration SEND_TIMEOUT = Duration.ofMinutes(5);
  private static final Duration RETRY_INTERVAL = Duration.ofMillis(50);

  private SystemdNotifier() {}

  /// Reports readiness if `NOTIFY_SOCKET` is set. Uses Netty's native transport, because the JDK
  /// cannot send datagrams to a Unix domain socket.
  static void notifyReady(Map<String, String> environment) {
    String socket = environment.get("NOTIFY_SOCKET");
    if (socket == null || socket.isEmpty()) {
      return;
    }
    log.info("notifying init daemon");
    try {
      Epoll.ensureAvailability();
      send("READY=1", socket);
      log.info("successfully notified init daemon");
    } catch (IOException | UnsatisfiedLinkError e) {
      log.atError().addKeyValue("error", e).log("failed to notify systemd for readiness");
    }
  }

  private static void send(String state, String path) throws IOException {
    byte[] address = path.getBytes(StandardCharsets.UTF_8);
    if (address[0] == '@') {
      address[0] = 0; // abstract namespace socket
    }
    byte[] payload = state.getBytes(StandardCharsets.UTF_8);
    ByteBuffer message = ByteBuffer.allocateDirect(payload.length).put(payload);
    Socket sender = Socket.newSocketDomainDgram();
    try {
      // Netty's sockets do not block, so nothing is sent while other services fill the queue.
      long startNanos = System.nanoTime();
      while (sender.sendToDomainSocket(message, 0, payload.length, address) == 0) {
        if (System.nanoTime() - startNanos > SEND_TIMEOUT.toNanos()) {
          throw new IOException("the queue of " + path + " stays full");
        }
        LockSupport.parkNanos(RETRY_INTERVAL.toNanos());
      }
    } finally {
      sender.close();
    }
  }
}
