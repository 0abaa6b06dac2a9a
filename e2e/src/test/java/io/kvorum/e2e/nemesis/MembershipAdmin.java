package io.kvorum.e2e.nemesis;

import io.grpc.ManagedChannel;
import io.grpc.StatusRuntimeException;
import io.kvorum.proto.etcd.ClusterGrpc;
import io.kvorum.proto.etcd.Member;
import io.kvorum.proto.etcd.MemberAddRequest;
import io.kvorum.proto.etcd.MemberListRequest;
import io.kvorum.proto.etcd.MemberRemoveRequest;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/// Changes cluster membership as an operator would, trying each member in turn until one succeeds.
/// An unknown outcome is resolved by checking the member list.
final class MembershipAdmin implements AutoCloseable {
  private static final int RPC_TIMEOUT_MILLIS = 3_000;
  private static final int PAUSE_MILLIS = 100;

  private final List<ManagedChannel> members;

  MembershipAdmin(ClusterConnector clusterConnector) {
    members = clusterConnector.channels();
  }

  /// Sends a membership change to one member. Throws if it is rejected or its outcome is unknown.
  private interface Change {
    void sendTo(ClusterGrpc.ClusterBlockingStub member);
  }

  /// Removes the member with this peer URL. Returns false if that is not confirmed within
  /// `timeout`.
  boolean remove(String peerUrl, Duration timeout) throws InterruptedException {
    return retry(
        timeout,
        member -> {
          Optional<Member> found = find(member, peerUrl);
          if (found.isPresent()) {
            var _ =
                member.memberRemove(
                    MemberRemoveRequest.newBuilder().setID(found.get().getID()).build());
          }
        });
  }

  /// Adds a voting member with this peer URL. Returns false if that is not confirmed within
  /// `timeout`.
  boolean add(String peerUrl, Duration timeout) throws InterruptedException {
    return retry(
        timeout,
        member -> {
          if (find(member, peerUrl).isEmpty()) {
            var _ = member.memberAdd(MemberAddRequest.newBuilder().addPeerURLs(peerUrl).build());
          }
        });
  }

  /// Finds a member by peer URL. The read is linearizable, so it reflects every acknowledged
  /// change.
  private static Optional<Member> find(ClusterGrpc.ClusterBlockingStub member, String peerUrl) {
    return member
        .memberList(MemberListRequest.newBuilder().setLinearizable(true).build())
        .getMembersList()
        .stream()
        .filter(one -> one.getPeerURLsList().contains(peerUrl))
        .findAny();
  }

  private boolean retry(Duration timeout, Change change) throws InterruptedException {
    long deadlineNanos = System.nanoTime() + timeout.toNanos();
    while (System.nanoTime() < deadlineNanos) {
      for (ManagedChannel channel : members) {
        try {
          change.sendTo(
              ClusterGrpc.newBlockingStub(channel)
                  .withDeadlineAfter(RPC_TIMEOUT_MILLIS, TimeUnit.MILLISECONDS));
          return true;
        } catch (StatusRuntimeException _) {
          TimeUnit.MILLISECONDS.sleep(PAUSE_MILLIS); // then try the next member
        }
      }
    }
    return false;
  }

  @Override
  public void close() {
    members.forEach(ManagedChannel::shutdownNow);
  }
}
