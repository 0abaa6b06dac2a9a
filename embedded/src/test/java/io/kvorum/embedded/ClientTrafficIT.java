package io.kvorum.embedded;

import static io.kvorum.embedded.JetcdClient.TIMEOUT;
import static io.kvorum.embedded.JetcdClient.assertHangs;
import static io.kvorum.embedded.JetcdClient.bytes;
import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.etcd.jetcd.KeyValue;
import io.etcd.jetcd.kv.PutResponse;
import java.io.IOException;
import java.io.OutputStream;
import java.net.Socket;
import java.net.SocketException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/// Shows what a client sees when its connections are blocked, delayed, or reset.
class ClientTrafficIT {
  private static final Duration DELAY = Duration.ofMillis(100);
  private static final Duration FOREVER = Duration.ofDays(1);

  private static TestCluster kvorum;
  private static TestMember member;
  private JetcdClient client;

  @BeforeAll
  static void start() {
    kvorum = TestCluster.start();
    member = kvorum.members().getFirst();
  }

  @AfterAll
  static void close() {
    kvorum.close();
  }

  @BeforeEach
  void connect() {
    kvorum.reset();
    client = JetcdClient.of(member);
    client.get("key");
  }

  @AfterEach
  void disconnect() {
    client.close();
  }

  @Test
  void blockedClient_largePutsSent_hangAndSucceedOnceUnblocked() {
    String value = "x".repeat(500_000);
    Fault block = member.blockClients();

    List<CompletableFuture<PutResponse>> puts =
        IntStream.range(0, 8).mapToObj(i -> client.put("key", value)).toList();

    assertHangs(puts.getFirst());
    block.close();
    assertThat(puts).allSatisfy(put -> assertThat(put).succeedsWithin(TIMEOUT));
    assertThat(client.get("key")).extracting(KeyValue::getVersion).containsExactly(8L);
  }

  @Test
  void blockedMember_restarted_blocksNewConnections() {
    Fault block = member.blockClients();

    member.restart();

    try (JetcdClient newClient = JetcdClient.of(member)) {
      var get = newClient.jetcd().getKVClient().get(bytes("key"));
      assertHangs(get);
      block.close();
      assertThat(get).succeedsWithin(TIMEOUT);
    }
  }

  @Test
  void blockedPut_clusterReset_isNeverApplied() throws IOException {
    try (Socket socket = openConnection()) {
      var unused = member.blockClients();
      String body = "{\"key\":\"a2V5\"}";
      send(socket, "POST /v3/kv/put HTTP/1.1\r\nHost: localhost\r\n");
      send(socket, "Content-Length: " + body.length() + "\r\n\r\n" + body);

      kvorum.reset();

      assertThatThrownBy(socket.getInputStream()::readAllBytes).isInstanceOf(SocketException.class);
      assertThat(client.get("key")).isEmpty();
    }
  }

  @Test
  void delayedClient_put_takesAtLeastTheDelay() {
    var unused = member.delayClients(DELAY);
    long startNanos = System.nanoTime();

    client.put("key", "value").join();

    assertThat(Duration.ofNanos(System.nanoTime() - startNanos)).isGreaterThanOrEqualTo(DELAY);
  }

  @Test
  void delayedClient_faultClosed_receivesHeldEventsInOrder() {
    long revision = client.put("key", "0").join().getHeader().getRevision();
    List<String> events = client.watch("key", revision);
    await().atMost(TIMEOUT).until(() -> !events.isEmpty());
    Fault delay = member.delayClients(FOREVER);
    assertHangs(client.put("key", "1"));

    delay.close();
    await().atMost(TIMEOUT).until(() -> events.size() == 2);
    client.put("key", "2").join();

    await()
        .atMost(TIMEOUT)
        .untilAsserted(() -> assertThat(events).containsExactly("PUT 0", "PUT 1", "PUT 2"));
  }

  @Test
  void negativeDelay_injected_isRejected() {
    assertThatIllegalArgumentException().isThrownBy(() -> member.delayClients(DELAY.negated()));
  }

  @Test
  void tlsCluster_blockedAndDelayed_deliversLargeValueIntact() throws Exception {
    String value = "0123456789".repeat(140_000);
    try (TestCluster secure = TestCluster.builder().tls().start();
        JetcdClient tlsClient =
            new JetcdClient(
                JetcdClient.builder(secure.members().getFirst())
                    .authority("localhost")
                    .sslContext(context -> context.trustManager(secure.caCertificate().toFile()))
                    .build())) {
      var unused = secure.members().getFirst().delayClients(Duration.ofMillis(10));
      tlsClient.get("key");
      Fault block = secure.members().getFirst().blockClients();
      CompletableFuture<PutResponse> put = tlsClient.put("key", value);
      assertHangs(put);

      block.close();

      assertThat(put).succeedsWithin(TIMEOUT);
      assertThat(tlsClient.get("key").getFirst().getValue().equals(bytes(value))).isTrue();
    }
  }

  @Test
  void openConnection_reset_receivesTcpReset() throws IOException {
    try (Socket socket = openConnection()) {
      member.resetConnections();

      assertThatThrownBy(socket.getInputStream()::readAllBytes)
          .isInstanceOf(SocketException.class)
          .hasMessageContaining("reset");
    }
  }

  @Test
  void pendingCall_connectionsReset_failsAndClientReconnects() {
    try (JetcdClient waiter = JetcdClient.withoutRetries(member)) {
      var pending = waiter.contendForLock("lock");

      member.resetConnections();

      assertThatThrownBy(pending::join).hasMessageContaining("UNAVAILABLE: io exception");
      assertThat(waiter.put("key", "value")).succeedsWithin(TIMEOUT);
    }
  }

  /// Returns an HTTP/1.1 connection that the member has accepted and responded on.
  private static Socket openConnection() throws IOException {
    Socket socket = new Socket(member.endpoint().getHost(), member.endpoint().getPort());
    socket.setSoTimeout(Math.toIntExact(TIMEOUT.toMillis()));
    send(socket, "GET /version HTTP/1.1\r\nHost: localhost\r\n\r\n");
    assertThat(socket.getInputStream().read()).isEqualTo('H');
    return socket;
  }

  private static void send(Socket socket, String text) throws IOException {
    OutputStream out = socket.getOutputStream();
    out.write(text.getBytes(US_ASCII));
  }
}
