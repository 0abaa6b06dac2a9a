package io.kvorum.e2e.cluster;

import static io.kvorum.e2e.Polling.await;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.grpc.StatusRuntimeException;
import io.kvorum.e2e.Directories;
import io.kvorum.proto.admin.AdminGrpc;
import io.kvorum.proto.admin.DoctorRequest;
import io.kvorum.proto.etcd.PutRequest;
import io.kvorum.proto.etcd.RangeRequest;
import io.kvorum.proto.health.Finding;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// A member votes for a peer that was added while it was down, unless its data directory may have
/// lost a write (raft-M19).
@Tag("slow")
class UnknownCandidateIT {
  /// By default, the membership cannot grow while a voter is down.
  private static final String NO_STRICT_CHECK = "--strict-reconfig-check=false";

  /// A candidate campaigns at least twice in this time.
  private static final Duration TWO_ELECTIONS = Duration.ofSeconds(4);

  @TempDir private Path directory;

  @Test
  void onlyOtherVoterWasAddedWhileMemberWasDown_memberReturns_electsIt() throws Exception {
    try (Cluster cluster = Cluster.builder(directory).size(4).flags(NO_STRICT_CHECK).start()) {
      ClusterMember absent = cluster.member(2);
      ClusterMember failing = cluster.member(3);
      absent.kill();
      ClusterMember added = addVoter(cluster, "n5");
      removeFirstTwo(cluster);
      put(added, "missed");
      failing.kill();
      awaitNoLeader(added);

      absent.restart();

      assertPresent(absent, "missed");
      put(absent, "later");
      assertPresent(added, "later");
    }
  }

  /// The copy knows neither of the other voters, and only one of them remembers the lost start.
  @Test
  @Tag("full")
  void volumeRolledBackAndRejectedByAnUnknownPeer_restarted_electsNobodyWithoutTheWrite()
      throws Exception {
    try (Cluster cluster = Cluster.builder(directory).flags(NO_STRICT_CHECK).start()) {
      ClusterMember absent = cluster.member(2);
      rollBackAmongUnknownPeers(cluster, absent);
      ClusterMember holder = cluster.member(1);
      ClusterMember lagging = cluster.member(2);
      holder.kill();
      absent.kill();
      absent.start();
      lagging.start();

      assertNotElected(lagging);
      awaitDiagnosis(absent, "it does not vote, because a peer has rejected its data directory");
      holder.start();
      lagging.awaitHealthy();
      assertPresent(lagging, "acknowledged");
    }
  }

  /// The forced cluster never removes the peer, because the copy does not know it.
  @Test
  @Tag("full")
  void memberRejectedByAnUnknownPeer_forcedIntoANewCluster_votesAgain() throws Exception {
    try (Cluster cluster = Cluster.builder(directory).flags(NO_STRICT_CHECK).start()) {
      ClusterMember survivor = cluster.member(2);
      rollBackAmongUnknownPeers(cluster, survivor);
      cluster.members().forEach(ClusterMember::kill);
      survivor.restart("--force-new-cluster");
      ClusterMember added = addVoter(cluster, "n6");
      added.kill();
      survivor.kill();

      survivor.start();
      added.start();

      put(survivor, "later");
      assertPresent(added, "later");
    }
  }

  /// The candidate has never met the member, so it cannot tell that the directory is a new one.
  @Test
  @Tag("full")
  void volumeWiped_onlyAnUnknownPeerIsUp_electsNobodyAndDoctorSaysWhy() throws Exception {
    try (Cluster cluster = Cluster.builder(directory).flags(NO_STRICT_CHECK).start()) {
      ClusterMember absent = cluster.member(2);
      absent.kill();
      ClusterMember holder = addVoter(cluster, "n4");
      ClusterMember lagging = addVoter(cluster, "n5");
      writeWithout(lagging, cluster, absent);
      holder.kill();

      absent.wipe();
      absent.start("--bootstrap-with-quorum");
      lagging.start();

      await("a finding about the wiped member")
          .ignoreExceptionsInstanceOf(StatusRuntimeException.class)
          .untilAsserted(() ->
              assertThat(findings(lagging)).anyMatch(it -> it.contains("may have been wiped")));
      await("that nobody is elected").during(TWO_ELECTIONS).until(() -> !hasLeader(lagging));
      holder.start();
      lagging.awaitHealthy();
      assertPresent(lagging, "acknowledged");
    }
  }

  /// Starts `absent` on a copy from before n4 and n5 were added, and waits until n4 rejects it.
  private void rollBackAmongUnknownPeers(Cluster cluster, ClusterMember absent) throws IOException {
    Path copy = directory.resolve("copy");
    absent.kill();
    Directories.copy(absent.dataDirectory(), copy);
    ClusterMember holder = addVoter(cluster, "n4");
    writeWithout(addVoter(cluster, "n5"), cluster, absent);
    awaitNoLeader(holder); // a heartbeat would expose the rollback, and halt the member
    Directories.copy(copy, absent.dataDirectory());
    absent.start();
    awaitDiagnosis(absent, "it does not vote");
  }

  /// Shrinks the cluster to three voters, and stores the key `acknowledged` on all but `lagging`,
  /// which never meets `absent`. Leaves those two stopped.
  private static void writeWithout(ClusterMember lagging, Cluster cluster, ClusterMember absent)
      throws IOException {
    removeFirstTwo(cluster);
    put(lagging, "earlier"); // it has now applied both removals
    lagging.kill();
    absent.restart();
    put(absent, "acknowledged");
    absent.kill();
  }

  private static ClusterMember addVoter(Cluster cluster, String name) throws IOException {
    ClusterMember added = cluster.addMember(name);
    added.restart();
    return added;
  }

  private static void removeFirstTwo(Cluster cluster) {
    cluster.transferLeadership(cluster.members().getLast());
    for (ClusterMember member : cluster.members().subList(0, 2)) {
      cluster.removeMember(member);
      member.kill();
    }
  }

  private static void assertNotElected(ClusterMember candidate) {
    awaitDiagnosis(candidate, "2 of 3 voting members are connected");
    await("that nobody is elected").during(TWO_ELECTIONS).until(() -> !hasLeader(candidate));
  }

  private static void awaitNoLeader(ClusterMember member) {
    await("the loss of the leader").until(() -> !hasLeader(member));
  }

  private static boolean hasLeader(ClusterMember member) throws Exception {
    return member.process().metric("etcd_server_has_leader") > 0;
  }

  private static void put(ClusterMember member, String key) {
    PutRequest request = PutRequest.newBuilder().setKey(ByteString.copyFromUtf8(key)).build();
    await("a write through " + member.name())
        .ignoreExceptionsInstanceOf(StatusRuntimeException.class)
        .until(() -> member.kv().put(request).hasHeader());
  }

  private static void assertPresent(ClusterMember member, String key) {
    RangeRequest request = RangeRequest.newBuilder().setKey(ByteString.copyFromUtf8(key)).build();
    long count =
        await("a read through " + member.name())
            .ignoreExceptionsInstanceOf(StatusRuntimeException.class)
            .until(() -> member.kv().range(request).getCount(), _ -> true);
    assertThat(count).as(key).isOne();
  }

  private static List<String> findings(ClusterMember member) {
    return AdminGrpc.newBlockingStub(member.channel())
        .withDeadlineAfter(Duration.ofMinutes(1))
        .doctor(DoctorRequest.getDefaultInstance())
        .getFindingsList()
        .stream()
        .map(Finding::getMessage)
        .toList();
  }

  private static void awaitDiagnosis(ClusterMember member, String text) {
    await("a diagnosis from " + member.name())
        .ignoreExceptionsInstanceOf(IOException.class)
        .untilAsserted(() -> assertThat(member.process().get("/readyz?verbose")).contains(text));
  }
}
