package io.kvorum.embedded;

import static io.kvorum.embedded.Calls.asRoot;
import static io.kvorum.embedded.Calls.localValue;
import static io.kvorum.embedded.Calls.put;
import static io.kvorum.embedded.JetcdClient.bytes;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.etcd.jetcd.Auth;
import io.etcd.jetcd.options.GetOption;
import io.etcd.jetcd.options.LeaseOption;
import java.net.URI;
import java.util.List;
import org.junit.jupiter.api.Test;

/// Checks that `reset()` undoes whatever a test can do to a cluster.
class ResetIT {
  @Test
  void keysLeasesAndHistory_reset_areGoneAndTheRevisionKeepsIncreasing() {
    try (TestCluster kvorum = TestCluster.start();
        JetcdClient client = JetcdClient.of(kvorum.leader())) {
      long revision = client.put("key", "value").join().getHeader().getRevision();
      client.put("\0", "the smallest key").join();
      long lease = client.jetcd().getLeaseClient().grant(600).join().getID();

      kvorum.reset();

      assertThat(client.get("key")).isEmpty();
      assertThat(client.get("\0")).isEmpty();
      var ttl = client.jetcd().getLeaseClient().timeToLive(lease, LeaseOption.DEFAULT).join();
      assertThat(ttl.getTTL()).isEqualTo(-1);
      GetOption past = GetOption.builder().withRevision(revision).build();
      assertThatThrownBy(client.jetcd().getKVClient().get(bytes("key"), past)::join)
          .hasMessageContaining("compacted");
      assertThat(client.put("key", "again").join().getHeader().getRevision())
          .isGreaterThan(revision);
    }
  }

  @Test
  void manyFaultsAndNoQuorum_reset_everyMemberServesAnEmptyStore() {
    try (TestCluster kvorum = TestCluster.builder().members(3).start()) {
      List<TestMember> members = kvorum.members();
      long revision = put(members.get(0), "key", "value");
      Fault noSpace = kvorum.raiseNoSpace();
      var unusedLoss = kvorum.loseNextResponse();
      members.get(0).wipe();
      members.get(1).crash();
      var unusedIsolation = members.get(2).isolate();
      var unusedBlock = members.get(2).blockClients();
      members.get(2).restart();

      kvorum.reset();

      for (TestMember member : members) {
        assertThat(localValue(member, "key")).isEmpty();
      }
      assertThat(put(members.get(0), "key", "again")).isGreaterThan(revision + 1);
      members.forEach(TestMember::crash);
      noSpace.close(); // has already ended, so it needs no quorum
    }
  }

  @Test
  void quorumWiped_reset_clusterStartsOver() {
    try (TestCluster kvorum = TestCluster.builder().members(3).start()) {
      put(kvorum.follower(), "key", "value");
      kvorum.members().get(0).wipe();
      kvorum.members().get(1).wipe();

      kvorum.reset();

      for (TestMember member : kvorum.members()) {
        assertThat(localValue(member, "key")).isEmpty();
      }
    }
  }

  @Test
  void voterAddedButNeverStarted_reset_clusterStartsOver() {
    try (TestCluster kvorum = TestCluster.start()) {
      TestMember member = kvorum.leader();
      try (JetcdClient client = JetcdClient.of(member)) {
        client
            .jetcd()
            .getClusterClient()
            .addMember(List.of(URI.create("http://127.0.0.1:1")))
            .join();
      }

      kvorum.reset();

      assertThat(put(member, "key", "value")).isEqualTo(2);
    }
  }

  @Test
  void authEnabledByTheTest_reset_isDisabledWithoutUsersOrRoles() {
    try (TestCluster kvorum = TestCluster.start();
        JetcdClient client = JetcdClient.of(kvorum.leader())) {
      Auth auth = client.jetcd().getAuthClient();
      auth.userAdd(bytes("root"), bytes("unknown")).join();
      auth.roleAdd(bytes("root")).join();
      auth.userGrantRole(bytes("root"), bytes("root")).join();
      auth.authEnable().join();

      kvorum.reset();

      assertThat(auth.userList().join().getUsers()).isEmpty();
      assertThat(auth.roleList().join().getRoles()).isEmpty();
    }
  }

  @Test
  void usersAndRolesAdded_reset_areDeletedAndRootKeepsItsToken() {
    try (TestCluster kvorum = TestCluster.builder().rootPassword("secret").start();
        JetcdClient root = asRoot(kvorum.leader(), "secret")) {
      Auth auth = root.jetcd().getAuthClient();
      auth.userAdd(bytes("alice"), bytes("password")).join();
      auth.roleAdd(bytes("readers")).join();
      auth.userGrantRole(bytes("root"), bytes("readers")).join();

      kvorum.reset();

      assertThat(auth.userList().join().getUsers()).containsExactly("root");
      assertThat(auth.roleList().join().getRoles()).containsExactly("root");
      assertThat(auth.userGet(bytes("root")).join().getRoles()).containsExactly("root");
    }
  }

  @Test
  void rootPasswordChanged_reset_isRestored() {
    try (TestCluster kvorum = TestCluster.builder().rootPassword("secret").start()) {
      TestMember member = kvorum.leader();
      try (JetcdClient root = asRoot(member, "secret")) {
        root.jetcd().getAuthClient().userChangePassword(bytes("root"), bytes("changed")).join();
      }

      kvorum.reset();

      try (JetcdClient root = asRoot(member, "secret")) {
        assertThat(root.get("key")).isEmpty();
      }
      assertThatThrownBy(() -> localValue(member, "key"))
          .hasMessageContaining("user name is empty");
    }
  }
}
