package io.kvorum.e2e.cluster;

import static io.kvorum.e2e.Polling.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.client.core.RpcClient;
import io.kvorum.e2e.CertificateFiles;
import io.kvorum.e2e.Directories;
import io.kvorum.e2e.TestCertificateAuthority;
import io.kvorum.proto.etcd.Member;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Takes the data of real processes that run with `--auto-replace` (decision 16).
@Tag("full")
@SuppressWarnings("NullAway.Init") // each test starts the cluster that it needs
class SelfReplacementIT {
  private static final Duration TIMEOUT = Duration.ofMinutes(2);
  private static final String AUTO_REPLACE = "--auto-replace";
  private static final String NO_QUORUM = "a quorum of the other voters";

  @TempDir private Path directory;
  private Cluster cluster;
  private RpcClient client;

  private void start(ClusterBuilder builder) throws IOException {
    cluster = builder.flags(AUTO_REPLACE).start();
    client =
        RpcClient.builder(cluster.endpoints().toArray(String[]::new)).callTimeout(TIMEOUT).build();
    client.kv().put("key", "value").join();
  }

  @AfterEach
  void stop() {
    client.close();
    cluster.close();
  }

  @Test
  void wipedMember_tlsAndAuth_isReplacedOnlyWithCredentials() throws Exception {
    TestCertificateAuthority ca = new TestCertificateAuthority("ca");
    cluster = Cluster.builder(directory).tls(ca).flags(AUTO_REPLACE, "--bcrypt-cost=4").start();
    CertificateFiles root = ca.issueTo(Files.createDirectory(directory.resolve("root")), "root");
    client =
        RpcClient.builder(cluster.member(1).clientUrl())
            .trustedCertificates(root.trustedCas())
            .certificate(root.certificate(), root.key())
            .callTimeout(TIMEOUT)
            .build();
    client.kv().put("key", "value").join();
    client.auth().addUser("root", "secret").join();
    client.auth().grantRole("root", "root").join();
    client.auth().enable().join();
    ClusterMember member = cluster.member(0);
    long oldId = idOf(member);
    member.wipe();

    member.start();
    assertFails(member, "set --join-user");
    assertThat(idOf(member)).isEqualTo(oldId);

    member.start("--join-user=root:secret");
    awaitPromoted(member, oldId);
  }

  @Test
  void twoOfThreeWiped_survivorUpOrDown_bothWait() throws Exception {
    start(Cluster.builder(directory));
    List<ClusterMember> wiped = cluster.members().subList(0, 2);
    for (ClusterMember member : wiped) {
      member.wipe();
    }

    startAndAwait(wiped, NO_QUORUM);
    wiped.forEach(member -> assertThat(member.process().terminate()).isZero());
    cluster.member(2).kill();
    startAndAwait(
        wiped, "\"" + cluster.member(2).peerUrl() + " to confirm that the cluster is new");

    await("that neither bootstraps")
        .during(Duration.ofSeconds(8))
        .until(() -> wiped.stream().noneMatch(member -> Files.exists(file(member, "identity"))));
  }

  @Test
  void rolledBackLeader_restartedWithoutQuorum_neverOpensItsLog() throws Exception {
    start(Cluster.builder(directory));
    ClusterMember member = cluster.member(0);
    long oldId = idOf(member);
    member.stop();
    Directories.copy(member.dataDirectory(), directory.resolve("copy"));
    member.start();
    member.awaitHealthy();
    cluster.transferLeadership(member);
    member.wipe();
    cluster.member(1).kill();
    Directories.copy(directory.resolve("copy"), member.dataDirectory());

    startAndAwait(List.of(member), NO_QUORUM);
    member.kill();
    cluster.member(2).kill();
    startAndAwait(List.of(member), "a running member of its cluster");

    assertThat(file(member, "wal/epoch"))
        .hasSameBinaryContentAs(directory.resolve("copy/member/wal/epoch"));
    cluster.start();
    awaitPromoted(member, oldId);
    assertThat(file(member, "stale-1/identity")).exists();
  }

  @Test
  void copyFromTheSameStart_leaderNotices_isReplacedInProcess() throws Exception {
    start(Cluster.builder(directory).stableLeader());
    ClusterMember member = cluster.followers().getFirst();
    long oldId = idOf(member);
    member.pause();
    Directories.copy(member.dataDirectory(), directory.resolve("copy"));
    member.resume();
    try (RpcClient local = RpcClient.of(member.endpoint())) {
      for (int i = 0; i < 5; i++) {
        local.kv().put("lost", "value").join();
      }
    }
    member.wipe();
    Directories.copy(directory.resolve("copy"), member.dataDirectory());

    member.start();

    awaitPromoted(member, oldId);
    assertThat(member.countLogLines("has lost entries that it acknowledged")).isPositive();
    assertThat(member.recoveryRecords()).containsExactly("stale-1");
    assertThat(
            member
                .process()
                .metric("kvorum_automatic_actions_total{action=\"directory_quarantine\"}"))
        .isEqualTo(1);
  }

  @Test
  void directoryOfAReplacedId_peersReturnAfterItsStart_isReplacedInProcess() throws Exception {
    start(Cluster.builder(directory));
    ClusterMember member = cluster.member(0);
    member.stop();
    Directories.copy(member.dataDirectory(), directory.resolve("copy"));
    member.wipe();
    member.start();
    member.awaitHealthy();
    long secondId = idOf(member);
    member.wipe();
    Directories.copy(directory.resolve("copy"), member.dataDirectory());
    Files.delete(file(member, "members.json")); // so that it does not wait for a peer
    cluster.member(1).kill();
    cluster.member(2).kill();

    startAndAwait(List.of(member), "a leader, and for this member");
    cluster.start();

    awaitPromoted(member, secondId);
    assertThat(member.countLogLines("no longer need it")).isPositive();
  }

  @Test
  void staleMember_killedAfterEachStep_stillBecomesAVoter() throws Exception {
    start(Cluster.builder(directory));
    ClusterMember member = cluster.member(0);
    long oldId = idOf(member);
    member.kill();
    Files.writeString(file(member, "known-peers"), "garbage");

    for (String step :
        List.of("directory is stale", "has replaced this member", "directory_quarantine")) {
      startAndAwait(List.of(member), step);
      member.kill();
    }
    member.start();
    member.awaitHealthy();
    member.restart();

    awaitPromoted(member, oldId);
    assertThat(file(member, "stale-1/known-peers")).hasContent("garbage");
  }

  @Test
  void threeQuarantinedCopies_staleAgain_keepsItsIdUntilOneIsRemoved() throws Exception {
    start(Cluster.builder(directory));
    ClusterMember member = cluster.followers().getFirst();
    for (int copy = 1; copy <= 3; copy++) {
      member.kill();
      Files.writeString(file(member, "known-peers"), "garbage");
      member.start();
      member.awaitHealthy();
    }
    long oldId = idOf(member);
    member.kill();
    Files.writeString(file(member, "known-peers"), "garbage");

    startAndAwait(List.of(member), "stopped replacing this member");

    await("that it is not replaced")
        .during(Duration.ofSeconds(4))
        .until(() -> idOf(member) == oldId);
    assertThat(member.process().get("/readyz")).contains("remove the oldest stale-N");
    assertThat(member.process().metric("kvorum_quarantine_limit_reached")).isEqualTo(1);
    assertThat(file(member, "stale-1/identity")).exists();
    Directories.delete(file(member, "stale-1"));
    Directories.delete(file(member, "wal/stale-1"));
    awaitPromoted(member, oldId);
    assertThat(file(member, "stale-4/identity")).exists();
    assertThat(member.process().metric("kvorum_quarantine_limit_reached")).isZero();
  }

  @Test
  void removedMember_restarted_returnsOnlyOnceAddedAgain() throws Exception {
    start(Cluster.builder(directory));
    ClusterMember member = cluster.followers().getFirst();
    cluster.removeMember(member);
    assertThat(member.process().awaitExit(TIMEOUT)).isZero();

    member.start();
    assertThat(member.process().awaitExit(TIMEOUT)).isZero();
    member.wipe();
    startAndAwait(List.of(member), "an operator to add this member");
    assertThat(members()).hasSize(2);

    client.members().addLearner(List.of(member.peerUrl())).join();
    member.awaitHealthy();
  }

  @Test
  void clusterGrownWithJoin_membersWiped_formsNoSecondCluster() throws Exception {
    start(Cluster.builder(directory).size(1).discovery());
    ClusterMember first = cluster.member(0);
    ClusterMember second = join("n2", first);
    ClusterMember third = join("n3", first);
    long oldId = idOf(third);

    third.wipe();
    third.start();
    awaitPromoted(third, oldId);

    first.wipe();
    startAndAwait(List.of(first), "a way to reach the existing cluster");
    first.kill();
    first.start("--join=" + second.endpoint());
    first.awaitHealthy();
    assertThat(client.kv().get("key").join().getCount()).isEqualTo(1);
  }

  @Test
  void initialMemberWiped_laterMemberIsStillStarting_formsNoSecondCluster() throws Exception {
    start(Cluster.builder(directory).size(1).discovery());
    ClusterMember first = cluster.member(0);
    ClusterMember second = join("n2", first);
    second.kill();
    first.wipe();
    startAndAwait(List.of(second), "a peer to check the data directory against");

    startAndAwait(List.of(first), "a way to reach the existing cluster");

    assertThat(file(first, "identity")).doesNotExist();
  }

  @Test
  void wipedMember_peersAdvertiseUnreachableClientUrls_failsClearly() throws Exception {
    start(Cluster.builder(directory).flags("--advertise-client-urls=http://localhost:1"));
    ClusterMember member = cluster.member(0);
    member.wipe();

    member.start();

    assertFails(member, "cannot reach its client URLs http://localhost:1");
  }

  private ClusterMember join(String name, ClusterMember target) throws IOException {
    ClusterMember member = cluster.newMember(name);
    member.addFlags("--join=" + target.endpoint());
    member.start();
    member.awaitHealthy();
    await("a voter").until(() -> members().stream().noneMatch(Member::getIsLearner));
    return member;
  }

  /// Starts the members, and waits for a new log line from each that contains `text`.
  private static void startAndAwait(List<ClusterMember> members, String text) throws Exception {
    List<LogTail> logs = new ArrayList<>();
    for (ClusterMember member : members) {
      logs.add(LogTail.of(member));
      member.start();
    }
    for (LogTail log : logs) {
      log.await(text);
    }
  }

  private static void assertFails(ClusterMember member, String text) throws Exception {
    assertThat(member.process().awaitExit(TIMEOUT)).isEqualTo(1);
    assertThat(member.countLogLines(text)).isPositive();
  }

  private void awaitPromoted(ClusterMember member, long oldId) throws IOException {
    member.awaitHealthy();
    await("three voters")
        .untilAsserted(() ->
            assertThat(members())
                .hasSize(3)
                .noneMatch(each -> each.getIsLearner() || each.getID() == oldId));
    assertThat(client.kv().get("key").join().getCount()).isEqualTo(1);
  }

  private List<Member> members() {
    return client.members().list().join().getMembersList();
  }

  private long idOf(ClusterMember member) {
    return members().stream()
        .filter(each -> each.getName().equals(member.name()))
        .findFirst()
        .orElseThrow()
        .getID();
  }

  private static Path file(ClusterMember member, String name) {
    return member.dataDirectory().resolve("member").resolve(name);
  }
}
