package io.kvorum.e2e.differential;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.e2e.OptionalProgram;
import io.kvorum.e2e.Seeds;
import io.kvorum.e2e.differential.LeaseScript.IdAssignment;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Kvorum must respond to random scripts exactly as etcd does (spec/api.md §3, §4, §5, §8).
@Tag("slow")
class DifferentialIT {

  /// Outcomes that any reasonably long script must produce. A missing one indicates a coverage gap.
  private static final List<String> REQUIRED_OUTCOMES =
      List.of(
          "Compact: OK",
          "Compact: etcdserver: mvcc: required revision has been compacted",
          "Compact: etcdserver: mvcc: required revision is a future revision",
          "DeleteRange: OK",
          "LeaseGrant: OK",
          "LeaseGrant: etcdserver: lease already exists",
          "LeaseGrant: etcdserver: too large lease TTL",
          "LeaseKeepAlive: OK",
          "LeaseRevoke: OK",
          "LeaseRevoke: etcdserver: requested lease not found",
          "LeaseTimeToLive: OK",
          "Put: OK",
          "Put: etcdserver: key not found",
          "Put: etcdserver: key is not provided",
          "Put: etcdserver: request is too large",
          "Put: etcdserver: requested lease not found",
          "Put: etcdserver: value is provided",
          "Range: OK",
          "Range: etcdserver: mvcc: required revision has been compacted",
          "Range: etcdserver: mvcc: required revision is a future revision",
          "RangeStream: OK",
          "Txn: OK",
          "Txn: etcdserver: duplicate key given in txn request",
          "Txn: etcdserver: key not found",
          "Txn: etcdserver: mvcc: required revision has been compacted",
          "Txn: etcdserver: too many operations in txn request",
          "WatchCancel: OK",
          "WatchCancel: silent",
          "WatchCreate: OK",
          "WatchCreate: mvcc: duplicate watch ID provided on the WatchStream",
          "WatchCreate: mvcc: watcher range is empty");

  @BeforeEach
  void requireEtcd() {
    OptionalProgram.ETCD.require();
  }

  /// Fixed seeds, so the same scripts run after every code change.
  @ParameterizedTest
  @CsvSource({"2, BY_CLIENT, 3000, 8000", "3, BY_SERVER, 1500, 4000"})
  @Tag("full")
  void fixedSeed_fullScript_matchesEtcd(long seed, IdAssignment leaseIds, int sample, int all)
      throws Exception {
    int requests = Boolean.getBoolean("kvorum.exhaustive") ? all : sample;
    try (ServerPair servers = ServerPair.start()) {
      DifferentialRun run = new DifferentialRun(seed, leaseIds, servers);

      OutcomeCounts outcomeCounts = run.run(requests);

      assertCompared(run, requests);
      if (leaseIds == IdAssignment.BY_CLIENT) {
        assertThat(REQUIRED_OUTCOMES)
            .allSatisfy(outcome -> assertThat(outcomeCounts.of(outcome)).isPositive());
      }
    }
  }

  /// The seed is fixed by default and rotates in the full tier.
  @Test
  void newSeed_fullScript_matchesEtcd() throws Exception {
    try (ServerPair servers = ServerPair.start()) {
      DifferentialRun run = new DifferentialRun(Seeds.current(), IdAssignment.BY_CLIENT, servers);

      int requests = Integer.getInteger("kvorum.requests", 1_000);
      OutcomeCounts _ = run.run(requests);

      assertCompared(run, requests);
    }
  }

  /// Compares with Debian's etcd, the version that many clients and scripts were written for.
  @Test
  @Tag("full")
  void etcd34_fullScript_matchesExceptForKnownDifferences() throws Exception {
    OptionalProgram.ETCD_3_4.require();
    try (ServerPair servers = ServerPair.start(Implementation.ETCD_3_4, Implementation.KVORUM)) {
      DifferentialRun run = new DifferentialRun(2, IdAssignment.BY_CLIENT, servers);

      OutcomeCounts _ = run.run(4_000);

      assertCompared(run, 4_000);
    }
  }

  private static void assertCompared(DifferentialRun run, int minRequests) {
    System.out.printf("differential: %d requests compared%n", run.requests());
    assertThat(run.requests()).isGreaterThanOrEqualTo(minRequests);
  }

  /// The comparison must not report differences between two identical servers.
  @Test
  @Tag("full")
  void twoEtcds_sameScript_doNotDiffer() throws Exception {
    try (ServerPair servers = ServerPair.start(Implementation.ETCD, Implementation.ETCD)) {
      DifferentialRun run = new DifferentialRun(Seeds.current(), IdAssignment.BY_CLIENT, servers);

      OutcomeCounts _ = run.run(1_000);

      assertThat(run.requests()).isGreaterThanOrEqualTo(1_000);
    }
  }
}
