package io.kvorum.server;

import static io.kvorum.server.RunningMember.bytes;
import static io.kvorum.server.RunningMember.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.proto.etcd.LeaseGrantRequest;
import io.kvorum.proto.etcd.LeaseGrpc;
import io.kvorum.proto.lock.LockGrpc;
import io.kvorum.proto.lock.LockRequest;
import io.kvorum.proto.lock.LockResponse;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// `Lock` calls that time out, and whose writes are applied once the quorum is back (decision 15).
@Tag("slow")
class LockWithoutQuorumIT {
  private static final long LEASE = 1;

  @TempDir private Path directory;

  /// The three cases share one outage, because a call takes seven seconds to time out.
  @Test
  void callsTimeOut_quorumReturns_onlyAKeyThatOneCallHasWrittenIsDeleted() throws Exception {
    List<RunningMember> members = RunningMember.cluster(directory, 2, builder -> builder);
    try (RunningMember leader = members.getFirst();
        RunningMember follower = members.getLast()) {
      leader.becomeLeader();
      var _ =
          LeaseGrpc.newBlockingStub(leader.channel())
              .leaseGrant(LeaseGrantRequest.newBuilder().setID(LEASE).setTTL(600).build());
      var _ = lock(leader, "held").join();

      follower.server().admin().crash();
      List<CompletableFuture<LockResponse>> calls =
          Stream.of("alone", "held", "retried", "retried").map(name -> lock(leader, name)).toList();
      for (CompletableFuture<LockResponse> call : calls) {
        assertThat(call.handle((_, failure) -> failure).join())
            .hasMessageContaining("request timed out");
      }
      follower.stop();
      follower.launch();

      // The grant and the first lock leave revision 2. Four writes and one delete follow.
      eventually(() -> assertThat(leader.status().getHeader().getRevision()).isEqualTo(7));
      assertThat(leader.readAll(0))
          .extracting(kv -> kv.getKey().toStringUtf8())
          .containsExactly("held/1", "retried/1");
    }
  }

  private static CompletableFuture<LockResponse> lock(RunningMember member, String name) {
    LockRequest request = LockRequest.newBuilder().setName(bytes(name)).setLease(LEASE).build();
    return CompletableFuture.supplyAsync(
        () -> LockGrpc.newBlockingStub(member.channel()).lock(request), Thread::startVirtualThread);
  }
}
