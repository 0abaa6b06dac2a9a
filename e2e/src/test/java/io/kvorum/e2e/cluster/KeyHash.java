package io.kvorum.e2e.cluster;

import static io.kvorum.e2e.Polling.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.StatusRuntimeException;
import io.kvorum.proto.etcd.HashKVRequest;
import io.kvorum.proto.etcd.HashKVResponse;
import java.util.List;
import java.util.Objects;

/// The hash of a member's keys, as shown by `etcdctl endpoint hashkv`.
record KeyHash(int hash, long compactRevision) {

  /// Waits for the member to reach this revision and returns its hash at that revision.
  static KeyHash of(ClusterMember member, long revision) {
    HashKVRequest request = HashKVRequest.newBuilder().setRevision(revision).build();
    HashKVResponse response =
        await(member.name() + " to reach revision " + revision)
            .ignoreExceptionsInstanceOf(StatusRuntimeException.class)
            .until(() -> member.maintenance().hashKV(request), Objects::nonNull);
    return new KeyHash(response.getHash(), response.getCompactRevision());
  }

  /// Asserts that all members have the same keys at the first member's current revision.
  static void assertEqualOn(List<ClusterMember> members) {
    long revision = members.getFirst().status().getHeader().getRevision();
    KeyHash first = of(members.getFirst(), revision);
    for (ClusterMember member : members) {
      assertThat(of(member, revision)).as(member.name()).isEqualTo(first);
    }
  }
}
