package io.kvorum.server.config;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.replica.membership.ListenUrl;
import java.io.IOException;
import java.net.BindException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.nio.channels.ClosedChannelException;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileSystemException;
import java.nio.file.NoSuchFileException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletionException;
import javax.net.ssl.SSLException;
import org.junit.jupiter.api.Test;

class WordsTest {
  private enum Suspicion {
    NONE,
    LEADER_FAILURE
  }

  private record TimedOut(Suspicion suspicion) {}

  private record RequestTooLarge(int encodedBytes, Optional<Duration> retryAfter) {}

  private record Overtaken() {}

  @Test
  void recordsAndConstants_inWords_haveNoBrackets() {
    assertThat(Words.of(new Overtaken())).isEqualTo("overtaken");
    assertThat(Words.of(new TimedOut(Suspicion.NONE))).isEqualTo("timed out");
    assertThat(Words.of(new TimedOut(Suspicion.LEADER_FAILURE)))
        .isEqualTo("timed out (suspicion leader failure)");
    assertThat(Words.of(new RequestTooLarge(17, Optional.of(Duration.ofMillis(1500)))))
        .isEqualTo("request too large (encoded bytes 17, retry after 1.5s)");
  }

  @Test
  void recordWithItsOwnToString_inWords_isThatText() {
    ListenUrl url = new ListenUrl(ListenUrl.Scheme.HTTP, "a", 1, "http://a:1");

    assertThat(Words.of(new TreeMap<>(Map.of(7, List.of(url, url)))))
        .isEqualTo("7: http://a:1, http://a:1");
  }

  @Test
  void addresses_inWords_areHostAndPort() {
    assertThat(Words.of(InetSocketAddress.createUnresolved("127.0.0.1", 35321)))
        .isEqualTo("127.0.0.1:35321");
    assertThat(Words.of(new InetSocketAddress(InetAddress.getLoopbackAddress(), 2380)))
        .endsWith(":2380");
    assertThat(Words.plain("finishConnect(..) failed: Connection refused: /10.0.0.1:2380"))
        .isEqualTo("Connection refused: 10.0.0.1:2380");
    assertThat(Words.plain("cannot listen on http://10.0.0.1:2380"))
        .isEqualTo("cannot listen on http://10.0.0.1:2380");
  }

  @Test
  void failures_inWords_sayWhatFailedAndWhyWithoutClassNames() {
    assertThat(Words.of(new NoSuchFileException("/x"))).isEqualTo("no such file: /x");
    assertThat(Words.of(new AccessDeniedException("/x"))).isEqualTo("access denied: /x");
    assertThat(Words.of(new FileSystemException("/x", null, "Read-only file system")))
        .isEqualTo("/x: Read-only file system");
    assertThat(Words.of(new UnknownHostException("n1"))).isEqualTo("unknown host: n1");
    assertThat(Words.of(new ClosedChannelException())).isEqualTo("closed channel");
    assertThat(
            Words.of(
                new CompletionException(
                    new IOException(
                        "cannot listen on /127.0.0.1:2380",
                        new BindException("Address already in use")))))
        .isEqualTo("cannot listen on 127.0.0.1:2380: Address already in use");
    assertThat(
            Words.of(
                new SSLException(
                    "error:1000007e:SSL routines:OPENSSL_internal:CERTIFICATE_VERIFY_FAILED")))
        .isEqualTo("certificate verify failed");
    assertThat(Words.plain("error:1e000065:Cipher functions:OPENSSL_internal:BAD_DECRYPT"))
        .isEqualTo("bad decrypt");
  }
}
