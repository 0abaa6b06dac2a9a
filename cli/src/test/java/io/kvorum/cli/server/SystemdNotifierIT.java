package io.kvorum.cli.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import io.netty.channel.epoll.Epoll;
import io.netty.channel.unix.DomainSocketAddress;
import io.netty.channel.unix.Socket;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SystemdNotifierIT {
  @TempDir Path directory;

  @BeforeAll
  static void loadNativeCode() {
    Epoll.ensureAvailability();
  }

  @Test
  void socketConfigured_memberReady_notifiesSystemd() throws Exception {
    String path = directory.resolve("notify").toString();
    Socket receiver = Socket.newSocketDomainDgram();
    receiver.bind(new DomainSocketAddress(path));
    try {
      SystemdNotifier.notifyReady(Map.of("NOTIFY_SOCKET", path));

      ByteBuffer message = ByteBuffer.allocateDirect(100);
      assertThat(receiver.recvFromDomainSocket(message, 0, message.capacity())).isNotNull();
      byte[] text = new byte["READY=1".length()];
      message.get(0, text);
      assertThat(new String(text, StandardCharsets.UTF_8)).isEqualTo("READY=1");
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
}
