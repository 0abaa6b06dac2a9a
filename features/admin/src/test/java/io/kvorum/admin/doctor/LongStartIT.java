package io.kvorum.admin.doctor;

import static io.kvorum.server.RunningMember.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.admin.AdminFeature;
import io.kvorum.proto.admin.AdminGrpc;
import io.kvorum.proto.admin.DoctorRequest;
import io.kvorum.proto.admin.DoctorResponse;
import io.kvorum.replica.apply.ApplyLimits;
import io.kvorum.server.RunningMember;
import io.kvorum.server.ServerHooks;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests a member whose start is held up before it connects to its peers, as by a long log.
@Tag("slow")
class LongStartIT {
  private final CompletableFuture<Void> released = new CompletableFuture<>();
  private List<RunningMember> members;

  @BeforeEach
  void start(@TempDir Path directory) throws Exception {
    members = RunningMember.cluster(directory, 3, it -> it.features(List.of(new AdminFeature())));
  }

  @AfterEach
  void stop() {
    released.complete(null);
    members.forEach(RunningMember::close);
  }

  @Test
  void memberOpensItsData_diagnosed_isShownAsStartingAndUnavailable() {
    RunningMember member = members.getLast();
    member.stop();

    member.launch(builder ->
        builder.hooks(
            new ServerHooks() {
              @Override
              public ApplyLimits tune(ApplyLimits limits) {
                released.join();
                return limits;
              }
            }));

    eventually(() -> {
      DoctorResponse report = doctor();
      assertThat(report.getFindingsList())
          .filteredOn(it -> it.getMessage().startsWith("Member c"))
          .singleElement()
          .asString()
          .contains("is starting", "reading its log", "connects by itself");
      assertThat(report.getMembersList())
          .anyMatch(it -> it.getStateDescription().contains("reading its log"));
      assertThat(report.getFailureTolerance()).isZero();
    });
    released.complete(null);
    eventually(() -> assertThat(doctor().getFailureTolerance()).isOne());
  }

  private DoctorResponse doctor() {
    return AdminGrpc.newBlockingStub(members.getFirst().channel())
        .doctor(DoctorRequest.getDefaultInstance());
  }
}
