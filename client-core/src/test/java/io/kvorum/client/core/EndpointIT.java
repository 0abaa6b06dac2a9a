package io.kvorum.client.core;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.proto.etcd.Member;
import io.kvorum.proto.etcd.MemberListResponse;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/// Tests endpoint parsing, which follows the etcd client.
class EndpointIT {
  @ParameterizedTest
  @ValueSource(
      strings = {
        ":PORT",
        "http://:PORT",
        "[::ffff:127.0.0.1]:PORT",
        "HTTP://127.0.0.1:PORT",
        "http://127.0.0.1:PORT/v3?a=b#c",
        "http://user:password@127.0.0.1:PORT"
      })
  void endpoint_inFormatAcceptedByEtcd_connects(String format) throws Exception {
    try (ScriptedServer server = new ScriptedServer();
        RpcClient client =
            RpcClient.of(format.replace("PORT", server.endpoint().replaceAll(".*:", "")))) {
      client.kv().put("k", "v").get(ScriptedServer.WAIT_SECONDS, TimeUnit.SECONDS);

      assertThat(server.received).hasSize(1);
    }
  }

  @ParameterizedTest
  @CsvSource({
    "a_b:1, http://a_b:1, https://a_b:1",
    "a:1/, http://a:1, https://a:1",
    "Http://a:1, http://a:1, http://a:1",
    "HTTPS://u:p@a:1/v3, https://a:1, https://a:1",
    "http://[::1%25lo]:1, http://[::1%lo]:1, http://[::1%lo]:1",
    "[::1%lo]:1, http://[::1%lo]:1, https://[::1%lo]:1",
    "unix:a.sock, unix://a.sock, unixs://a.sock",
    "unix://localhost:1, unix://localhost:1, unixs://localhost:1",
    "unixs:///run/a.sock, unixs:///run/a.sock, unixs:///run/a.sock"
  })
  void parse_withAndWithoutTlsByDefault_followsTheScheme(
      String text, String plaintext, String tls) {
    assertThat(Endpoint.parse(text, false)).hasToString(plaintext);
    assertThat(Endpoint.parse(text, true)).hasToString(tls);
    assertThat(Endpoint.parse(Endpoint.withTlsScheme(text), false)).hasToString(tls);
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "a", "http://a", "a:65536", "::1:1", "ftp://a:1", "unix://", "a:1/b"})
  void parse_malformedEndpoint_isRejected(String text) {
    assertThatThrownBy(() -> Endpoint.parse(text, false))
        .hasMessage("expected host:port, got " + text);
  }

  @ParameterizedTest
  @CsvSource({
    "a, a:2379",
    "' a:1 ', a:1",
    "https://a/v3, https://a:2379/v3",
    "HTTP://a, HTTP://a:2379",
    "[::1], [::1]:2379",
    "http://[::1]:1, http://[::1]:1",
    "unix:a.sock, unix:a.sock",
    "unix:///run/a.sock, unix:///run/a.sock",
    "http://, http://",
    "45500, 45500",
    "http://45500/, http://45500/",
    "10.0.0.1, 10.0.0.1:2379",
    "402816935071, 402816935071:2379"
  })
  void splitList_entry_getsDefaultPortOnlyIfItHasNone(String entry, String expected) {
    assertThat(Endpoint.splitList("first," + entry)).containsExactly("first:2379", expected);
  }

  @Test
  void discovery_mixedMembers_usesOnlyVotersWithTheSameScheme() {
    MemberListResponse members =
        MemberListResponse.newBuilder()
            .addMembers(
                Member.newBuilder().addClientURLs("http://a:1").addClientURLs("https://a:2"))
            .addMembers(Member.newBuilder().addClientURLs("https://learner:3").setIsLearner(true))
            .addMembers(Member.newBuilder().addClientURLs("unixs://b:4").addClientURLs("bad"))
            .build();

    assertThat(MemberDiscovery.endpointsOf(members, true)).hasToString("[https://a:2]");
    assertThat(MemberDiscovery.endpointsOf(members, false)).hasToString("[http://a:1]");
  }
}
