package io.kvorum.e2e.cluster;

import static io.kvorum.e2e.Polling.await;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.kvorum.client.core.RpcClient;
import io.kvorum.e2e.OptionalProgram;
import io.kvorum.proto.admin.AdminGrpc;
import io.kvorum.proto.admin.DoctorRequest;
import io.kvorum.proto.admin.DoctorResponse;
import io.kvorum.proto.etcd.PutRequest;
import io.kvorum.proto.health.Finding;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Asks a member for a diagnosis while its disk degrades, and then freezes it. The member is a
/// learner, so the one voter keeps committing.
@Tag("full")
class DoctorFaultsIT {
  private static final PutRequest PUT =
      PutRequest.newBuilder().setKey(ByteString.copyFromUtf8("k")).build();

  private static DoctorResponse doctor(ClusterMember member) {
    return AdminGrpc.newBlockingStub(member.channel())
        .withWaitForReady()
        .withDeadlineAfter(Duration.ofMinutes(1))
        .doctor(DoctorRequest.getDefaultInstance());
  }

  private static List<String> messages(ClusterMember member) {
    return doctor(member).getFindingsList().stream().map(Finding::getMessage).toList();
  }

  private static void writeUntilFound(ClusterMember leader, ClusterMember observer, String text) {
    await(text)
        .untilAsserted(() -> {
          var _ = leader.kv().put(PUT);
          assertThat(messages(observer)).anyMatch(message -> message.startsWith(text));
        });
  }

  @Test
  void learner_diskSlowsThenHangsThenProcessFreezes_eachCauseIsNamed(@TempDir Path directory)
      throws Exception {
    Path compiler = OptionalProgram.GCC.require();
    try (Cluster cluster = Cluster.builder(directory).size(1).processFaults(compiler).start()) {
      ClusterMember leader = cluster.leader();
      ClusterMember learner = cluster.addLearner("sick");
      learner.start();
      SyncFaults syncs = learner.processFaults().orElseThrow().syncs();

      syncs.delay(Duration.ofMillis(120));
      writeUntilFound(leader, learner, "The disk of sick is slow");

      syncs.delay(Duration.ofMinutes(10));
      writeUntilFound(leader, learner, "The disk of sick is stalled");
      try (RpcClient client = RpcClient.of("http://" + leader.endpoint())) {
        var _ = client.auth().addUser("user", "secret").get(); // is not applied ahead of the log
      }
      writeUntilFound(leader, learner, "sick is more than 5 seconds behind");

      learner.pause();
      assertThat(messages(leader))
          .anyMatch(text -> text.startsWith("Learner sick is slow: it is connected"));

      learner.resume();
      syncs.heal();
      await("recovery")
          .untilAsserted(() -> {
            var _ = leader.kv().put(PUT);
            assertThat(doctor(learner).getVerdict()).startsWith("The cluster is healthy.");
          });
    }
  }
}
