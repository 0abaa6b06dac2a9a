package io.kvorum.cli.mirror;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.kvorum.proto.etcd.LeaseGrpc;
import io.kvorum.proto.mvcc.KeyValue;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class MirroredLeasesTest {
  private static final long LEASE = 7;
  private static final long TTL_SECONDS = 6000;

  @AutoClose private final FakeCluster source = new FakeCluster();
  @AutoClose private final FakeCluster destination = new FakeCluster();
  private final MirroredLeases leases = new MirroredLeases(source.connect(), destination.connect());
  private final KeyValue leased = source.put("session", "x", LEASE);

  @BeforeEach
  void grantOnSource() {
    source.leases.put(LEASE, TTL_SECONDS);
  }

  @Test
  void liveLease_replicated_keepsItsIdAndTtl() {
    leases.replicateFor(List.of(leased, source.put("permanent", "y")));

    assertThat(destination.leases).isEqualTo(Map.of(LEASE, TTL_SECONDS));
    assertThat(leases.leaseFor(leased)).isEqualTo(LEASE);
  }

  @Test
  void expiredLease_replicated_isNotGranted() {
    source.leases.clear();

    leases.replicateFor(List.of(leased));

    assertThat(destination.leases).isEmpty();
    assertThat(leases.isExpired(leased)).isTrue();
  }

  @Test
  void leaseFromAnEarlierRun_resumed_isAdopted() {
    destination.leases.put(LEASE, TTL_SECONDS);

    leases.resume();

    assertThat(leases.leaseFor(leased)).isEqualTo(LEASE);
  }

  @Test
  void leaseExpiredOnTheSource_pruned_isDropped() {
    leases.replicateFor(List.of(leased));
    source.leases.clear();

    leases.prune();

    assertThat(leases.isExpired(leased)).isTrue();
  }

  @Test
  void liveLeaseMissingFromAStaleList_pruned_isKept() {
    leases.replicateFor(List.of(leased));
    source.server.respond(LeaseGrpc.getLeaseLeasesMethod(), "");

    leases.prune();

    assertThat(leases.isExpired(leased)).isFalse();
  }

  @Test
  void leaseLostOnTheDestination_renewed_forcesAResync() {
    source.leases.put(LEASE, 1L);
    destination.server.respond(LeaseGrpc.getLeaseKeepAliveMethod(), "ID: 7 TTL: 0");

    leases.replicateFor(List.of(leased));

    await()
        .atMost(Duration.ofMinutes(1))
        .untilAsserted(
            () ->
                assertThatThrownBy(leases::checkForLostLeases).isInstanceOf(ResyncException.class));
  }
}
