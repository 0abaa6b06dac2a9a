package io.kvorum.client.core;

import io.kvorum.proto.etcd.ClusterGrpc;
import io.kvorum.proto.etcd.MemberAddRequest;
import io.kvorum.proto.etcd.MemberAddResponse;
import io.kvorum.proto.etcd.MemberListRequest;
import io.kvorum.proto.etcd.MemberListResponse;
import io.kvorum.proto.etcd.MemberPromoteRequest;
import io.kvorum.proto.etcd.MemberPromoteResponse;
import io.kvorum.proto.etcd.MemberRemoveRequest;
import io.kvorum.proto.etcd.MemberRemoveResponse;
import io.kvorum.proto.etcd.MemberUpdateRequest;
import io.kvorum.proto.etcd.MemberUpdateResponse;
import io.kvorum.proto.membership.JoinRequest;
import io.kvorum.proto.membership.JoinResponse;
import io.kvorum.proto.membership.MembershipGrpc;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/// Lists and changes cluster membership. The response to a change contains the updated member list.
public final class ClusterClient {
  private final CallExecutor callExecutor;

  ClusterClient(CallExecutor callExecutor) {
    this.callExecutor = callExecutor;
  }

  public CompletableFuture<MemberListResponse> list() {
    return callExecutor.read(
        ClusterGrpc.getMemberListMethod(),
        MemberListRequest.newBuilder().setLinearizable(true).build());
  }

  /// Lists the members from the serving member's local state, which may be stale but is available
  /// without a leader.
  public CompletableFuture<MemberListResponse> listSerializable() {
    return callExecutor.readLocally(
        ClusterGrpc.getMemberListMethod(), MemberListRequest.getDefaultInstance());
  }

  /// Adds a voting member. It counts toward the quorum immediately, even before it is started.
  public CompletableFuture<MemberAddResponse> add(List<String> peerUrls) {
    return add(MemberAddRequest.newBuilder().addAllPeerURLs(peerUrls).build());
  }

  /// Adds a learner, which replicates the log but does not vote until promoted.
  public CompletableFuture<MemberAddResponse> addLearner(List<String> peerUrls) {
    return add(MemberAddRequest.newBuilder().addAllPeerURLs(peerUrls).setIsLearner(true).build());
  }

  private CompletableFuture<MemberAddResponse> add(MemberAddRequest request) {
    return callExecutor.write(ClusterGrpc.getMemberAddMethod(), request);
  }

  /// Adds the calling member as a learner. Unlike [#addLearner], this fails if an operator has
  /// removed a member with one of these URLs. etcd does not support it.
  public CompletableFuture<JoinResponse> join(List<String> peerUrls) {
    return callExecutor.write(
        MembershipGrpc.getJoinMethod(), JoinRequest.newBuilder().addAllPeerUrls(peerUrls).build());
  }

  /// Removes a member that is down and adds a learner under its name, in one change. etcd does not
  /// support it.
  public CompletableFuture<JoinResponse> replace(long id, List<String> peerUrls) {
    return callExecutor.write(
        MembershipGrpc.getJoinMethod(),
        JoinRequest.newBuilder().setReplacedId(id).addAllPeerUrls(peerUrls).build());
  }

  public CompletableFuture<MemberRemoveResponse> remove(long id) {
    return callExecutor.write(
        ClusterGrpc.getMemberRemoveMethod(), MemberRemoveRequest.newBuilder().setID(id).build());
  }

  /// Updates a member's peer URLs.
  public CompletableFuture<MemberUpdateResponse> update(long id, List<String> peerUrls) {
    return callExecutor.write(
        ClusterGrpc.getMemberUpdateMethod(),
        MemberUpdateRequest.newBuilder().setID(id).addAllPeerURLs(peerUrls).build());
  }

  /// Promotes a learner to a voting member. Fails unless the learner has nearly caught up with the
  /// leader.
  public CompletableFuture<MemberPromoteResponse> promote(long id) {
    return callExecutor.write(
        ClusterGrpc.getMemberPromoteMethod(), MemberPromoteRequest.newBuilder().setID(id).build());
  }
}
