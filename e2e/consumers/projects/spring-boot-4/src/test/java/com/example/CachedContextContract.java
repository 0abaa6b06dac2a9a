package com.example;

import static org.awaitility.Awaitility.await;

import io.kvorum.client.KvorumClient;
import io.kvorum.spring.KvorumAutoConfiguration;
import io.kvorum.spring.LeaderElection;
import io.kvorum.spring.LeaderOnly;
import io.kvorum.testkit.KvorumTest;
import java.time.Duration;
import org.junit.jupiter.api.RepeatedTest;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.test.context.ContextConfiguration;
import org.springframework.test.context.TestPropertySource;

/// The guide's recipe for tests. The subclasses differ in their properties, so Spring caches a
/// context for each, and whichever runs second must not have to compete with the first.
@KvorumTest(endpointsProperty = "kvorum.endpoints")
@ContextConfiguration(classes = CachedContextContract.Job.class)
@TestPropertySource(properties = "kvorum.election=cached")
abstract class CachedContextContract {
  @RepeatedTest(5)
  void scheduledJob_afterTheReset_runsInThisContext(
      @Autowired KvorumClient client, @Value("${kvorum.instance-name}") String instance) {
    await().atMost(Duration.ofMinutes(1)).until(() -> client.get(instance).isPresent());
  }

  @EnableScheduling
  @ImportAutoConfiguration(KvorumAutoConfiguration.class)
  static class Job {
    @Autowired private KvorumClient client;
    @Autowired private LeaderElection election;

    @Value("${kvorum.instance-name}")
    private String instance;

    @Scheduled(fixedDelay = 100)
    @LeaderOnly
    void run() {
      client.fencedBy(election.permit()).put(instance, "ran");
    }
  }
}
