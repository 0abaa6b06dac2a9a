package io.kvorum.admin.doctor;

import static io.kvorum.server.RunningMember.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.admin.AdminFeature;
import io.kvorum.common.FileOperations;
import io.kvorum.proto.admin.AdminGrpc;
import io.kvorum.proto.admin.DoctorRequest;
import io.kvorum.proto.admin.DoctorResponse;
import io.kvorum.proto.health.MemberHealth;
import io.kvorum.replica.data.RollbackMarker;
import io.kvorum.server.RunningMember;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Checks what `doctor` says about a member that is up, but cannot join its peers.
@Tag("full")
class DisconnectedMemberIT {
  @TempDir private Path directory;
  private List<RunningMember> members = List.of();

  @AfterEach
  void stop() {
    members.forEach(RunningMember::close);
  }

  @Test
  void twoOlderVolumesStartFirst_thirdHasTheWrites_isReportedWithItsReasonAndKept()
      throws Exception {
    members = RunningMember.cluster(directory, 3, it -> it.features(List.of(new AdminFeature())));
    List<RunningMember> older = members.subList(0, 2);
    RunningMember newest = members.getLast();
    members.forEach(RunningMember::stop);
    for (RunningMember member : older) {
      copy(member.embedded().data(), snapshotOf(member));
    }
    start(members);
    eventually(() -> newest.put("only-on", "c"));
    members.forEach(RunningMember::stop);
    for (RunningMember member : older) {
      FileOperations.deleteTree(member.embedded().data());
      Files.move(snapshotOf(member), member.embedded().data());
    }
    start(older);

    newest.launch();
    awaitDiagnosis("rejected", "rejected by its peers", "forked history");
    newest.stop();
    new RollbackMarker(newest.embedded().data()).create(); // it now waits before it opens its log
    newest.launch(builder -> builder.set("auto-replace", "true"));
    awaitDiagnosis("replacing", "its data directory is stale: it is waiting for");
  }

  private void awaitDiagnosis(String state, String... reasons) {
    eventually(() -> {
      DoctorResponse response =
          AdminGrpc.newBlockingStub(members.getFirst().channel())
              .doctor(DoctorRequest.getDefaultInstance());
      assertThat(response.getFindingsList())
          .filteredOn(finding -> finding.getCheck().equals("members"))
          .singleElement()
          .satisfies(finding -> {
            assertThat(finding.getMessage()).startsWith("Member c is running").contains(reasons);
            assertThat(finding.getRemedy()).startsWith("Do not remove");
          });
      assertThat(response.getMembersList()).map(MemberHealth::getState).contains(state);
      assertThat(response.toString()).doesNotContain("member remove", "directories away");
    });
  }

  private static void start(List<RunningMember> members) throws Exception {
    members.forEach(RunningMember::launch);
    for (RunningMember member : members) {
      member.server();
    }
  }

  private Path snapshotOf(RunningMember member) {
    return directory.resolve("snapshot-" + member.embedded().name());
  }

  private static void copy(Path original, Path copy) throws IOException {
    try (Stream<Path> files = Files.walk(original)) {
      for (Path file : files.toList()) {
        Files.copy(file, copy.resolve(original.relativize(file)));
      }
    }
  }
}
