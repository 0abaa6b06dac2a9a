package io.kvorum.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.client.core.RpcClient;
import io.kvorum.server.config.MemberConfig.TlsConfig;
import io.kvorum.server.transport.tls.TestCa;
import java.io.IOException;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import javax.net.SocketFactory;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests an `http` and an `https` client URL on the same address.
class SharedClientPortIT {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);

  @Test
  void bothSchemesOnOnePort_clientsConnect_eachGetsTheRulesOfItsScheme(@TempDir Path directory)
      throws Exception {
    TestCa ca = new TestCa(directory.resolve("certificates"));
    TlsConfig.KeyPair keys = ca.issue("member", "127.0.0.1");
    EmbeddedMember member = EmbeddedMember.in(directory, "alone");
    int port = member.clientPort();
    String http = "http://127.0.0.1:" + port;
    String https = "https://127.0.0.1:" + port;

    try (KvorumServer _ =
            member
                .builder(List.of(member))
                .set("listen-client-urls", http + "," + https)
                .setAll(
                    TlsFlags.of(keys.certificate(), keys.key())
                        .withTrustedCa(ca.certificate())
                        .withClientCertAuth()
                        .forClients())
                .set("host-whitelist", "allowed")
                .start();
        RpcClient plaintext = RpcClient.builder(http).callTimeout(TIMEOUT).build();
        RpcClient encrypted =
            RpcClient.builder(https)
                .callTimeout(TIMEOUT)
                .trustedCertificates(ca.certificate())
                .certificate(keys.certificate(), keys.key())
                .build();
        RpcClient anonymous =
            RpcClient.builder(https).trustedCertificates(ca.certificate()).build()) {
      var _ = plaintext.kv().put("key", "value").join();

      assertThat(encrypted.kv().get("key").join().getCount()).isEqualTo(1);
      assertThatThrownBy(() -> anonymous.kv().get("key").join())
          .isInstanceOf(RuntimeException.class);
      // The host whitelist applies to plaintext connections only.
      assertThat(get(SocketFactory.getDefault(), port, "allowed")).startsWith("HTTP/1.1 200 ");
      assertThat(get(SocketFactory.getDefault(), port, "other")).startsWith("HTTP/1.1 421 ");
      assertThat(get(ca.clientContext("client").getSocketFactory(), port, "other"))
          .startsWith("HTTP/1.1 200 ");
    }
  }

  private static String get(SocketFactory sockets, int port, String host) throws IOException {
    try (Socket socket = sockets.createSocket("127.0.0.1", port)) {
      socket.setSoTimeout((int) TIMEOUT.toMillis());
      String request = "GET /version HTTP/1.1\r\nHost: " + host + "\r\nConnection: close\r\n\r\n";
      socket.getOutputStream().write(request.getBytes(StandardCharsets.US_ASCII));
      return new String(socket.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    }
  }
}
