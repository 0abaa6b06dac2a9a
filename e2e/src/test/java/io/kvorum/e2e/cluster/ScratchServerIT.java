package io.kvorum.e2e.cluster;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.proto.etcd.PutRequest;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// The warm-up of `kvorum server`, which sends requests to a scratch server (decision 65).
@Tag("full")
class ScratchServerIT {
  @Test
  void follower_restarted_warmsUpWithoutATrace(@TempDir Path directory) throws Exception {
    try (Cluster cluster = Cluster.start(directory)) {
      ClusterMember member = cluster.followers().getFirst();
      PutRequest put = PutRequest.newBuilder().setKey(copyFromUtf8("key")).build();
      long revision = member.kv().put(put).getHeader().getRevision();

      member.stop();
      member.restart("--warm-up-timeout=5m");

      assertThat(member.countLogLines("\"state\":\"warming_up\"")).isOne();
      assertThat(member.countLogLines("finished the warm-up")).isOne();
      assertThat(member.countLogLines("starting an etcd server")).isEqualTo(2);
      assertThat(member.dataDirectory().resolve("member/tmp/warm-up")).doesNotExist();
      assertThat(member.kv().put(put).getHeader().getRevision()).isEqualTo(revision + 1);
    }
  }
}
