package io.kvorum.raft.peer;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.raft.peer.PeerAddress.Security;
import java.net.InetSocketAddress;
import java.net.UnixDomainSocketAddress;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class PeerAddressTest {
  @Test
  void urlsOfEveryScheme_parsed_preserveTlsFlag() {
    InetSocketAddress name = InetSocketAddress.createUnresolved("a.example", 2380);
    UnixDomainSocketAddress file = UnixDomainSocketAddress.of("/run/a:1");

    assertThat(PeerAddress.parse("http://a.example:2380"))
        .contains(new PeerAddress(name, Security.PLAINTEXT));
    assertThat(PeerAddress.parse("https://a.example:2380"))
        .contains(new PeerAddress(name, Security.TLS));
    assertThat(PeerAddress.parse("unix:///run/a:1"))
        .contains(new PeerAddress(file, Security.PLAINTEXT));
    assertThat(PeerAddress.parse("unixs:///run/a:1")).contains(new PeerAddress(file, Security.TLS));
  }

  @Test
  void tlsHostName_resolved_preservesTlsFlagAndHostName() throws Exception {
    PeerAddress resolved =
        PeerAddress.parse("https://localhost:2380").orElseThrow().resolve().getFirst();

    assertThat(resolved.security()).isEqualTo(Security.TLS);
    assertThat(((InetSocketAddress) resolved.socket()).isUnresolved()).isFalse();
    assertThat(((InetSocketAddress) resolved.socket()).getHostString()).isEqualTo("localhost");
  }

  @Test
  void ipv6Address_parsed_bracketsAreStripped() {
    assertThat(PeerAddress.parse("http://[::1]:2380"))
        .contains(PeerAddress.plaintext(InetSocketAddress.createUnresolved("::1", 2380)));
  }

  @ParameterizedTest
  @ValueSource(strings = {"app_etcd_1", "etcd.1net", "etcd-.local", "etcd.local."})
  void hostAcceptedByGo_parsed_isPreserved(String host) {
    PeerAddress expected = PeerAddress.plaintext(InetSocketAddress.createUnresolved(host, 2380));

    assertThat(PeerAddress.parse("http://" + host + ":2380")).contains(expected);
    assertThat(PeerAddress.parse("http://user:secret@" + host + ":2380")).contains(expected);
  }

  @Test
  void escapedZone_parsed_isUnescaped() {
    assertThat(PeerAddress.parse("http://[fe80::1%25eth0]:2380"))
        .contains(PeerAddress.plaintext(InetSocketAddress.createUnresolved("fe80::1%eth0", 2380)));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "http://app_etcd_1:2380",
        "https://10.0.0.7:2380",
        "http://[::1]:2380",
        "https://[fe80::1%25eth0]:2380",
        "unix://a:1",
        "unixs:///run/a:1"
      })
  void url_parsedAndFormatted_isUnchanged(String url) {
    assertThat(PeerAddress.parse(url).orElseThrow().toUrl()).isEqualTo(url);
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "a:2380", "http://a", "http://:2380", "ftp://a:21", "http://a b:1"})
  void invalidAddresses_parsed_areRejected(String text) {
    assertThat(PeerAddress.parse(text)).isEmpty();
  }
}
