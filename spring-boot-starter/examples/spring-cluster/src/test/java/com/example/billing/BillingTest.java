package com.example.billing;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.kvorum.client.KvorumClient;
import io.kvorum.testkit.KvorumTest;
import io.micrometer.core.instrument.MeterRegistry;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.health.contributor.HealthIndicator;
import org.springframework.boot.health.contributor.Status;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.integration.support.locks.LockRegistry;
import org.springframework.test.annotation.DirtiesContext;

@DirtiesContext
@SpringBootTest(properties = {"kvorum.instance-name=a", "billing.statement-interval=100ms"})
@KvorumTest(endpointsProperty = "kvorum.endpoints")
class BillingTest {
  private static final Duration TIMEOUT = Duration.ofMinutes(2);

  @Test
  void numbersInvoices(@Autowired Invoices invoices) throws InterruptedException {
    assertThat(invoices.issue()).isEqualTo("invoices/00000001");
    assertThat(invoices.issue()).isEqualTo("invoices/00000002");
  }

  @Test
  void issuesStatements(@Autowired KvorumClient client) {
    await().atMost(TIMEOUT).until(() -> client.countPrefix("statements/") > 0);
  }

  @Test
  void hasALockRegistry(@Autowired LockRegistry<?> locks) throws InterruptedException {
    assertThat(locks.executeLocked("key", () -> "result")).isEqualTo("result");
  }

  @Test
  void reportsHealthAndMetrics(
      @Autowired HealthIndicator kvorumHealthIndicator, @Autowired MeterRegistry meters) {
    await()
        .atMost(TIMEOUT)
        .until(() -> kvorumHealthIndicator.health().getStatus().equals(Status.UP));
    await().atMost(TIMEOUT).until(() -> meters.get("kvorum.election.leader").gauge().value() == 1);
    assertThat(meters.get("kvorum.client.calls").timers()).isNotEmpty();
  }
}
