package io.kvorum.server.admission;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.server.admission.ConnectionAccount.ClientId;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class FairQueueTest {
  private final FairQueue<String> queue = new FairQueue<>();

  @Test
  void longBacklog_anotherTenantArrives_isServedImmediately() {
    add("greedy", 1, 100);
    serve(10, Map.of("greedy", 7L));

    add("modest", 2, 1);

    assertThat(serve(2, Map.of("greedy", 7L, "modest", 7L))).contains("modest");
  }

  @Test
  void twoBacklogs_oneTenTimesAsExpensive_shareByCost() {
    add("cheap", 1, 1_000);
    add("expensive", 2, 1_000);

    List<String> served = serve(110, Map.of("cheap", 30L, "expensive", 300L));

    assertThat(Collections.frequency(served, "expensive")).isBetween(9, 11);
  }

  @Test
  void tenantWithManyConnections_competes_getsOneShare() {
    for (int connection = 0; connection < 50; connection++) {
      add("many", connection, 10);
    }
    add("single", 99, 100);

    List<String> served = serve(100, Map.of("many", 30L, "single", 30L));

    assertThat(Collections.frequency(served, "single")).isBetween(49, 51);
  }

  @Test
  void connectionsOfOneTenant_oneHasBacklog_areServedRoundRobin() {
    for (int i = 0; i < 10; i++) {
      queue.add(client("root", 1), "first");
    }
    queue.add(client("root", 2), "second");

    assertThat(serve(2, Map.of("first", 30L, "second", 30L))).containsExactly("first", "second");
  }

  @Test
  void expensiveClient_sendsOneRequestAtATime_keepsItsDebt() {
    add("cheap", 1, 1_000);
    add("expensive", 2, 1);
    int expensiveServed = 0;

    for (int round = 0; round < 202; round++) {
      if (serve(1, Map.of("cheap", 30L, "expensive", 3_000L)).contains("expensive")) {
        expensiveServed++;
        add("expensive", 2, 1);
      }
    }

    assertThat(expensiveServed).isBetween(2, 3);
  }

  @Test
  void backlog_newConnectionsKeepArriving_isNotStarved() {
    add("root", 0, 1_000);
    int servedFromBacklog = 0;

    for (int connection = 1; connection <= 200; connection++) {
      queue.add(client("root", connection), "new");
      servedFromBacklog +=
          Collections.frequency(serve(1, Map.of("root", 3_000L, "new", 3_000L)), "root");
    }

    assertThat(servedFromBacklog).isGreaterThan(5);
  }

  @Test
  void entry_removed_isNotServed() {
    FairQueue<String>.Entry cancelled = queue.add(client("alice", 1), "cancelled");
    queue.add(client("alice", 1), "kept");

    queue.remove(cancelled);

    assertThat(serve(1, Map.of("kept", 3L))).containsExactly("kept");
    assertThat(queue.isEmpty()).isTrue();
  }

  private static ClientId client(String user, long connection) {
    return new ClientId(new Tenant.Authenticated(user), connection);
  }

  private void add(String user, long connection, int count) {
    for (int i = 0; i < count; i++) {
      queue.add(client(user, connection), user);
    }
  }

  private List<String> serve(int count, Map<String, Long> costs) {
    List<String> served = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      FairQueue<String>.Entry next = queue.take();
      queue.complete(next, costs.getOrDefault(next.item(), 0L));
      served.add(next.item());
    }
    return served;
  }
}
