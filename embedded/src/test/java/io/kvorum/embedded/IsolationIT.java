package io.kvorum.embedded;

import static io.kvorum.embedded.Calls.eventually;
import static io.kvorum.embedded.JetcdClient.HANG;
import static io.kvorum.embedded.JetcdClient.bytes;
import static org.assertj.core.api.Assertions.assertThat;

import io.etcd.jetcd.lease.LeaseGrantResponse;
import io.etcd.jetcd.options.PutOption;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/// Shows what a client sees when a member is cut off from its peers.
class IsolationIT {
  private static TestCluster kvorum;

  @BeforeAll
  static void start() {
    kvorum = TestCluster.builder().members(3).start();
  }

  @AfterAll
  static void close() {
    kvorum.close();
  }

  @BeforeEach
  void reset() {
    kvorum.reset();
  }

  @Test
  void leader_isolated_isReplacedAndServesOnlyStaleReadsUntilHealed() {
    TestMember oldLeader = kvorum.awaitLeader();
    try (JetcdClient minority = JetcdClient.of(oldLeader)) {
      Fault partition = oldLeader.isolate();
      TestMember newLeader = kvorum.awaitLeader();
      try (JetcdClient majority = JetcdClient.of(newLeader)) {
        eventually(() -> majority.put("key", "value").join());
      }

      assertThat(newLeader).isNotEqualTo(oldLeader);
      assertThat(minority.getSerializable("key")).isEmpty();
      assertThat(minority.jetcd().getKVClient().get(bytes("key"))).failsWithin(HANG);

      partition.close();

      assertThat(eventually(() -> minority.get("key"))).hasSize(1);
    }
  }

  @Test
  void overlappingIsolations_oneClosedTwice_memberStaysIsolated() {
    TestMember member = kvorum.members().getFirst();
    try (JetcdClient client = JetcdClient.of(member)) {
      eventually(() -> client.get("key"));
      Fault first = member.isolate();
      Fault second = member.isolate();

      first.close();
      first.close();

      assertThat(client.jetcd().getKVClient().get(bytes("key"))).failsWithin(HANG);
      second.close();
      assertThat(eventually(() -> client.get("key"))).isEmpty();
    }
  }

  @Test
  void isolatedMember_leaseExpired_catchesUpWhenHealed() {
    TestMember isolated = kvorum.members().getFirst();
    try (JetcdClient minority = JetcdClient.of(isolated);
        JetcdClient majority = JetcdClient.of(kvorum.members().getLast())) {
      LeaseGrantResponse lease =
          eventually(() -> minority.jetcd().getLeaseClient().grant(600).join());
      PutOption leased = PutOption.builder().withLeaseId(lease.getID()).build();
      eventually(() -> minority.jetcd().getKVClient().put(bytes("key"), bytes(""), leased).join());
      Fault partition = isolated.isolate();

      kvorum.expireLease(lease.getID());

      assertThat(majority.getSerializable("key")).isEmpty();
      assertThat(minority.getSerializable("key")).hasSize(1);
      partition.close();
      assertThat(eventually(() -> minority.get("key"))).isEmpty();
    }
  }
}
