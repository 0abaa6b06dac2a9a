package io.kvorum.e2e.cluster;

import static io.kvorum.e2e.Polling.await;

import com.google.protobuf.ByteString;
import io.kvorum.proto.etcd.PutRequest;
import io.kvorum.proto.etcd.RangeRequest;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests members that connect to each other over Unix sockets (`unix://` URLs).
@Tag("full")
class UnixSocketPeersIT {
  private static final ByteString KEY = ByteString.copyFromUtf8("k");

  @TempDir private Path directory;

  @Test
  void learner_joinsOverUnixSockets_catchesUpAfterInitialMemberIsKilled() throws Exception {
    try (Cluster cluster =
        Cluster.builder(directory).size(1).stableLeader().unixSockets().start()) {
      ClusterMember initialMember = cluster.member(0);
      ClusterMember learner = cluster.addLearner("n2");
      learner.start();

      put(initialMember, "1");
      awaitValue(learner, "1");

      initialMember.kill(); // leaves its socket file behind
      initialMember.restart();

      put(initialMember, "2");
      awaitValue(learner, "2");
    }
  }

  private static void put(ClusterMember member, String value) {
    var _ =
        member
            .kv()
            .put(
                PutRequest.newBuilder()
                    .setKey(KEY)
                    .setValue(ByteString.copyFromUtf8(value))
                    .build());
  }

  private static void awaitValue(ClusterMember learner, String value) {
    RangeRequest read = RangeRequest.newBuilder().setKey(KEY).setSerializable(true).build();
    await("the learner to have " + value)
        .until(() ->
            learner.kv().range(read).getKvsList().stream()
                .anyMatch(kv -> kv.getValue().toStringUtf8().equals(value)));
  }
}
