package io.kvorum.e2e.cluster;

import static io.kvorum.e2e.Polling.await;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.kvorum.proto.etcd.PutRequest;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Stops a process while it repairs its store (spec/operations.md §5.18). The next one never opens
/// a database before it verifies the snapshot.
@Tag("full")
class InterruptedRepairIT {

  @TempDir Path directory;

  @Test
  void repair_terminated_resumesInTheNextProcess() throws Exception {
    try (Cluster cluster = Cluster.start(directory)) {
      ClusterMember leader = cluster.leader();
      ClusterMember damaged = cluster.followers().getFirst();
      ClusterMember confirmingPeer = cluster.followers().getLast();
      var _ =
          leader.kv().put(PutRequest.newBuilder().setKey(ByteString.copyFromUtf8("key")).build());
      assertThat(damaged.process().terminate()).isZero();
      Files.writeString(damaged.dataDirectory().resolve("member/db/CURRENT"), "garbage");
      confirmingPeer.pause();

      damaged.start();
      var _ =
          await("the repair to begin")
              .until(() -> damaged.countLogLines("waiting for a snapshot"), lines -> lines > 0);
      assertThat(damaged.process().get("/livez")).isEqualTo("ok\n");
      assertThat(damaged.process().terminate()).isZero();
      confirmingPeer.resume();
      damaged.restart();

      assertThat(damaged.countLogLines("store_repair")).isOne();
      KeyHash.assertEqualOn(cluster.members());
    }
  }
}
