package io.kvorum.benchmarks.cluster;

import com.google.protobuf.ByteString;
import io.grpc.ManagedChannel;
import io.grpc.StatusRuntimeException;
import io.kvorum.e2e.cluster.ClusterMember;
import io.kvorum.proto.etcd.KVGrpc;
import io.kvorum.proto.etcd.RangeRequest;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.TimeUnit;

/// Polls a member every few milliseconds to detect when it has reached a revision.
final class RevisionPoller {
  private static final long POLL_MILLIS = 5;

  private RevisionPoller() {}

  /// Returns the member's revision, as seen by a serializable read.
  static long currentRevision(ClusterMember member) {
    ManagedChannel channel = member.process().newChannel();
    try {
      return revision(channel);
    } finally {
      channel.shutdownNow();
    }
  }

  private static long revision(ManagedChannel channel) {
    return KVGrpc.newBlockingStub(channel)
        .withDeadlineAfter(1, TimeUnit.SECONDS)
        .range(
            RangeRequest.newBuilder()
                .setKey(ByteString.copyFromUtf8("nothing"))
                .setSerializable(true)
                .build())
        .getHeader()
        .getRevision();
  }

  /// Waits until the member serves serializable reads at `revision`.
  static void await(ClusterMember member, long revision, Duration timeout)
      throws IOException, InterruptedException {
    long deadline = System.nanoTime() + timeout.toNanos();

    ManagedChannel channel = member.process().newChannel();
    try {
      while (!hasReached(channel, revision)) {
        awaitNextPoll(member, deadline);
        channel.resetConnectBackoff();
      }
    } finally {
      channel.shutdownNow();
    }
  }

  private static boolean hasReached(ManagedChannel channel, long revision) {
    try {
      return revision(channel) >= revision;
    } catch (StatusRuntimeException _) {
      return false; // not serving yet
    }
  }

  private static void awaitNextPoll(ClusterMember member, long deadline)
      throws IOException, InterruptedException {
    if (!member.isRunning()) {
      throw new IOException(member.name() + " has exited; see " + member.logFile());
    }
    if (System.nanoTime() - deadline > 0) {
      throw new IOException(member.endpoint() + " did not catch up in time");
    }
    Thread.sleep(POLL_MILLIS);
  }
}
