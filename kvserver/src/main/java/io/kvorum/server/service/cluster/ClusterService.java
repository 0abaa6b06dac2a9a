package io.kvorum.server.service.cluster;

import io.grpc.BindableService;
import io.grpc.stub.StreamObserver;
import io.kvorum.proto.etcd.ClusterGrpc;
import io.kvorum.proto.etcd.Member;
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
import io.kvorum.raft.membership.MemberId;
import io.kvorum.replica.command.MembershipError;
import io.kvorum.replica.maintenance.AutomaticActions;
import io.kvorum.replica.membership.ReconfigurationValidator;
import io.kvorum.replica.proto.command.LogCommand;
import io.kvorum.replica.proto.command.MemberAddresses;
import io.kvorum.replica.proto.command.MemberChange;
import io.kvorum.replica.state.ClusterState;
import io.kvorum.server.pipeline.GrpcErrors;
import io.kvorum.server.pipeline.ReadIndexBarrier;
import io.kvorum.server.pipeline.Reply;
import io.kvorum.server.pipeline.ResponseHeaders;
import io.kvorum.server.pipeline.ServiceContext;
import io.kvorum.server.pipeline.WriteExecutor;
import java.util.List;
import java.util.Optional;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/// Serves etcd's Cluster API (spec/api.md §3.5). Response headers carry no revision. A membership
/// change completes once this member has applied it, and the response lists the resulting members.
public final class ClusterService extends ClusterGrpc.ClusterImplBase {
  private final Supplier<ClusterState> clusterState;
  private final ReconfigurationValidator validator;
  private final WriteExecutor writeExecutor;
  private final ReadIndexBarrier readBarrier;
  private final ResponseHeaders headers;
  private final AutomaticActions actions;
  private final LongSupplier epochSeconds;

  /// @param epochSeconds supplies the current time, used to derive new member IDs
  public ClusterService(
      ServiceContext context,
      ReconfigurationValidator validator,
      AutomaticActions actions,
      LongSupplier epochSeconds) {
    this.clusterState = context.clusterState();
    this.validator = validator;
    this.writeExecutor = context.writes();
    this.readBarrier = context.reads();
    this.headers = context.headers();
    this.actions = actions;
    this.epochSeconds = epochSeconds;
  }

  @Override
  public void memberAdd(MemberAddRequest request, StreamObserver<MemberAddResponse> observer) {
    Reply<MemberAddResponse> reply = Reply.to(observer);
    Optional<MembershipError> error =
        ReconfigurationValidator.validateUrls(request.getPeerURLsList());
    if (error.isPresent()) {
      reply.fail(GrpcErrors.toStatus(error.get()));
      return;
    }
    MemberChange change =
        validator.newAddChange(
            request.getPeerURLsList(), request.getIsLearner(), epochSeconds.getAsLong());
    Member newMember =
        Member.newBuilder()
            .setID(change.getAdded().getId())
            .addAllPeerURLs(change.getAdded().getPeerUrlsList())
            .setIsLearner(request.getIsLearner())
            .build();
    propose(
        change,
        reply,
        () ->
            MemberAddResponse.newBuilder()
                .setHeader(headers.withoutRevision())
                .setMember(newMember)
                .addAllMembers(members())
                .build());
  }

  /// Returns the `kvorum.v1.Membership` service (spec/admin.md §8).
  public BindableService membership() {
    return new MembershipGrpc.MembershipImplBase() {
      @Override
      public void join(JoinRequest request, StreamObserver<JoinResponse> observer) {
        addOrReplace(request, observer);
      }
    };
  }

  private void addOrReplace(JoinRequest request, StreamObserver<JoinResponse> observer) {
    Reply<JoinResponse> reply = Reply.to(observer);
    List<String> peerUrls = request.getPeerUrlsList();
    Optional<MembershipError> error = ReconfigurationValidator.validateUrls(peerUrls);
    if (error.isPresent()) {
      reply.fail(GrpcErrors.toStatus(error.get()));
    } else if (request.getReplacedId() == 0) {
      MemberChange.Builder change =
          validator.newAddChange(peerUrls, true, epochSeconds.getAsLong()).toBuilder();
      MemberChange.Added added = change.getAddedBuilder().setAutomatic(true).build();
      propose(change.build(), reply, () -> joinResponse(added.getId(), added.getPeerUrlsList()));
    } else {
      replace(new MemberId(request.getReplacedId()), peerUrls, reply);
    }
  }

  private void replace(MemberId old, List<String> peerUrls, Reply<JoinResponse> reply) {
    MemberChange change =
        ReconfigurationValidator.newReplaceChange(old, peerUrls, epochSeconds.getAsLong());
    MemberChange.Replaced replaced = change.getReplaced();
    propose(
        change,
        reply,
        () -> {
          actions.record(
              AutomaticActions.Kind.MEMBER_REPLACE,
              "replaced member %s, which had lost its data, with learner %s"
                  .formatted(old, new MemberId(replaced.getNewId())));
          return joinResponse(replaced.getNewId(), replaced.getPeerUrlsList());
        });
  }

  private JoinResponse joinResponse(long id, List<String> peerUrls) {
    return JoinResponse.newBuilder()
        .setHeader(headers.withoutRevision())
        .setMember(Member.newBuilder().setID(id).addAllPeerURLs(peerUrls).setIsLearner(true))
        .addAllMembers(members())
        .build();
  }

  @Override
  public void memberRemove(
      MemberRemoveRequest request, StreamObserver<MemberRemoveResponse> observer) {
    propose(
        MemberChange.newBuilder().setRemoved(request.getID()).build(),
        Reply.to(observer),
        () ->
            MemberRemoveResponse.newBuilder()
                .setHeader(headers.withoutRevision())
                .addAllMembers(members())
                .build());
  }

  @Override
  public void memberPromote(
      MemberPromoteRequest request, StreamObserver<MemberPromoteResponse> observer) {
    propose(
        MemberChange.newBuilder().setPromoted(request.getID()).build(),
        Reply.to(observer),
        () ->
            MemberPromoteResponse.newBuilder()
                .setHeader(headers.withoutRevision())
                .addAllMembers(members())
                .build());
  }

  @Override
  public void memberUpdate(
      MemberUpdateRequest request, StreamObserver<MemberUpdateResponse> observer) {
    Reply<MemberUpdateResponse> reply = Reply.to(observer);
    Optional<MembershipError> error =
        ReconfigurationValidator.validateUrls(request.getPeerURLsList());
    if (error.isPresent()) {
      reply.fail(GrpcErrors.toStatus(error.get()));
      return;
    }
    submit(
        LogCommand.newBuilder()
            .setMemberAddresses(
                MemberAddresses.newBuilder()
                    .setMemberId(request.getID())
                    .addAllPeerUrls(request.getPeerURLsList().stream().sorted().toList())),
        reply,
        () ->
            MemberUpdateResponse.newBuilder()
                .setHeader(headers.withoutRevision())
                .addAllMembers(members())
                .build());
  }

  @Override
  public void memberList(MemberListRequest request, StreamObserver<MemberListResponse> observer) {
    Reply<MemberListResponse> reply = Reply.to(observer);
    if (request.getLinearizable()) {
      readBarrier.runLinearizable(reply, () -> reply.send(memberList()));
    } else {
      reply.send(memberList());
    }
  }

  private MemberListResponse memberList() {
    return MemberListResponse.newBuilder()
        .setHeader(headers.withoutRevision())
        .addAllMembers(members())
        .build();
  }

  private <RespT> void propose(MemberChange change, Reply<RespT> reply, Supplier<RespT> response) {
    Optional<MembershipError> rejection = validator.validate(change);
    if (rejection.isPresent()) {
      reply.fail(GrpcErrors.toStatus(rejection.get()));
    } else {
      submit(LogCommand.newBuilder().setMemberChange(change), reply, response);
    }
  }

  private <RespT> void submit(
      LogCommand.Builder command, Reply<RespT> reply, Supplier<RespT> response) {
    writeExecutor.proposeAndHandle(command, reply, (applied, header) -> reply.send(response.get()));
  }

  /// Returns the current members, ordered by ID.
  private List<Member> members() {
    return clusterState.get().membership().getMembersList().stream()
        .map(member ->
            Member.newBuilder()
                .setID(member.getId())
                .setName(member.getName())
                .addAllPeerURLs(member.getPeerUrlsList())
                .addAllClientURLs(member.getClientUrlsList())
                .setIsLearner(member.getLearner())
                .build())
        .toList();
  }
}
