package io.kvorum.examples;

import static java.util.stream.Collectors.joining;
import static java.util.stream.Collectors.toMap;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.kvorum.client.KeyValue;
import io.kvorum.client.KvorumClient;
import io.kvorum.embedded.Fault;
import io.kvorum.embedded.TestCluster;
import io.kvorum.testkit.KvorumTest;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Comparator;
import java.util.Map;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("full")
@KvorumTest
class ControllerIT {
  private static final Duration TIMEOUT = Duration.ofMinutes(2);
  private static final ConditionFactory EVENTUALLY =
      await().pollInterval(Duration.ofMillis(10)).atMost(TIMEOUT);

  private final ExecutorService processes = Executors.newVirtualThreadPerTaskExecutor();
  private String endpoints;
  private KvorumClient client;

  @BeforeEach
  void connect(TestCluster kvorum) {
    endpoints = kvorum.endpoints().stream().map(URI::toString).collect(joining(","));
    client = KvorumClient.builder(endpoints).timeout(TIMEOUT).build();
  }

  @AfterEach
  void stop() {
    processes.shutdownNow();
    processes.close();
    client.close();
  }

  private Future<?> startController() {
    return processes.submit(() -> {
      Controller.main(new String[] {endpoints});
      return true;
    });
  }

  private void awaitStatuses(Map<String, String> expected) {
    EVENTUALLY.untilAsserted(() ->
        assertThat(
                client.scanPrefix("apps/").stream()
                    .filter(kv -> kv.key().endsWith("/status"))
                    .collect(toMap(kv -> kv.key().split("/", -1)[1], KeyValue::value)))
            .isEqualTo(expected));
  }

  @Test
  void twoControllers_faults_keepReconciling(TestCluster kvorum) {
    client.put("apps/web/spec", "v1");
    client.put("apps/orphan/status", "running v0");
    Future<?> first = startController();
    awaitStatuses(Map.of("web", "running v1"));
    var _ = startController();
    EVENTUALLY.until(() -> client.countPrefix("controller/") == 2);

    first.cancel(true);
    client.put("apps/db/spec", "v2");
    awaitStatuses(Map.of("web", "running v1", "db", "running v2"));

    EVENTUALLY.ignoreExceptions().untilAsserted(() -> expireLeader(kvorum));
    client.put("apps/web/spec", "v3");
    awaitStatuses(Map.of("web", "running v3", "db", "running v2"));

    kvorum.leader().crash();
    kvorum.members().getFirst().restart();
    EVENTUALLY.ignoreExceptions().untilAsserted(() -> client.delete("apps/db/spec"));
    kvorum.compact();
    awaitStatuses(Map.of("web", "running v3"));
  }

  private void expireLeader(TestCluster kvorum) {
    kvorum.expireLease(
        client.scanPrefix("controller/").stream()
            .min(Comparator.comparingLong(KeyValue::createRevision))
            .orElseThrow()
            .leaseId()
            .orElseThrow());
  }

  @Test
  void controller_writeFails_retriesIt(TestCluster kvorum) {
    client.put("apps/web/spec", "v1");
    client.put("apps/db/spec", "v2");
    var _ = startController();
    awaitStatuses(Map.of("web", "running v1", "db", "running v2"));

    try (Fault _ = kvorum.raiseNoSpace()) {
      client.delete("apps/web/status");
      // The controller can still delete, so this shows that it has attempted the earlier write.
      client.delete("apps/db/spec");
      awaitStatuses(Map.of());
    }

    awaitStatuses(Map.of("web", "running v1"));
  }

  @Test
  void controller_statusIsCurrent_doesNotRewriteIt() {
    client.put("apps/web/spec", "v1");
    var _ = startController();
    awaitStatuses(Map.of("web", "running v1"));

    // The event for the first status is ahead of the one for the last spec in the work queue.
    client.put("apps/db/spec", "v2");
    awaitStatuses(Map.of("web", "running v1", "db", "running v2"));

    assertThat(client.get("apps/web/status").orElseThrow().version()).isEqualTo(1);
  }

  @Test
  void source_withoutImportsCommentsAndBlankLines_hasAtMost25Lines() throws IOException {
    Path source =
        Path.of(System.getProperty("kvorum.root", "."))
            .resolve("client-java/examples/src/main/java/io/kvorum/examples/Controller.java");

    assertThat(Files.readAllLines(source))
        .filteredOn(line -> !line.matches("import .*| *(//.*)?"))
        .hasSizeLessThanOrEqualTo(25);
  }
}
