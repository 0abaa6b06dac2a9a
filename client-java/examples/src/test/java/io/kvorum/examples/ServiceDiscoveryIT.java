package io.kvorum.examples;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.kvorum.client.KeyValue;
import io.kvorum.client.KvorumClient;
import io.kvorum.embedded.TestCluster;
import io.kvorum.embedded.TestMember;
import io.kvorum.testkit.KvorumTest;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("full")
@KvorumTest(members = 3)
class ServiceDiscoveryIT {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);

  private final ExecutorService processes = Executors.newCachedThreadPool();
  private final List<String> output = new CopyOnWriteArrayList<>();

  @AfterEach
  void stopProcesses() throws InterruptedException {
    processes.shutdownNow();
    assertThat(processes.awaitTermination(TIMEOUT.toSeconds(), TimeUnit.SECONDS)).isTrue();
  }

  @Test
  void servers_comeAndGoUnderFaults_callsFollowThem(TestCluster kvorum) {
    try (KvorumClient client = KvorumClient.connect(kvorum.endpoints())) {
      Future<?> ada = start(kvorum, own -> ServiceDiscovery.serve(own, "ada"));
      var unused = start(kvorum, own -> ServiceDiscovery.call(own, output::add));
      awaitOnly("Hello from ada");

      KeyValue<String, String> first = client.get("services/greeter/ada").orElseThrow();
      kvorum.expireLease(first.leaseId().orElseThrow());
      await()
          .atMost(TIMEOUT)
          .ignoreExceptions()
          .until(() -> client.get("services/greeter/ada"), Optional::isPresent);

      TestMember leader = kvorum.awaitLeader();
      leader.crash();
      kvorum.awaitLeader();
      kvorum.loseNextResponse();
      unused = start(kvorum, own -> ServiceDiscovery.serve(own, "bob"));
      awaitOnly("Hello from ada", "Hello from bob");

      kvorum.members().stream().filter(member -> !member.equals(leader)).forEach(TestMember::crash);
      awaitOnly("Hello from ada", "Hello from bob");

      kvorum.members().forEach(TestMember::restart);
      kvorum.awaitLeader();
      ada.cancel(true);
      awaitOnly("Hello from bob");
      await()
          .atMost(TIMEOUT)
          .ignoreExceptions()
          .until(() -> client.get("services/greeter/ada"), Optional::isEmpty);
    }
  }

  /// Waits for four consecutive new lines that consist of exactly the given ones.
  private void awaitOnly(String... lines) {
    int start = output.size();
    await()
        .atMost(TIMEOUT)
        .untilAsserted(() -> {
          List<String> all = List.copyOf(output);
          assertThat(all).hasSizeGreaterThanOrEqualTo(start + 4);
          assertThat(Set.copyOf(all.subList(all.size() - 4, all.size()))).containsOnly(lines);
        });
  }

  private Future<?> start(TestCluster kvorum, Program program) {
    return processes.submit(() -> {
      try (KvorumClient client =
          KvorumClient.builder(kvorum.endpoints()).timeout(TIMEOUT).build()) {
        program.run(client);
      }
      return null;
    });
  }

  private interface Program {
    void run(KvorumClient client) throws Exception;
  }
}
