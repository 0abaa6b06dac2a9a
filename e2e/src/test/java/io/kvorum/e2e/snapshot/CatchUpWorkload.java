package io.kvorum.e2e.snapshot;

import static io.kvorum.e2e.Defragmentation.defragment;
import static io.kvorum.e2e.Polling.await;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.kvorum.e2e.Values;
import io.kvorum.e2e.cluster.Cluster;
import io.kvorum.e2e.cluster.ClusterMember;
import io.kvorum.proto.etcd.HashKVRequest;
import io.kvorum.proto.etcd.PutRequest;
import io.kvorum.proto.etcd.RangeRequest;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.Function;
import java.util.random.RandomGenerator;

/// Writes that make a member fall behind, and a check that it has caught up.
final class CatchUpWorkload {
  /// Reads the key that [#writeExcluding] writes last. Its value is its own revision.
  static final RangeRequest GET_LAST =
      RangeRequest.newBuilder().setKey(ByteString.copyFromUtf8("last")).build();

  private CatchUpWorkload() {}

  /// Returns the revision of the write.
  static long put(ClusterMember member, String key, ByteString value) {
    PutRequest request =
        PutRequest.newBuilder().setKey(ByteString.copyFromUtf8(key)).setValue(value).build();
    return member.kv().put(request).getHeader().getRevision();
  }

  /// The latest revision that the member has applied, from a serializable read.
  static long localRevision(ClusterMember member) {
    return member
        .kv()
        .range(GET_LAST.toBuilder().setSerializable(true).build())
        .getHeader()
        .getRevision();
  }

  /// Writes values of mixed sizes through the other members, and lets them truncate their logs.
  /// Returns the last revision.
  static long writeExcluding(Cluster cluster, ClusterMember excluded, int count) throws Exception {
    return writeExcluding(cluster, excluded, count, Values::random);
  }

  /// Like [#writeExcluding(Cluster, ClusterMember, int)], with incompressible values of one size.
  static long writeExcluding(Cluster cluster, ClusterMember excluded, int count, int valueBytes)
      throws Exception {
    byte[] value = new byte[valueBytes];
    return writeExcluding(
        cluster,
        excluded,
        count,
        random -> {
          random.nextBytes(value);
          return ByteString.copyFrom(value);
        });
  }

  private static long writeExcluding(
      Cluster cluster,
      ClusterMember excluded,
      int count,
      Function<RandomGenerator, ByteString> values)
      throws Exception {
    List<ClusterMember> others =
        cluster.members().stream().filter(member -> !member.equals(excluded)).toList();
    long revision = 0;
    for (int i = 0; i < count; i++) {
      revision = put(others.getFirst(), "k" + i % 50, values.apply(new SplittableRandom(i)));
    }
    // A member truncates its log only up to the state it has flushed; defragmenting forces a flush.
    // It defers the truncation while an earlier one is running, so one flush may not suffice.
    for (int flush = 0; flush < 3; flush++) {
      revision = put(others.getFirst(), "flush", ByteString.EMPTY);
      for (ClusterMember member : others) {
        defragment(member);
      }
    }
    return put(others.getFirst(), "last", ByteString.copyFromUtf8(Long.toString(revision + 1)));
  }

  /// Waits until all members have reached `revision`, and asserts that their hashes and values
  /// match there.
  static void assertConverges(Cluster cluster, long revision) {
    for (ClusterMember member : cluster.members()) {
      await(member.name() + " to reach revision " + revision)
          .until(() -> localRevision(member) >= revision);
    }
    HashKVRequest request = HashKVRequest.newBuilder().setRevision(revision).build();
    assertThat(
            cluster.members().stream()
                .map(member -> member.maintenance().hashKV(request).getHash())
                .distinct())
        .as("hashes at revision %d", revision)
        .hasSize(1);
    RangeRequest values =
        RangeRequest.newBuilder()
            .setKey(ByteString.copyFromUtf8("k"))
            .setRangeEnd(ByteString.copyFromUtf8("l"))
            .setRevision(revision)
            .setSerializable(true)
            .build();
    assertThat(
            cluster.members().stream()
                .map(member -> member.kv().range(values).getKvsList())
                .distinct()
                .count())
        .as("distinct states at revision %d", revision)
        .isOne();
  }
}
