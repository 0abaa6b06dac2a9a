package io.kvorum.spring;

import static io.kvorum.spring.Instances.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.client.DistributedLock;
import io.kvorum.client.KvorumClient;
import io.kvorum.client.Leadership;
import io.kvorum.embedded.TestCluster;
import io.kvorum.testkit.KvorumTest;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.context.ApplicationContext;
import org.springframework.context.event.EventListener;
import org.springframework.integration.leader.event.OnGrantedEvent;
import org.springframework.scheduling.annotation.Scheduled;

/// Runs the snippets of the guides that the example `spring-cluster` does not contain.
@Tag("full")
@KvorumTest
class GuidesIT {
  @AutoClose private final Instances instances = new Instances();

  private ApplicationContext start(TestCluster kvorum) {
    return instances.start(
        "a",
        List.of("kvorum.endpoints=" + kvorum.endpoints().getFirst(), "kvorum.election=scheduler"),
        Reports.class);
  }

  @Test
  void lock(TestCluster kvorum) {
    KvorumClient client = start(kvorum).getBean(KvorumClient.class);

    DistributedLock lock = client.getLock("locks/orders");
    lock.lock();
    try {
      client.fencedBy(lock.permit()).put("orders/17", "paid");
    } finally {
      lock.unlock();
    }

    assertThat(client.get("orders/17")).isPresent();
  }

  @Test
  void latch(TestCluster kvorum) {
    KvorumClient client = start(kvorum).getBean(KvorumClient.class);

    Leadership leadership = client.campaign("elections/indexer", "10.0.0.7");

    eventually(leadership::isLeader);
  }

  @Test
  void dailyJob_calledTwice_runsOnce(TestCluster kvorum) {
    Reports reports = start(kvorum).getBean(Reports.class);
    eventually(() -> reports.terms() == 1);

    reports.sendDailyReport();
    reports.sendDailyReport();

    assertThat(reports.sent()).isEqualTo(1);
  }

  static class Reports {
    private final AtomicInteger sent = new AtomicInteger();
    private final AtomicInteger terms = new AtomicInteger();
    private final LocalDate date = LocalDate.now(ZoneOffset.UTC);
    private final KvorumClient client;
    private final LeaderElection election;

    Reports(KvorumClient client, LeaderElection election) {
      this.client = client;
      this.election = election;
    }

    @Scheduled(cron = "0 */5 6-23 * * *")
    @LeaderOnly
    void sendDailyReport() {
      String done = "reports/" + today();
      if (client.get(done).isEmpty()) {
        sendReport();
        client.fencedBy(election.permit()).put(done, "sent");
      }
    }

    @EventListener
    void onGranted(OnGrantedEvent event) {
      startConsuming(event.getRole());
    }

    private void startConsuming(String role) {
      assertThat(role).isEqualTo("scheduler");
      terms.incrementAndGet();
    }

    private LocalDate today() {
      return date;
    }

    private void sendReport() {
      sent.incrementAndGet();
    }

    int sent() {
      return sent.get();
    }

    int terms() {
      return terms.get();
    }
  }
}
