package io.kvorum.server;

import static io.kvorum.common.PortReservations.loopbackPort;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.client.core.RpcClient;
import io.kvorum.server.config.MemberConfig.TlsConfig;
import io.kvorum.server.member.StartupException;
import io.kvorum.server.transport.tls.TestCa;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests clusters whose peer URLs use TLS or are unreachable.
@Tag("slow")
class PeerUrlsIT {
  @TempDir private Path directory;
  private final Map<EmbeddedMember, KvorumServer> running = new HashMap<>();
  private EmbeddedMember first;
  private EmbeddedMember second;

  @BeforeEach
  void choosePorts() throws IOException {
    first = EmbeddedMember.in(directory, "first");
    second = EmbeddedMember.in(directory, "second");
  }

  @AfterEach
  void stop() {
    running.values().forEach(KvorumServer::close);
    running.keySet().forEach(member -> assertThat(member.exitCodes()).isEmpty());
  }

  private static KvorumServer.Builder builder(EmbeddedMember member) {
    return member.builder(List.of(member));
  }

  private void start(EmbeddedMember member, KvorumServer.Builder builder) throws StartupException {
    running.put(member, builder.start());
  }

  /// Starts members that depend on each other to become ready.
  private void startTogether(Map<EmbeddedMember, KvorumServer.Builder> builders) throws Exception {
    try (ExecutorService starters = Executors.newCachedThreadPool()) {
      Map<EmbeddedMember, Future<KvorumServer>> starting = new HashMap<>();
      builders.forEach((member, builder) -> starting.put(member, starters.submit(builder::start)));
      for (Map.Entry<EmbeddedMember, Future<KvorumServer>> one : starting.entrySet()) {
        running.put(one.getKey(), one.getValue().get(120, TimeUnit.SECONDS));
      }
    }
  }

  private void stop(EmbeddedMember member) {
    Objects.requireNonNull(running.remove(member)).close();
  }

  private static RpcClient clientOf(EmbeddedMember member) {
    return RpcClient.of("http://127.0.0.1:" + member.clientPort());
  }

  private static void put(EmbeddedMember at, String value) {
    try (RpcClient client = clientOf(at)) {
      var _ = client.kv().put("key", value).join();
    }
  }

  private static String get(EmbeddedMember at) {
    try (RpcClient client = clientOf(at)) {
      return client.kv().get("key").join().getKvs(0).getValue().toStringUtf8();
    }
  }

  private static String unreachableUrl() throws IOException {
    return "http://127.0.0.1:" + loopbackPort();
  }

  private static Map.Entry<String, List<URI>> entry(EmbeddedMember member, String url) {
    return Map.entry(member.name(), List.of(URI.create(url)));
  }

  @Test
  void memberWithUnreachableUrl_participatesInCluster() throws Exception {
    EmbeddedMember hidden = EmbeddedMember.in(directory, "hidden");
    String dead = unreachableUrl();
    var initial =
        Map.ofEntries(
            entry(first, first.peerUrl()), entry(second, second.peerUrl()), entry(hidden, dead));

    startTogether(
        Map.of(
            first,
            builder(first)
                .set("initial-cluster", EmbeddedMember.initialCluster(initial))
                .set("bootstrap-with-quorum", "true"),
            second,
            builder(second)
                .set("initial-cluster", EmbeddedMember.initialCluster(initial))
                .set("bootstrap-with-quorum", "true"),
            hidden,
            builder(hidden)
                .set("initial-cluster", EmbeddedMember.initialCluster(initial))
                .set("initial-advertise-peer-urls", dead)));

    put(hidden, "from the hidden member");
    assertThat(get(first)).isEqualTo("from the hidden member");
    stop(first);
    put(second, "with the vote of the hidden member");
    assertThat(get(hidden)).isEqualTo("with the vote of the hidden member");
  }

  @Test
  void memberWithUnreachableUrl_joins_receivesSnapshot() throws Exception {
    start(first, builder(first));
    put(first, "old");
    String dead = unreachableUrl();
    try (RpcClient client = clientOf(first)) {
      var _ = client.members().add(List.of(dead)).join();
    }

    start(
        second,
        builder(second)
            .set(
                "initial-cluster",
                EmbeddedMember.initialCluster(
                    Map.ofEntries(entry(first, first.peerUrl()), entry(second, dead))))
            .set("initial-advertise-peer-urls", dead)
            .set("initial-cluster-state", "existing"));

    assertThat(get(second)).isEqualTo("old");
    put(second, "new");
    assertThat(get(first)).isEqualTo("new");
  }

  @Test
  void tlsUrls_memberJoins_receivesData() throws Exception {
    joinAt(httpsUrl(first.peerPort()), httpsUrl(second.peerPort()));
  }

  @Test
  void tlsUnixSockets_memberJoins_receivesData() throws Exception {
    joinAt("unixs://" + directory.resolve("a.sock"), "unixs://" + directory.resolve("b.sock"));
  }

  private void joinAt(String firstUrl, String secondUrl) throws Exception {
    TlsFlags certificates = certificates();
    start(
        first,
        flagsForUrl(first, firstUrl)
            .setAll(certificates.forPeers())
            .set(
                "initial-cluster",
                EmbeddedMember.initialCluster(Map.ofEntries(entry(first, firstUrl)))));
    put(first, "old");
    try (RpcClient client = clientOf(first)) {
      var _ = client.members().add(List.of(secondUrl)).join();
    }

    start(
        second,
        flagsForUrl(second, secondUrl)
            .setAll(certificates.forPeers())
            .set(
                "initial-cluster",
                EmbeddedMember.initialCluster(
                    Map.ofEntries(entry(first, firstUrl), entry(second, secondUrl))))
            .set("initial-cluster-state", "existing"));

    assertThat(get(second)).isEqualTo("old");
    put(second, "new");
    assertThat(get(first)).isEqualTo("new");
    assertThat(metricsOf(second)).contains("kvorum_certificate_expiry_days{endpoint=\"peer\"} ");
  }

  @Test
  void autoTlsMembers_formCluster() throws Exception {
    String firstUrl = httpsUrl(first.peerPort());
    String secondUrl = httpsUrl(second.peerPort());
    var initial = Map.ofEntries(entry(first, firstUrl), entry(second, secondUrl));

    startTogether(
        Map.of(
            first,
                flagsForUrl(first, firstUrl)
                    .setAll(TlsFlags.selfSigned().forPeers())
                    .set("initial-cluster", EmbeddedMember.initialCluster(initial)),
            second,
                flagsForUrl(second, secondUrl)
                    .setAll(TlsFlags.selfSigned().forPeers())
                    .set("initial-cluster", EmbeddedMember.initialCluster(initial))));

    put(first, "value");
    assertThat(get(second)).isEqualTo("value");
  }

  private static KvorumServer.Builder flagsForUrl(EmbeddedMember member, String peerUrl) {
    return builder(member).set("listen-peer-urls", peerUrl);
  }

  private static String metricsOf(EmbeddedMember member) throws Exception {
    URI uri = URI.create("http://127.0.0.1:" + member.clientPort() + "/metrics");
    try (HttpClient http = HttpClient.newHttpClient()) {
      return http.send(HttpRequest.newBuilder(uri).build(), HttpResponse.BodyHandlers.ofString())
          .body();
    }
  }

  /// Restarts the members and changes their URLs one at a time.
  @Test
  void runningCluster_migratesToTlsUrls() throws Exception {
    List<EmbeddedMember> both = List.of(first, second);
    startTogether(Map.of(first, first.builder(both), second, second.builder(both)));
    TlsFlags certificates = certificates();
    Map<EmbeddedMember, String> encrypted =
        Map.of(first, httpsUrl(loopbackPort()), second, httpsUrl(loopbackPort()));

    for (Map.Entry<EmbeddedMember, String> one : encrypted.entrySet()) {
      EmbeddedMember member = one.getKey();
      stop(member);
      start(
          member,
          builder(member)
              .setAll(certificates.forPeers())
              .set("listen-peer-urls", member.peerUrl() + "," + one.getValue()));
      changeUrls(member, member.peerUrl(), one.getValue());
    }
    encrypted.forEach(PeerUrlsIT::changeUrls);
    for (Map.Entry<EmbeddedMember, String> one : encrypted.entrySet()) {
      stop(one.getKey());
      start(
          one.getKey(), flagsForUrl(one.getKey(), one.getValue()).setAll(certificates.forPeers()));
    }

    put(first, "encrypted");
    assertThat(get(second)).isEqualTo("encrypted");
  }

  /// With two members, every write needs the connection between them.
  @Test
  void peerUrls_updatedToTlsBeforeEachRestart_clusterServesAfterEachStep() throws Exception {
    List<EmbeddedMember> both = List.of(first, second);
    startTogether(Map.of(first, first.builder(both), second, second.builder(both)));
    TlsFlags certificates = certificates();

    for (EmbeddedMember member : both) {
      String url = member.peerUrl().replace("http:", "https:");
      changeUrls(member, url);
      put(first, "updated " + url);
      assertThat(get(second)).isEqualTo("updated " + url);

      stop(member);
      start(member, flagsForUrl(member, url).setAll(certificates.forPeers()));
      put(first, "restarted " + url);
      assertThat(get(second)).isEqualTo("restarted " + url);
    }
  }

  private static void changeUrls(EmbeddedMember member, String... urls) {
    try (RpcClient client = clientOf(member)) {
      long id =
          client.members().list().join().getMembersList().stream()
              .filter(known -> known.getName().equals(member.name()))
              .findFirst()
              .orElseThrow()
              .getID();
      var _ = client.members().update(id, List.of(urls)).join();
    }
  }

  private static String httpsUrl(int port) {
    return "https://127.0.0.1:" + port;
  }

  /// All members here use the same certificate.
  private TlsFlags certificates() throws Exception {
    TestCa ca = new TestCa(directory.resolve("certificates"));
    TlsConfig.KeyPair issued = ca.issue("member", "127.0.0.1", "localhost");
    return TlsFlags.of(issued.certificate(), issued.key()).withTrustedCa(ca.certificate());
  }
}
