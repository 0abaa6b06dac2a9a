package io.kvorum.benchmarks.size;

import com.google.protobuf.ByteString;
import io.grpc.ManagedChannel;
import io.grpc.StatusRuntimeException;
import io.kvorum.e2e.cluster.ClusterMember;
import io.kvorum.proto.etcd.KVGrpc;
import io.kvorum.proto.etcd.RangeRequest;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Predicate;

/// Polls a member to detect when it serves requests.
final class RevisionPoller {
  private static final Duration POLL_INTERVAL = Duration.ofMillis(20);
  private static final Duration TIMEOUT = Duration.ofMinutes(30);

  private RevisionPoller() {}

  static void awaitLinearizableRead(ClusterMember member) throws IOException, InterruptedException {
    await(member, channel -> revision(channel, false) > 0);
  }

  /// Waits until a member has the revision that the leader had 0.2 s earlier. Unlike a linearizable
  /// read, this works for a learner.
  static void awaitCurrent(ClusterMember member, ClusterMember leader)
      throws IOException, InterruptedException {
    await(
        member,
        channel -> {
          long target = leader.status().getHeader().getRevision();
          LockSupport.parkNanos(Duration.ofMillis(200).toNanos());
          return revision(channel, true) >= target;
        });
  }

  private static long revision(ManagedChannel channel, boolean isSerializable) {
    RangeRequest request =
        RangeRequest.newBuilder()
            .setKey(ByteString.copyFromUtf8("nothing"))
            .setSerializable(isSerializable)
            .build();
    try {
      return KVGrpc.newBlockingStub(channel)
          .withDeadlineAfter(Duration.ofSeconds(1))
          .range(request)
          .getHeader()
          .getRevision();
    } catch (StatusRuntimeException _) {
      return 0; // not serving yet
    }
  }

  private static void await(ClusterMember member, Predicate<ManagedChannel> condition)
      throws IOException, InterruptedException {
    long deadlineNanos = System.nanoTime() + TIMEOUT.toNanos();
    ManagedChannel channel = member.process().newChannel();
    try {
      while (!condition.test(channel)) {
        if (!member.isRunning()) {
          throw new IOException(member.name() + " has exited");
        }
        if (System.nanoTime() - deadlineNanos > 0) {
          throw new IOException(member.name() + " did not catch up in time");
        }
        Thread.sleep(POLL_INTERVAL);
        channel.resetConnectBackoff();
      }
    } finally {
      channel.shutdownNow();
    }
  }
}
