package io.kvorum.e2e.cluster;

import static io.kvorum.e2e.Polling.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.StatusRuntimeException;
import io.kvorum.proto.etcd.HashKVRequest;
import io.kvorum.proto.etcd.HashKVResponse;
import java.util.List;
import java.util.Objects;

/// The hash of a member's keys, which `etcdctl endpoint hashkv` shows.
record KeyHash(int hash, long compactRevision) {

  /// Waits until the member has reached this revision, and returns its hash there.
  static KeyHash of(ClusterMember member, long revision) {
    HashKVRequest request = HashKVRequest.newBuilder().setRevision(revision).build();
    HashKVResponse response =
        await(member.name() + " to reach revision " + revision)
            .ignoreExceptionsInstanceOf(StatusRuntimeException.class)
            .until(() -> member.maintenance().hashKV(request), Objects::nonNull);
    return new KeyHash(response.getHash(), response.getCompactRevision());
  }

  /// Checks that all members have the same keys at the newest revision of the first.
  static void assertEqualOn(List<ClusterMember> members) {
    long revision = members.getFirst().status().getHeader().getRevision();
    KeyHash first = of(members.getFirst(), revision);
    for (ClusterMember member : members) {
      assertThat(of(member, revision)).as(member.name()).isEqualTo(first);
    }
  }
}
