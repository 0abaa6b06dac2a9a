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

class ServiceManagerIT {
  @TempDir Path directory;

  @BeforeAll
  static void loadNativeCode() {
    Epoll.ensureAvailability();
  }

  @Test
  void socketNamed_memberReady_isTold() throws Exception {
    String path = directory.resolve("notify").toString();
    Socket receiver = Socket.newSocketDomainDgram();
    receiver.bind(new DomainSocketAddress(path));
    try {
      ServiceManager.tellReady(Map.of("NOTIFY_SOCKET", path));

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
  void nobodyListens_memberReady_goesOn() {
    String nobody = directory.resolve("nobody").toString();

    assertThatCode(() -> ServiceManager.tellReady(Map.of("NOTIFY_SOCKET", nobody)))
        .doesNotThrowAnyException();
    assertThatCode(() -> ServiceManager.tellReady(Map.of())).doesNotThrowAnyException();
  }
}
