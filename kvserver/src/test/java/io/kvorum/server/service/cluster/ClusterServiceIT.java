package io.kvorum.server.service.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.kvorum.proto.etcd.ClusterGrpc;
import io.kvorum.proto.etcd.ClusterGrpc.ClusterBlockingStub;
import io.kvorum.proto.etcd.KVGrpc;
import io.kvorum.proto.etcd.MaintenanceGrpc;
import io.kvorum.proto.etcd.MemberAddRequest;
import io.kvorum.proto.etcd.MemberAddResponse;
import io.kvorum.proto.etcd.MemberListRequest;
import io.kvorum.proto.etcd.MemberPromoteRequest;
import io.kvorum.proto.etcd.MemberRemoveRequest;
import io.kvorum.proto.etcd.MemberUpdateRequest;
import io.kvorum.proto.etcd.MoveLeaderRequest;
import io.kvorum.proto.etcd.PutRequest;
import io.kvorum.proto.etcd.RangeRequest;
import io.kvorum.proto.etcd.StatusRequest;
import io.kvorum.raft.RoleKind;
import io.kvorum.replica.auth.AuthRecords;
import io.kvorum.replica.command.MembershipError;
import io.kvorum.replica.command.Rejection;
import io.kvorum.replica.proposal.ProposalFailure;
import io.kvorum.replica.proto.command.MemberChange;
import io.kvorum.server.pipeline.ApiServerFixture;
import io.kvorum.server.pipeline.Calls;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/// Tests membership changes and the requests that learners serve (spec/api.md §3.5).
class ClusterServiceIT {
  private static final String URL = "http://10.0.0.9:2380";

  @TempDir Path directory;
  private ApiServerFixture fixture;
  private ClusterBlockingStub cluster;

  @BeforeEach
  void setUp() throws Exception {
    fixture = ApiServerFixture.in(directory.resolve("db"));
    cluster = ClusterGrpc.newBlockingStub(fixture.channel());
    fixture.commands.apply(MemberChange.getDefaultInstance(), 8);
  }

  @AfterEach
  void stop() {
    fixture.close();
  }

  @Test
  void memberRemove_memberIsDown_isProposedAndReturnsMembers() {
    var response = cluster.memberRemove(MemberRemoveRequest.newBuilder().setID(-5).build());

    assertThat(fixture.commands.proposed().getFirst().getMemberChange().getRemoved()).isEqualTo(-5);
    assertThat(response.getMembersList()).isEqualTo(ApiServerFixture.MEMBERS);
    assertThat(response.getHeader()).isEqualTo(fixture.headers.withoutRevision());
  }

  @Test
  void memberAdd_learner_returnsIdAndSortedUrls() {
    MemberAddResponse response =
        cluster.memberAdd(
            MemberAddRequest.newBuilder()
                .addPeerURLs(URL)
                .addPeerURLs("http://10.0.0.8:2380")
                .setIsLearner(true)
                .build());

    MemberChange.Added proposed =
        fixture.commands.proposed().getFirst().getMemberChange().getAdded();
    assertThat(proposed.getPeerUrlsList()).containsExactly("http://10.0.0.8:2380", URL);
    assertThat(proposed.getLearner()).isTrue();
    assertThat(proposed.getMaxLearners()).isEqualTo(1);
    assertThat(response.getMember().getID()).isEqualTo(proposed.getId()).isNotZero();
    assertThat(response.getMember().getIsLearner()).isTrue();
    assertThat(response.getMembersList()).isEqualTo(ApiServerFixture.MEMBERS);
  }

  /// The member list must be authorized against equally recent auth state.
  @Test
  void memberList_authEnabledConcurrently_requiresAuthentication() {
    fixture.applyBeforeReads = () -> fixture.apply(new AuthRecords()::store);

    Status status =
        Calls.failureOf(
            () -> cluster.memberList(MemberListRequest.newBuilder().setLinearizable(true).build()));

    assertThat(status.getDescription()).isEqualTo("etcdserver: user name is empty");
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "10.0.0.9:2380", "ftp://10.0.0.9:2380", "http://h", "http://h:1/x"})
  void memberAdd_invalidPeerUrl_isRejected(String url) {
    Status status =
        Calls.failureOf(
            () -> cluster.memberAdd(MemberAddRequest.newBuilder().addPeerURLs(url).build()));

    assertThat(status.getCode()).isEqualTo(Status.Code.INVALID_ARGUMENT);
    assertThat(status.getDescription()).isEqualTo("etcdserver: given member URLs are invalid");
  }

  @Test
  void membershipChanges_unknownMember_areRejected() {
    for (Runnable call :
        new Runnable[] {
          () -> cluster.memberRemove(MemberRemoveRequest.newBuilder().setID(99).build()),
          () -> cluster.memberPromote(MemberPromoteRequest.newBuilder().setID(99).build())
        }) {
      Status status = Calls.failureOf(call);
      assertThat(status.getCode()).isEqualTo(Status.Code.NOT_FOUND);
      assertThat(status.getDescription()).isEqualTo("etcdserver: member not found");
    }
  }

  @ParameterizedTest
  @EnumSource(MembershipError.class)
  void rejection_byTheStateMachineOrTheLeader_hasTheSameStatus(MembershipError rejection) {
    fixture.commands.reject(new Rejection.Membership(rejection));
    Status stateMachineStatus = Calls.failureOf(this::updateUrls);
    fixture.commands.fail(new ProposalFailure.ChangeRejected(rejection));
    Status leaderStatus = Calls.failureOf(this::updateUrls);

    assertThat(stateMachineStatus.getDescription()).matches("(etcdserver|kvorum): .+");
    assertThat(leaderStatus.getCode()).isEqualTo(stateMachineStatus.getCode());
    assertThat(leaderStatus.getDescription()).isEqualTo(stateMachineStatus.getDescription());
  }

  private void updateUrls() {
    var _ =
        cluster.memberUpdate(MemberUpdateRequest.newBuilder().setID(17).addPeerURLs(URL).build());
  }

  @Test
  void learner_servesItsStatusAndSerializableRangesOnly() {
    fixture.learner = true;
    var keys = KVGrpc.newBlockingStub(fixture.channel());
    var maintenance = MaintenanceGrpc.newBlockingStub(fixture.channel());
    RangeRequest range = RangeRequest.newBuilder().setKey(ByteString.copyFromUtf8("k")).build();

    assertThat(maintenance.status(StatusRequest.getDefaultInstance()).getIsLearner()).isTrue();
    assertThat(keys.range(range.toBuilder().setSerializable(true).build()).getCount()).isZero();
    for (Runnable call :
        new Runnable[] {
          () -> keys.range(range),
          () -> keys.put(PutRequest.newBuilder().setKey(ByteString.copyFromUtf8("k")).build()),
          () -> cluster.memberList(MemberListRequest.getDefaultInstance())
        }) {
      Status status = Calls.failureOf(call);
      assertThat(status.getCode()).isEqualTo(Status.Code.FAILED_PRECONDITION);
      assertThat(status.getDescription()).isEqualTo("etcdserver: rpc not supported for learner");
    }
  }

  @Test
  void moveLeader_onFollowerOrToUnknownMember_isRejected() {
    var maintenance = MaintenanceGrpc.newBlockingStub(fixture.channel());

    Status atFollower =
        Calls.failureOf(
            () -> maintenance.moveLeader(MoveLeaderRequest.newBuilder().setTargetID(17).build()));
    fixture.role = RoleKind.LEADER;
    Status toStranger =
        Calls.failureOf(
            () -> maintenance.moveLeader(MoveLeaderRequest.newBuilder().setTargetID(99).build()));
    Status tooLong =
        Calls.failureOf(
            () -> maintenance.moveLeader(MoveLeaderRequest.newBuilder().setTargetID(-5).build()));

    assertThat(atFollower.getDescription()).isEqualTo("etcdserver: not leader");
    assertThat(toStranger.getDescription()).isEqualTo("etcdserver: bad leader transferee");
    assertThat(tooLong.getDescription())
        .isEqualTo("etcdserver: request timed out, leader transfer took too long");
  }
}
