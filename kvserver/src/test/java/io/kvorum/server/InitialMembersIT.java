package io.kvorum.server;

import static io.kvorum.server.RunningMember.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.common.FileOperations;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests that empty members form a cluster only together with all initial members (decision 20).
class InitialMembersIT {
  @TempDir private Path directory;
  private List<RunningMember> members = List.of();
  private List<RunningMember> wiped = List.of();
  private RunningMember third;

  /// Stops three members that have a key, and takes away the data of two.
  @BeforeEach
  void loseTwoVolumes() throws Exception {
    members =
        RunningMember.cluster(directory, 3, builder -> builder.set("unsafe-no-fsync", "true"));
    wiped = members.subList(0, 2);
    third = members.getLast();
    third.put("key", "value");
    members.forEach(RunningMember::stop);
    for (RunningMember member : wiped) {
      Files.move(member.embedded().data(), directory.resolve("lost-" + member.embedded().name()));
    }
  }

  @AfterEach
  void close() {
    members.forEach(RunningMember::close);
  }

  @Test
  void twoVolumesLostAndTheThirdMemberDown_started_waitForItAndAreRefused() throws Exception {
    wiped.forEach(RunningMember::launch);

    for (RunningMember member : wiped) {
      eventually(() ->
          assertThat(member.getWithStatus("/readyz"))
              .startsWith("503")
              .contains("waiting for " + third.embedded().peerUrl() + " to confirm"));
    }
    third.launch();

    for (RunningMember member : wiped) {
      assertThatThrownBy(member::server).hasMessageContaining("has already been bootstrapped");
      assertThat(member.file("identity")).doesNotExist();
    }
  }

  @Test
  void waitingMember_itsVolumeArrives_startsOnIt() throws Exception {
    RunningMember member = wiped.getFirst();
    member.launch();
    eventually(() -> assertThat(member.get("/readyz")).contains("to confirm"));

    Files.move(member.embedded().data(), directory.resolve("empty"));
    Files.move(directory.resolve("lost-" + member.embedded().name()), member.embedded().data());
    eventually(() -> assertThat(member.get("/readyz")).contains("quorum:"));
    third.launch();
    member.server();

    assertThat(member.readAll(0)).hasSize(1);
  }

  @Test
  void bootstrapWithQuorum_oneMemberIsLate_formsTheClusterWhichItThenJoins() throws Exception {
    FileOperations.deleteTree(third.embedded().data());
    wiped.forEach(member -> member.launch(builder -> builder.set("bootstrap-with-quorum", "true")));
    for (RunningMember member : wiped) {
      member.server();
    }
    long revision = wiped.getFirst().put("early", "value");

    third.launch();
    third.server();

    assertThat(third.readAll(revision)).hasSize(1);
    assertThat(third.status().getIsLearner()).isFalse();
    assertThat(third.metric("etcd_snap_db_save_total_duration_seconds_count")).isZero();
  }
}
