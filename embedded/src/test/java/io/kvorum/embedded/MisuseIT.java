package io.kvorum.embedded;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Checks that mistakes get an exception that explains them in terms of the API.
class MisuseIT {
  private static final URI HTTP = URI.create("http://127.0.0.1:0");
  private static final URI HTTPS = URI.create("https://127.0.0.1:0");

  @TempDir private Path directory;

  private DurableMember.Builder durable() {
    return DurableMember.builder().dataDirectory(directory).peerUrl(HTTP);
  }

  private static List<ThrowingCallable> faults(TestCluster kvorum, TestMember member) {
    return List.of(
        kvorum::reset,
        kvorum::loseNextResponse,
        () -> kvorum.expireLease(17),
        kvorum::compact,
        kvorum::invalidateTokens,
        kvorum::raiseNoSpace,
        member::stop,
        member::crash,
        member::restart,
        member::wipe,
        member::isolate,
        member::blockClients,
        () -> member.delayClients(Duration.ofSeconds(1)),
        member::resetConnections);
  }

  private static void assertRejected(ThrowingCallable call, String message) {
    assertThatIllegalStateException().isThrownBy(call).withMessageContaining(message);
  }

  @Test
  void portInUse_started_failsAndNamesTheUrl() throws IOException {
    try (ServerSocket other = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      URI url = URI.create("http://127.0.0.1:" + other.getLocalPort());

      assertThatExceptionOfType(EmbeddedException.class)
          .isThrownBy(TestCluster.builder().clientUrl(url)::start)
          .withMessageContaining("cannot listen on " + url);
    }
  }

  @Test
  void serverSettings_set_takeEffect() {
    TestCluster.Builder builder =
        TestCluster.builder().set("max-key-bytes", "4").set("auto-compaction-mode", "revision");
    try (TestCluster kvorum = builder.start();
        JetcdClient client = JetcdClient.of(kvorum.leader())) {
      Calls.put(kvorum.leader(), "key", "value");

      assertThatThrownBy(() -> client.put("long key", "value").join())
          .hasMessageContaining("too large");
    }
  }

  @Test
  void directoryInUse_started_failsAndLeavesItsOwnerRunning() {
    try (DurableMember owner = durable().start();
        JetcdClient client = JetcdClient.of(owner.endpoint())) {
      assertThatExceptionOfType(EmbeddedException.class)
          .isThrownBy(durable().dataDirectory(directory.resolve("."))::start)
          .withMessageContaining("data directory is in use by another member in this JVM");

      client.put("key", "value").join();
    }
  }

  @Test
  void closedCluster_called_rejectsEverythingButCloseAndAccessors() {
    TestCluster kvorum = TestCluster.start();
    TestMember member = kvorum.leader();
    Fault fault = kvorum.raiseNoSpace();
    List<ThrowingCallable> calls = new ArrayList<>(faults(kvorum, member));
    calls.addAll(
        List.of(
            kvorum::endpoints,
            kvorum::members,
            kvorum::leader,
            kvorum::follower,
            kvorum::awaitLeader,
            kvorum::caCertificate,
            kvorum::sslContext,
            member::becomeLeader));

    kvorum.close();

    calls.forEach(call -> assertRejected(call, "has been closed"));
    assertThat(member.isRunning()).isFalse();
    fault.close();
    kvorum.close();
  }

  @Test
  void plainSingleMember_askedForWhatItLacks_saysWhatIsMissing() {
    try (TestCluster kvorum = TestCluster.start()) {
      TestMember member = kvorum.leader();

      assertRejected(member::isolate, "members(3)");
      assertRejected(kvorum::follower, "no follower");
      assertRejected(kvorum::caCertificate, "tls()");
      member.stop();
      assertRejected(kvorum::leader, "awaitLeader()");
      assertRejected(member::becomeLeader, "not running");
    }
  }

  @Test
  void conflictingSettings_started_areNamed() {
    Path pem = directory.resolve("any.pem");

    assertRejected(DurableMember.builder()::start, "requires dataDirectory()");
    assertRejected(durable().tls(pem, pem, pem)::start, HTTP + " conflicts with tls()");
    assertRejected(durable().clientUrl(HTTPS)::start, HTTPS + " requires tls()");
    assertRejected(durable().clientListenAddress(new InetSocketAddress(2379))::start, "fixed port");
    assertRejected(TestCluster.builder().members(3).clientUrl(HTTP)::start, "a single member");
  }

  @Test
  void beyondLoopbackWithoutTlsAndPassword_started_isRejected() {
    Path pem = directory.resolve("any.pem");
    URI plain = URI.create("http://0.0.0.0:0");

    for (DurableMember.Builder exposed :
        List.of(
            durable().clientUrl(plain),
            durable().peerUrl(plain),
            durable().clientUrl(plain).rootPassword("secret"),
            durable().peerUrl(URI.create("https://0.0.0.0:0")).tls(pem, pem, pem),
            durable().set("listen-client-urls", HTTP + ",http://[::]:0"),
            durable()
                .peerUrl(HTTPS)
                .tls(pem, pem, pem)
                .rootPassword("secret")
                .set("listen-client-http-urls", plain.toString()))) {
      assertRejected(exposed::start, "allowInsecure()");
    }
  }

  @Test
  void unclearBootstrap_started_isRejected() {
    URI url = URI.create("http://127.0.0.1:2380");
    Map<String, URI> members = Map.of("kvorum", url);

    assertRejected(durable().peerUrl(url)::start, "requires initialMembers() or join()");
    assertRejected(durable().initialMembers(members).name("b")::start, "must include b");
    assertRejected(durable().initialMembers(members).join(url)::start, "conflicts with join()");
    assertRejected(durable().initialMembers(members)::start, "peerUrl() conflicts");
    assertRejected(durable().peerListenAddress(new InetSocketAddress(2380))::start, "or join()");
  }

  @Test
  void invalidArguments_set_areRejected() {
    DurableMember.Builder builder = DurableMember.builder();
    List<ThrowingCallable> calls =
        List.of(
            () -> TestCluster.builder().members(0),
            () -> TestCluster.builder().members(8),
            () -> builder.name(" "),
            () -> builder.name("a,b"),
            () -> builder.rootPassword(""),
            () -> builder.rootPassword("x".repeat(73)),
            () -> builder.clientUrl(URI.create("localhost:2379")),
            () -> builder.clientUrl(URI.create("http://localhost")),
            () -> builder.peerUrl(URI.create("http://localhost:2380/path")),
            () -> builder.clientListenAddress(new InetSocketAddress(0)),
            () -> builder.join(),
            () -> builder.set("no-such-flag", "1"),
            () -> builder.set("max-txn-ops", "many"),
            () -> builder.set("log-level", "debug"),
            () -> builder.historyRetention(Duration.ZERO));

    calls.forEach(call -> assertThatIllegalArgumentException().isThrownBy(call));
  }
}
