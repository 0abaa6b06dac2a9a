package com.example.greeter;

import static java.util.Objects.requireNonNull;
import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.kvorum.client.CallListener;
import io.kvorum.client.KvorumClient;
import io.kvorum.embedded.TestCertificate;
import io.kvorum.embedded.TestCluster;
import io.kvorum.embedded.TestMember;
import io.kvorum.embedded.TestUser;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.observation.Observation;
import io.micrometer.observation.ObservationRegistry;
import io.micrometer.tracing.Span;
import io.micrometer.tracing.Tracer;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;
import org.awaitility.core.ThrowingRunnable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.cloud.client.discovery.DiscoveryClient;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.web.client.RestClient;

/// Three replicas of the example, against three members with mutual TLS and authentication, through
/// the work of an ordinary month. No replica is restarted, except by the rollout.
@Tag("slow")
class GreeterIT {
  @AutoClose
  private final TestCluster kvorum =
      TestCluster.builder().members(3).clientCertificates().rootPassword("secret").start();

  private final TestUser user = kvorum.addUser("greeter", "first");
  private final KvorumClient operator = connectAsRoot();
  private final List<ConfigurableApplicationContext> replicas = new CopyOnWriteArrayList<>();
  private final RestClient http = RestClient.create();
  private final Path secrets;

  GreeterIT(@TempDir Path secrets) {
    this.secrets = secrets;
  }

  private KvorumClient connectAsRoot() {
    TestCertificate root = kvorum.clientCertificate("root");
    return KvorumClient.builder(kvorum.endpoints())
        .trustedCertificates(kvorum.caCertificate())
        .certificate(root.certificate(), root.privateKey())
        .timeout(Duration.ofMinutes(1))
        .build();
  }

  @AfterEach
  void stop() {
    replicas.parallelStream().forEach(ConfigurableApplicationContext::close);
    operator.close();
  }

  @Test
  void replicas_routineWork_keepFollowingTheStore() throws Exception {
    Stream.of("config/greeter/", "services/", "greeter/").forEach(user::grant);
    Files.writeString(secrets.resolve("password"), "first\n");
    installCertificates();
    operator.put("config/greeter/application.yaml", "greeting: {text: Hi, marks: 2}");
    Stream.of("a", "b", "c").map(this::start).forEach(replicas::add);
    assertThat(get(replicas.getFirst(), "/greeting")).isEqualTo("Hi!!");
    awaitRecovery("started");
    Path backup = kvorum.backup();

    callsAreTraced(replicas.getFirst());
    badValueIsRejected();
    rolloutFailsNoCall();

    user.changePassword("second");
    Files.writeString(secrets.resolve("password"), "second\n");
    awaitRecovery("new password");

    kvorum.rotateCa();
    installCertificates();
    awaitRecovery("new CA");

    kvorum.restore(backup);
    user.changePassword("second"); // the backup has the first one
    awaitGreeting("started");
    awaitRecovery("restored");
  }

  private void installCertificates() throws IOException {
    TestCertificate client = kvorum.clientCertificate("greeter");
    Files.write(secrets.resolve("ca.crt"), Files.readAllBytes(kvorum.caCertificate()));
    Files.write(secrets.resolve("client.crt"), Files.readAllBytes(client.certificate()));
    Files.write(secrets.resolve("client.key"), Files.readAllBytes(client.privateKey()));
  }

  private ConfigurableApplicationContext start(String name) {
    return new SpringApplicationBuilder(Greeter.class)
        .registerShutdownHook(false)
        .run(
            "--secrets=" + secrets,
            "--kvorum.endpoints="
                + kvorum.endpoints().stream().map(URI::toString).collect(joining(",")),
            "--kvorum.instance-name=" + name,
            "--kvorum.timeout=1m",
            "--server.address=127.0.0.1",
            "--server.port=0",
            "--spring.ssl.bundle.watch.file.quiet-period=300ms");
  }

  private static String port(ConfigurableApplicationContext replica) {
    return replica.getEnvironment().getRequiredProperty("local.server.port");
  }

  private String get(ConfigurableApplicationContext replica, String path) {
    return http.get()
        .uri("http://127.0.0.1:" + port(replica) + path)
        .retrieve()
        .requiredBody(String.class);
  }

  private static void eventually(ThrowingRunnable assertion) {
    await().atMost(Duration.ofMinutes(2)).ignoreExceptions().untilAsserted(assertion);
  }

  private void awaitGreeting(String text) {
    eventually(() ->
        assertThat(replicas).map(replica -> get(replica, "/greeting")).containsOnly(text + "!!"));
  }

  /// Waits until each replica has a new value, knows its peers, and is healthy, and one leads.
  private void awaitRecovery(String text) {
    eventually(() -> {
      operator.put("config/greeter/greeting.text", text);
      operator.delete("greeter/replicas");
    });
    awaitGreeting(text);
    eventually(() -> {
      for (ConfigurableApplicationContext replica : replicas) {
        assertThat(replica.getBean(DiscoveryClient.class).getInstances("greeter"))
            .map(instance -> "" + instance.getPort())
            .containsExactlyInAnyOrderElementsOf(replicas.stream().map(GreeterIT::port).toList());
        assertThat(get(replica, "/relay")).isEqualTo(text + "!!");
        assertThat(get(replica, "/actuator/health")).contains("UP");
      }
      assertThat(operator.get("greeter/replicas").orElseThrow().value()).isEqualTo("3");
    });
  }

  private static void callsAreTraced(ConfigurableApplicationContext replica) {
    Map<String, String> headers = new HashMap<>();
    Observation request =
        Observation.createNotStarted("request", replica.getBean(ObservationRegistry.class));

    request.observe(() -> {
      replica
          .getBean(CallListener.class)
          .onStart("method", headers::put)
          .onCall("method", Duration.ZERO, Optional.empty());
      Span span = requireNonNull(replica.getBean(Tracer.class).currentSpan());
      assertThat(headers.get("traceparent"))
          .contains(span.context().traceId())
          .doesNotContain(span.context().spanId());
    });

    MeterRegistry meters = replica.getBean(MeterRegistry.class);
    assertThat(
            meters
                .get("kvorum.client.calls")
                .tags("method", "etcdserverpb.KV/Txn", "result", "OK")
                .timer()
                .count())
        .isPositive();
    assertThat(
            meters
                .get("kvorum.client.cache.staleness")
                .tag("cache", "services/")
                .timeGauge()
                .value())
        .isZero();
  }

  private void badValueIsRejected() {
    operator.put("config/greeter/greeting.marks", "many");
    for (ConfigurableApplicationContext replica : replicas) {
      Gauge rejected = replica.getBean(MeterRegistry.class).get("kvorum.config.rejected").gauge();
      eventually(() -> assertThat(rejected.value()).isOne());
      assertThat(get(replica, "/greeting")).isEqualTo("started!!");
    }
    operator.delete("config/greeter/greeting.marks");
  }

  /// Each replica comes back on another port, while the next one calls its peers.
  private void rolloutFailsNoCall() {
    for (int i = 0; i < replicas.size(); i++) {
      int restarted = i;
      whileRelaying(
          replicas.get((i + 1) % replicas.size()),
          () -> {
            replicas.get(restarted).close();
            replicas.set(restarted, start("abc".substring(restarted, restarted + 1)));
          });
    }
    whileRelaying(replicas.getFirst(), () -> kvorum.members().forEach(TestMember::restart));
  }

  private void whileRelaying(ConfigurableApplicationContext caller, Runnable work) {
    CompletableFuture<Void> done = CompletableFuture.runAsync(work, Thread.ofPlatform()::start);
    try {
      do {
        assertThat(get(caller, "/relay")).isEqualTo("started!!");
        LockSupport.parkNanos(Duration.ofMillis(10).toNanos());
      } while (!done.isDone());
    } finally {
      done.join();
    }
  }
}
