package io.kvorum.embedded;

import static io.kvorum.embedded.Calls.eventually;
import static io.kvorum.embedded.Calls.localValue;
import static io.kvorum.embedded.Calls.memberId;
import static io.kvorum.embedded.Calls.put;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.net.BindException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;

/// Shows what a client sees when members stop, crash, lose their data, or change roles.
class RestartIT {
  private static final String TRANSFER = "leadership transfer starting";

  private static TestCluster kvorum;

  @BeforeAll
  static void start() {
    kvorum = TestCluster.builder().name("node").members(3).start();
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
  void threeMembers_started_appearInTheMemberList() {
    try (JetcdClient client = JetcdClient.of(kvorum.follower())) {
      var listed = eventually(() -> client.jetcd().getClusterClient().listMember().join());

      assertThat(listed.getMembers())
          .extracting(member -> member.getName())
          .containsExactlyInAnyOrder("node-1", "node-2", "node-3");
      assertThat(listed.getMembers().stream().flatMap(member -> member.getClientURIs().stream()))
          .containsExactlyInAnyOrderElementsOf(kvorum.endpoints());
    }
  }

  @Test
  void leader_stopped_refusesConnectionsAndCatchesUpOnRestart() {
    TestMember stopped = kvorum.awaitLeader();

    stopped.stop();

    assertThat(stopped.isRunning()).isFalse();
    assertThat(stopped.recentLogs()).anyMatch(line -> line.contains(TRANSFER));
    assertThatThrownBy(() -> localValue(stopped, "key")).hasMessageContaining("UNAVAILABLE");
    put(kvorum.awaitLeader(), "key", "missed");
    stopped.restart();
    assertThat(localValue(stopped, "key")).containsExactly("missed");
  }

  @Test
  void leader_crashed_isReplacedWithoutATransfer() {
    TestMember crashed = kvorum.awaitLeader();

    crashed.crash();

    assertThat(kvorum.awaitLeader()).isNotEqualTo(crashed);
    assertThatThrownBy(() -> localValue(crashed, "key")).hasMessageContaining("UNAVAILABLE");
    assertThat(crashed.recentLogs()).noneMatch(line -> line.contains(TRANSFER));
    put(kvorum.follower(), "key", "value");
  }

  @Test
  void connectedClient_memberCrashesAndRestarts_losesItsPendingCallAndThenResumes() {
    try (TestCluster single = TestCluster.start();
        JetcdClient client = JetcdClient.withoutRetries(single.leader())) {
      TestMember member = single.leader();
      client.put("key", "acknowledged").join();
      var pending = client.contendForLock("lock");

      member.crash();
      member.restart();

      assertThatThrownBy(pending::join).hasMessageContaining("UNAVAILABLE: io exception");
      assertThat(client.get("key")).hasSize(1);
    }
  }

  @Test
  void allMembersCrashed_restartedOneByOne_recoverAcknowledgedWrites() {
    put(kvorum.follower(), "key", "acknowledged");
    List<TestMember> members = kvorum.members();
    members.forEach(TestMember::crash);

    members.get(0).restart();

    assertThat(members.get(0).isRunning()).isTrue();
    assertThatThrownBy(() -> localValue(members.get(0), "key")).hasMessageContaining("UNAVAILABLE");

    members.get(1).restart();

    assertThat(localValue(members.get(0), "key")).containsExactly("acknowledged");
    assertThat(localValue(members.get(1), "key")).containsExactly("acknowledged");
  }

  @Test
  void memberWaitingForQuorum_stopped_canBeRestarted() {
    put(kvorum.follower(), "key", "value");
    TestMember member = kvorum.members().getFirst();
    kvorum.members().forEach(TestMember::crash);
    member.restart();

    member.stop();

    assertThat(member.isRunning()).isFalse();
    kvorum.members().forEach(TestMember::restart);
    assertThat(localValue(member, "key")).containsExactly("value");
  }

  @Test
  void leader_wipedTwice_rejoinsEachTimeWithANewIdAndTheData() {
    TestMember member = kvorum.awaitLeader();
    put(member, "key", "replicated");

    for (int i = 0; i < 2; i++) {
      long oldId = memberId(member);
      member.wipe();
      member.restart();

      assertThat(localValue(member, "key")).containsExactly("replicated");
      assertThat(memberId(member)).isNotEqualTo(oldId);
    }
  }

  @Test
  void wipedMemberWithoutQuorum_restarted_isRejected() {
    kvorum.members().get(0).wipe();
    kvorum.members().get(1).crash();

    assertThatIllegalStateException()
        .isThrownBy(kvorum.members().get(0)::restart)
        .withMessageContaining("node-1 has been wiped");
  }

  @Test
  void onlyMember_wipedAndRestarted_startsOverWithItsRootPassword() {
    try (TestCluster single = TestCluster.builder().rootPassword("secret").start()) {
      TestMember member = single.leader();
      try (JetcdClient root = Calls.asRoot(member, "secret")) {
        root.put("key", "value").join();
      }

      member.wipe();
      member.restart();

      try (JetcdClient root = Calls.asRoot(member, "secret")) {
        assertThat(root.get("key")).isEmpty();
      }
      assertThatThrownBy(() -> localValue(member, "key"))
          .hasMessageContaining("user name is empty");
    }
  }

  @Test
  void follower_becomesLeader_isReportedAsLeaderToClients() {
    TestMember member = kvorum.follower();
    long id = memberId(member);
    try (JetcdClient client = JetcdClient.of(member)) {
      member.becomeLeader();

      assertThat(kvorum.leader()).isEqualTo(member);
      var status =
          client.jetcd().getMaintenanceClient().statusMember(member.endpoint().toString()).join();
      assertThat(status.getLeader()).isEqualTo(id);
    }
  }

  @Test
  void leader_isolated_immediatelyStopsCountingAsLeader() {
    TestMember isolated = kvorum.awaitLeader();
    kvorum.follower().crash();

    var unused = isolated.isolate();

    assertThatIllegalStateException().isThrownBy(kvorum::leader);
    assertThatIllegalStateException().isThrownBy(isolated::becomeLeader);
    assertThat(kvorum.follower()).isNotEqualTo(isolated);
  }

  @Test
  @EnabledOnOs(OS.LINUX)
  void member_crashed_keepsItsPortReserved() throws IOException {
    try (TestCluster single = TestCluster.start();
        Socket other = new Socket()) {
      int port = single.endpoints().getFirst().getPort();

      single.leader().crash();

      assertThatThrownBy(
              () -> other.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), port)))
          .isInstanceOf(BindException.class);
    }
  }
}
