package io.kvorum.spring;

import static io.kvorum.spring.Instances.eventually;
import static java.util.Objects.requireNonNull;
import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.client.KvorumClient;
import io.kvorum.spring.Instances.Launch;
import io.netty.pkitesting.CertificateBuilder;
import io.netty.pkitesting.X509Bundle;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.locks.Lock;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.availability.ApplicationAvailabilityBean;
import org.springframework.boot.availability.LivenessState;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.integration.support.locks.LockRegistry;
import org.springframework.util.FileSystemUtils;

/// Runs instances that form a cluster among themselves. The example `spring-cluster` adds faults.
@Tag("slow")
class EmbeddedClusterIT {
  private static final InetAddress LOOPBACK = InetAddress.getLoopbackAddress();
  private static final List<String> THREE = List.of("a", "b", "c");

  @TempDir private Path directory;
  private final Instances instances = new Instances();
  private final List<String> properties = new ArrayList<>();
  private final Map<String, Integer> ports = new TreeMap<>();
  private int nextPort = ThreadLocalRandom.current().nextInt(20_000, 30_000);

  @AfterEach
  void close() {
    instances.close();
  }

  private List<String> propertiesOf(String name) {
    List<String> own = new ArrayList<>(properties);
    own.add("kvorum.embedded.data-directory=" + directory.resolve(name));
    return own;
  }

  private ConfigurableApplicationContext start(String name) {
    return instances.start(name, propertiesOf(name), ApplicationAvailabilityBean.class);
  }

  private Launch launch(String name) {
    return instances.launch(name, propertiesOf(name));
  }

  /// Lists the members for the instances that start from now on, which do not wait for them.
  private void listMembers(List<String> names) {
    properties.add("kvorum.embedded.startup-timeout=0s");
    properties.add(
        "kvorum.embedded.members="
            + names.stream().map(name -> name + "=127.0.0.1:" + port(name)).collect(joining(",")));
  }

  private int port(String name) {
    return ports.computeIfAbsent(name, _ -> freePorts());
  }

  private Map<String, Launch> bootstrapWithAuth() {
    properties.add("kvorum.embedded.root-password=secret");
    properties.add("kvorum.allow-plaintext-credentials=true");
    listMembers(THREE);
    Map<String, Launch> running = new TreeMap<>();
    THREE.forEach(name -> running.put(name, launch(name)));
    running.values().forEach(Launch::awaitReady);
    return running;
  }

  private void rollOut(Map<String, Launch> running, List<String> members) {
    listMembers(members);
    running.replaceAll((name, old) -> {
      old.context().close();
      Launch next = launch(name);
      next.awaitReady();
      return next;
    });
  }

  private static KvorumClient client(Launch instance) {
    return instance.context().getBean(KvorumClient.class);
  }

  @Test
  @Tag("full")
  void ephemeralDisks_rolloutWaitsForReadiness_keepsTheQuorum() throws IOException {
    Map<String, Launch> running = bootstrapWithAuth();
    client(requireNonNull(running.get("a"))).put("key", "value");

    for (String name : THREE) {
      requireNonNull(running.get(name)).context().close();
      FileSystemUtils.deleteRecursively(directory.resolve(name));
      running.put(name, launch(name));
      eventually(requireNonNull(running.get(name))::isReady);
      assertThat(
              requireNonNull(running.get(name)).context().getBean(InstanceMember.class).isRunning())
          .isTrue();
      new Operator(port(name), "secret").assertVoters(3);
    }

    assertThat(client(requireNonNull(running.get("a"))).get("key")).isPresent();
  }

  @Test
  @Tag("full")
  void twoMembers_quorumGainedAndLost_isAlwaysLiveAndStaysReady() {
    listMembers(List.of("a", "b"));
    Launch a = launch("a");
    eventually(() -> a.availability().getLivenessState() == LivenessState.CORRECT);
    assertThat(a.isReady()).isFalse();
    Launch b = launch("b");
    a.awaitReady();

    b.context().close();

    assertThat(health(a.context()).failure()).isPresent();
    assertThat(a.isReady()).isTrue();
    assertThat(a.availability().getLivenessState()).isEqualTo(LivenessState.CORRECT);
  }

  /// Follows the steps in the guide.
  @Test
  @Tag("full")
  void threeMembers_grownToFiveAndShrunk_keepTheirData() {
    Map<String, Launch> running = bootstrapWithAuth();
    client(requireNonNull(running.get("a"))).put("key", "value");
    Operator operator = new Operator(port("a"), "secret");
    Map<String, String> added = new TreeMap<>();

    rollOut(running, List.of("a", "b", "c", "d", "e"));
    for (String name : List.of("d", "e")) {
      running.put(name, launch(name));
      added.put(name, operator.addLearner(port(name) + 1));
      assertThat(requireNonNull(running.get(name)).isReady()).isFalse();
      operator.promote(requireNonNull(added.get(name)));
      requireNonNull(running.get(name)).awaitReady();
    }
    operator.assertVoters(5);
    assertThat(client(requireNonNull(running.get("e"))).get("key")).isPresent();

    for (String name : List.of("e", "d")) {
      requireNonNull(running.remove(name)).context().close();
      operator.remove(requireNonNull(added.get(name)));
    }
    rollOut(running, THREE);
    operator.assertVoters(3);
    assertThat(client(requireNonNull(running.get("a"))).get("key")).isPresent();
  }

  @Test
  @Tag("full")
  void member_droppedFromTheList_failsToStart() {
    listMembers(List.of("a"));
    Launch a = launch("a");
    a.awaitReady();
    a.context().close();

    listMembers(List.of("b"));

    assertThatThrownBy(() -> start("a")).hasStackTraceContaining("has a member's data");
  }

  @Test
  @Tag("full")
  void allInterfacesWithoutSecurity_started_failsUnlessWaived() {
    listMembers(List.of("a"));
    properties.add("kvorum.embedded.listen-address=0.0.0.0");

    assertThatThrownBy(launch("a")::awaitReady)
        .hasStackTraceContaining("kvorum.embedded.allow-insecure");

    properties.add("kvorum.embedded.allow-insecure=true");
    launch("a").awaitReady();
  }

  @Test
  @Tag("full")
  void allInterfacesWithTlsAndPassword_started_rejectsAnonymousClients() throws Exception {
    listMembers(List.of("a"));
    addTls();
    KvorumClient anonymous = start("b").getBean(KvorumClient.class);
    properties.add("kvorum.embedded.listen-address=0.0.0.0");
    properties.add("kvorum.embedded.root-password=secret");

    Launch a = launch("a");
    a.awaitReady();

    client(a).put("key", "value");
    assertThatThrownBy(() -> anonymous.get("key")).hasStackTraceContaining("user name is empty");
  }

  @Test
  @Tag("full")
  void wrongRootPassword_started_failsInsteadOfBecomingReady() throws Exception {
    listMembers(List.of("a"));
    addTls();
    properties.add("kvorum.embedded.root-password=secret");
    launch("a").awaitReady();

    properties.remove("kvorum.embedded.root-password=secret");
    properties.add("kvorum.embedded.root-password=edited");

    assertThatThrownBy(() -> launch("b").awaitReady())
        .hasStackTraceContaining("the cluster rejects kvorum.embedded.root-password");
  }

  @Test
  @Tag("full")
  void clientWithCredentials_authTurnedOnLater_keepsWorking() {
    listMembers(List.of("a"));
    properties.addAll(
        List.of(
            "kvorum.username=root",
            "kvorum.password=secret",
            "kvorum.allow-plaintext-credentials=true"));
    Map<String, Launch> running = new TreeMap<>(Map.of("a", launch("a")));
    KvorumClient client = start("b").getBean(KvorumClient.class);
    client.put("key", "value");

    properties.add("kvorum.embedded.root-password=secret");
    rollOut(running, List.of("a"));

    assertThat(client.get("key")).isPresent();
  }

  @Test
  @Tag("full")
  void threeMembersWithTls_startedOneByOne_shareLocksWithAFurtherInstance() throws Exception {
    properties.add(
        "kvorum.embedded.members=a=127.0.0.1:%d,b=127.0.0.1:%d,c=127.0.0.1:%d"
            .formatted(freePorts(), freePorts(), freePorts()));
    properties.add("kvorum.embedded.startup-timeout=0s");
    addTls();

    var a = start("a");
    assertThat(health(a).failure()).get().asString().contains("is starting");
    for (var member : List.of(a, start("b"), start("c"))) {
      eventually(() -> health(member).failure().isEmpty());
    }
    var d = start("d");

    assertThat(d.getBeansOfType(InstanceMember.class)).isEmpty();
    Lock onMember = a.getBean(LockRegistry.class).obtain("orders");
    Lock onClient = d.getBean(LockRegistry.class).obtain("orders");
    assertThat(onMember.tryLock()).isTrue();
    assertThat(onClient.tryLock(1, MILLISECONDS)).isFalse();
    a.close();
    assertThat(onClient.tryLock(120_000, MILLISECONDS)).isTrue();
    onClient.unlock();
  }

  @Test
  void singleMember_restarted_keepsItsDataAndHasReleasedItsLocks() throws IOException {
    properties.add("kvorum.embedded.members=a=localhost:" + freePorts());
    properties.add("kvorum.embedded.listen-address=127.0.0.1");
    properties.add("kvorum.embedded.startup-timeout=2m");
    properties.add("kvorum.session-ttl=1h");
    try (var first = start("a")) {
      assertThat(first.getBean(InstanceMember.class).isRunning()).isTrue();
      first.getBean(KvorumClient.class).put("key", "value");
      assertThat(first.getBean(LockRegistry.class).obtain("orders").tryLock()).isTrue();
    }

    KvorumClient client = start("a").getBean(KvorumClient.class);

    assertThat(client.get("key")).isPresent();
    assertThat(client.tryLock("locks/orders", Duration.ZERO)).isPresent();
  }

  @Test
  void settingsInEnvironmentVariables_started_overrideTheProperties() {
    properties.add("kvorum.embedded.members=a=127.0.0.1:" + freePorts());
    properties.add("kvorum.embedded.startup-timeout=2m");
    properties.add("kvorum.embedded.settings.max-key-bytes=1000");
    properties.add("kvorum.embedded.settings.auto-replace=false"); // skips the wait for peers
    Map<String, Object> variables =
        Map.of(
            "KVORUM_EMBEDDED_SETTINGS_MAXKEYBYTES", "5",
            "KVORUM_EMBEDDED_SETTINGS_MAX_REQUEST_BYTES", "2000");

    KvorumClient client =
        instances.start("a", propertiesOf("a"), variables).getBean(KvorumClient.class);

    client.put("short", "value");
    assertThatThrownBy(() -> client.put("longer", "value")).hasMessageContaining("key");
    assertThatThrownBy(() -> client.put("short", "v".repeat(2000)))
        .hasMessageContaining("too large");
  }

  @Test
  void portInUse_started_fails() throws IOException {
    int port = freePorts();
    properties.add("kvorum.embedded.members=a=127.0.0.1:" + port);
    properties.add("kvorum.embedded.startup-timeout=2m");
    try (var _ = new ServerSocket(port, 1, LOOPBACK)) {
      assertThatThrownBy(() -> start("a")).hasStackTraceContaining("cannot listen on");
    }
  }

  @Test
  void runningMember_losesItsDisk_breaksLivenessAndHealth() throws IOException {
    properties.add("kvorum.embedded.members=a=127.0.0.1:" + freePorts());
    properties.add("kvorum.embedded.startup-timeout=2m");
    var a = start("a");

    Files.move(directory.resolve("a"), directory.resolve("moved"));
    Files.createDirectory(directory.resolve("a"));

    var availability = a.getBean(ApplicationAvailabilityBean.class);
    eventually(() -> availability.getState(LivenessState.class) == LivenessState.BROKEN);
    assertThat(health(a).failure()).isEqualTo(a.getBean(InstanceMember.class).failure());
  }

  @Test
  void memberWaitingForItsPeers_applicationStops_releasesItsPort() throws IOException {
    int port = freePorts();
    properties.add("kvorum.embedded.members=a=127.0.0.1:" + port + ",b=127.0.0.1:" + freePorts());
    properties.add("kvorum.embedded.startup-timeout=200ms");

    start("a").close();

    new ServerSocket(port, 1, LOOPBACK).close();
  }

  @Test
  void memberWithoutDataDirectory_started_fails() {
    assertThatThrownBy(() -> instances.start("a", List.of("kvorum.embedded.members=a.example")))
        .hasStackTraceContaining("requires kvorum.embedded.data-directory");
  }

  private static HealthCheck health(ConfigurableApplicationContext context) {
    return new HealthCheck(
        context.getBean(KvorumClient.class),
        Duration.ofSeconds(10),
        Optional.of(context.getBean(InstanceMember.class)),
        Optional.empty());
  }

  private void addTls() throws Exception {
    X509Bundle ca =
        new CertificateBuilder().subject("CN=ca").setIsCertificateAuthority(true).buildSelfSigned();
    X509Bundle instance =
        new CertificateBuilder()
            .subject("CN=instance")
            .addSanIpAddress("127.0.0.1")
            .addExtendedKeyUsageServerAuth()
            .addExtendedKeyUsageClientAuth()
            .buildIssuedBy(ca);
    addTlsFile("certificate", instance.getCertificatePEM());
    addTlsFile("private-key", instance.getPrivateKeyPEM());
    addTlsFile("trusted-cas", ca.getCertificatePEM());
  }

  private void addTlsFile(String name, String pem) throws IOException {
    Path file = Files.writeString(directory.resolve(name + ".pem"), pem);
    properties.add("kvorum.embedded.tls." + name + "=" + file);
  }

  /// Returns the first of two adjacent free ports, below the range that the system assigns.
  private int freePorts() {
    while (true) {
      nextPort += 2;
      try (var _ = new ServerSocket(nextPort, 1, LOOPBACK);
          var _ = new ServerSocket(nextPort + 1, 1, LOOPBACK)) {
        return nextPort;
      } catch (IOException inUse) {
        // Try the next pair.
      }
    }
  }
}
