package io.kvorum.embedded;

import static io.kvorum.embedded.Calls.asRoot;
import static io.kvorum.embedded.Calls.eventually;
import static io.kvorum.embedded.Calls.localValue;
import static io.kvorum.embedded.Calls.memberId;
import static io.kvorum.embedded.Calls.put;
import static io.kvorum.embedded.JetcdClient.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/// Starts, resumes, joins, and fails durable members.
class DurableMemberIT {
  @TempDir private Path directory;

  private Kvorum.Builder durable(String name) {
    return Kvorum.builder()
        .name(name)
        .dataDirectory(directory.resolve(name))
        .peerUrl(URI.create("http://localhost:0"));
  }

  @Test
  void memberWithRootPassword_closedAndStarted_keepsItsDataAndPassword() {
    try (Kvorum kvorum = durable("a").rootPassword("first").start();
        JetcdClient root = asRoot(kvorum.leader(), "first")) {
      root.put("key", "value").join();
    }

    try (Kvorum kvorum = durable("a").rootPassword("second").start();
        JetcdClient root = asRoot(kvorum.leader(), "first")) {
      assertThat(root.get("key")).hasSize(1);
      assertThatThrownBy(() -> localValue(kvorum.leader(), "key"))
          .hasMessageContaining("user name is empty");
    }
  }

  @Test
  void clusterWithAuth_joinedWithThePassword_gainsAVoterThatCanLead() {
    try (Kvorum first = Kvorum.builder().rootPassword("secret").start();
        Kvorum second =
            durable("b").join(first.endpoints().getFirst()).rootPassword("secret").start();
        JetcdClient root = asRoot(second.members().getFirst(), "secret")) {
      Member joined = second.members().getFirst();
      assertThat(root.jetcd().getClusterClient().listMember().join().getMembers())
          .hasSize(2)
          .noneMatch(member -> member.isLearner());

      joined.becomeLeader();

      assertThat(second.leader()).isEqualTo(joined);
      eventually(() -> root.put("key", "value").join());
    }
  }

  @Test
  void clusterWithAuth_joinedWithoutThePassword_startFails() {
    try (Kvorum first = Kvorum.builder().rootPassword("secret").start()) {
      assertThatExceptionOfType(KvorumException.class)
          .isThrownBy(durable("b").join(first.endpoints().getFirst())::start)
          .withMessageContaining("authentication is enabled; set rootPassword()")
          .withMessageNotContaining("--");
    }
  }

  @Test
  void unreachableCluster_startInterrupted_releasesTheDirectory() {
    Kvorum.Builder joining = durable("b").join(URI.create("http://127.0.0.1:1"));

    Thread.currentThread().interrupt();
    assertThatExceptionOfType(KvorumException.class)
        .isThrownBy(joining::start)
        .withMessageContaining("interrupted");

    assertThat(Thread.interrupted()).isTrue();
    durable("b").start().close();
  }

  @Test
  @DisabledOnOs(value = OS.WINDOWS, disabledReason = "cannot move a directory that is in use")
  void diskDisappears_storeIsFlushed_listenerRunsAfterTheMemberHasStopped() throws IOException {
    CompletableFuture<Thread> listenerThread = new CompletableFuture<>();
    try (Kvorum kvorum =
        durable("a").onFailure(cause -> listenerThread.complete(Thread.currentThread())).start()) {
      Member member = kvorum.leader();
      put(member, "key", "value");
      Files.move(directory.resolve("a"), directory.resolve("moved"));

      try (JetcdClient client = JetcdClient.of(member)) {
        var unused =
            client.jetcd().getMaintenanceClient().defragmentMember(member.endpoint().toString());
        assertThat(listenerThread).succeedsWithin(TIMEOUT);
      }

      assertThat(listenerThread.join().getName()).isEqualTo("a-failure-listener");
      assertThat(member.isRunning()).isFalse();
      Files.move(directory.resolve("moved"), directory.resolve("a"));
      try (Kvorum resumed = durable("a").clientUrl(member.endpoint()).start()) {
        assertThat(localValue(resumed.leader(), "key")).containsExactly("value");
      }
    }
  }

  /// A member can be removed only after its peers have been connected for five seconds.
  @Test
  @Tag("slow")
  void member_removedFromItsCluster_listenerCanCloseIt() {
    CompletableFuture<Kvorum> started = new CompletableFuture<>();
    CompletableFuture<Throwable> closed = new CompletableFuture<>();
    try (Kvorum first = Kvorum.start();
        Kvorum second =
            durable("b")
                .join(first.endpoints().getFirst())
                .onFailure(
                    cause -> {
                      started.join().close();
                      closed.complete(cause);
                    })
                .start();
        JetcdClient client = new JetcdClient(Calls.failFast(first.members().getFirst()).build())) {
      started.complete(second);
      long id = memberId(second.members().getFirst());

      eventually(
          () -> closed.isDone() ? id : client.jetcd().getClusterClient().removeMember(id).join());

      assertThat(closed).succeedsWithin(TIMEOUT).asString().contains("b has been removed");
    }
  }
}
