package io.kvorum.cli.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.awaitility.Awaitility.await;

import io.netty.channel.epoll.Epoll;
import io.netty.channel.unix.DomainSocketAddress;
import io.netty.channel.unix.Socket;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class SystemdNotifierIT {
  @TempDir Path directory;

  @BeforeAll
  static void loadNativeCode() {
    Epoll.ensureAvailability();
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "@"})
  void socketConfigured_memberReady_notifiesSystemd(String namespace) throws Exception {
    String path = namespace + directory.resolve("notify");
    Socket receiver = Socket.newSocketDomainDgram();
    try {
      receiver.bind(new DomainSocketAddress(path.replaceFirst("^@", "\0")));

      SystemdNotifier.notifyReady(Map.of("NOTIFY_SOCKET", path));

      assertThat(receive(receiver)).isEqualTo("READY=1");
    } finally {
      receiver.close();
    }
  }

  @Test
  void queueFull_systemdCatchesUp_isNotified() throws Exception {
    String path = directory.resolve("notify").toString();
    Socket receiver = Socket.newSocketDomainDgram();
    try {
      receiver.bind(new DomainSocketAddress(path));
      int queued = 0;
      while (sendFromAnotherService(path)) {
        queued++;
      }

      Thread notifier =
          Thread.ofPlatform()
              .daemon()
              .start(() -> SystemdNotifier.notifyReady(Map.of("NOTIFY_SOCKET", path)));
      await().until(() -> !notifier.isAlive() || notifier.getState() == Thread.State.TIMED_WAITING);
      for (int i = 0; i < queued; i++) {
        assertThat(receive(receiver)).hasSize(1);
      }
      notifier.join();

      assertThat(receive(receiver)).isEqualTo("READY=1");
    } finally {
      receiver.close();
    }
  }

  @Test
  void noListener_memberReady_continues() {
    String noListener = directory.resolve("nobody").toString();

    assertThatCode(() -> SystemdNotifier.notifyReady(Map.of("NOTIFY_SOCKET", noListener)))
        .doesNotThrowAnyException();
    assertThatCode(() -> SystemdNotifier.notifyReady(Map.of())).doesNotThrowAnyException();
  }

  /// Returns false if the receiver's queue is full.
  private static boolean sendFromAnotherService(String path) throws IOException {
    Socket sender = Socket.newSocketDomainDgram();
    try {
      byte[] address = path.getBytes(StandardCharsets.UTF_8);
      return sender.sendToDomainSocket(ByteBuffer.allocateDirect(1), 0, 1, address) == 1;
    } finally {
      sender.close();
    }
  }

  /// Returns the next datagram, or an empty string if there is none.
  private static String receive(Socket receiver) throws IOException {
    ByteBuffer message = ByteBuffer.allocateDirect(100);
    int length = receiver.read(message, 0, message.capacity());
    return StandardCharsets.UTF_8.decode(message.limit(length)).toString();
  }
}
