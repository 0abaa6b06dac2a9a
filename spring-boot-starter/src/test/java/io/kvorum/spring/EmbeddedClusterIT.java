package io.kvorum.spring;

import static io.kvorum.spring.Instances.eventually;
import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.client.KvorumClient;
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
import java.util.Optional;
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

/// Runs instances that form a cluster among themselves. The example `spring-cluster` adds faults.
@Tag("slow")
class EmbeddedClusterIT {
  private static final InetAddress LOOPBACK = InetAddress.getLoopbackAddress();

  @TempDir private Path directory;
  private final Instances instances = new Instances();
  private final List<String> properties = new ArrayList<>();
  private int nextPort = ThreadLocalRandom.current().nextInt(20_000, 30_000);

  @AfterEach
  void close() {
    instances.close();
  }

  private ConfigurableApplicationContext start(String name) {
    List<String> own = new ArrayList<>(properties);
    own.add("kvorum.embedded.data-directory=" + directory.resolve(name));
    return instances.start(name, own, ApplicationAvailabilityBean.class);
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
