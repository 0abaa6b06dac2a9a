package io.kvorum.e2e.bounds;

import static io.kvorum.e2e.Polling.await;
import static io.kvorum.e2e.bounds.LimitsClient.MAX_PAYLOAD_BYTES;
import static io.kvorum.e2e.bounds.LimitsClient.attempt;
import static io.kvorum.e2e.bounds.LimitsClient.burst;
import static io.kvorum.e2e.bounds.LimitsClient.bytes;
import static io.kvorum.e2e.bounds.LimitsClient.countToExceedHeap;
import static io.kvorum.e2e.bounds.LimitsClient.drain;
import static io.kvorum.e2e.bounds.LimitsClient.inParallel;
import static io.kvorum.e2e.bounds.LimitsClient.padded;
import static io.kvorum.e2e.bounds.LimitsClient.retry;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.grpc.Channel;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.kvorum.e2e.cluster.Cluster;
import io.kvorum.e2e.cluster.ClusterMember;
import io.kvorum.proto.admin.AdminGrpc;
import io.kvorum.proto.admin.ClientsRequest;
import io.kvorum.proto.admin.DisconnectRequest;
import io.kvorum.proto.admin.DoctorRequest;
import io.kvorum.proto.admin.TopRequest;
import io.kvorum.proto.etcd.AlarmRequest;
import io.kvorum.proto.etcd.AlarmResponse;
import io.kvorum.proto.etcd.AlarmType;
import io.kvorum.proto.etcd.ClusterGrpc;
import io.kvorum.proto.etcd.DefragmentRequest;
import io.kvorum.proto.etcd.DowngradeRequest;
import io.kvorum.proto.etcd.HashKVRequest;
import io.kvorum.proto.etcd.HashRequest;
import io.kvorum.proto.etcd.MaintenanceGrpc;
import io.kvorum.proto.etcd.MemberAddRequest;
import io.kvorum.proto.etcd.MemberListRequest;
import io.kvorum.proto.etcd.MemberPromoteRequest;
import io.kvorum.proto.etcd.MemberRemoveRequest;
import io.kvorum.proto.etcd.MemberUpdateRequest;
import io.kvorum.proto.etcd.MoveLeaderRequest;
import io.kvorum.proto.etcd.RangeRequest;
import io.kvorum.proto.etcd.SnapshotRequest;
import io.kvorum.proto.etcd.StatusRequest;
import io.kvorum.proto.membership.JoinRequest;
import io.kvorum.proto.membership.MembershipGrpc;
import io.kvorum.proto.standby.PromoteRequest;
import io.kvorum.proto.standby.StandbyGrpc;
import io.kvorum.proto.standby.StandbyRequest;
import java.io.IOException;
import java.util.List;
import java.util.stream.IntStream;

/// Drives the Cluster and Maintenance services for [LimitsIT], and the admin calls that report on
/// members and clients.
final class ClusterLimits {
  private static final int ALARMS = 1_500;

  private final LimitsClient client;
  private final Cluster cluster;

  ClusterLimits(LimitsClient client, Cluster cluster) {
    this.client = client;
    this.cluster = cluster;
  }

  void run() throws IOException {
    raiseAlarms();
    proposeLongUrls();
    report();
    assertFails(
        Status.Code.FAILED_PRECONDITION,
        () -> standby().promote(PromoteRequest.getDefaultInstance()));
    client.channels().forEach(ClusterLimits::maintain);
    addAndRemoveMember();
    MoveLeaderRequest move =
        MoveLeaderRequest.newBuilder().setTargetID(cluster.followers().getFirst().id()).build();
    MaintenanceGrpc.newBlockingStub(client.channel(cluster.leader())).moveLeader(move);
  }

  private ClusterGrpc.ClusterBlockingStub members() {
    return ClusterGrpc.newBlockingStub(client.channel());
  }

  private StandbyGrpc.StandbyBlockingStub standby() {
    return StandbyGrpc.newBlockingStub(client.channel());
  }

  private AdminGrpc.AdminBlockingStub admin() {
    return AdminGrpc.newBlockingStub(client.channel());
  }

  /// As in etcd, an alarm can name any member ID.
  private void raiseAlarms() {
    inParallel(ALARMS, i -> attempt(() -> alarm(AlarmRequest.AlarmAction.ACTIVATE, i)));
    assertThat(alarm(AlarmRequest.AlarmAction.GET, 0).getAlarmsCount()).isLessThan(ALARMS);
    report();
    inParallel(ALARMS, i -> alarm(AlarmRequest.AlarmAction.DEACTIVATE, i));
  }

  private AlarmResponse alarm(AlarmRequest.AlarmAction action, long member) {
    AlarmRequest request =
        AlarmRequest.newBuilder()
            .setAction(action)
            .setMemberID(member)
            .setAlarm(AlarmType.NOSPACE)
            .build();
    return retry(() -> MaintenanceGrpc.newBlockingStub(client.channel()).alarm(request));
  }

  private void proposeLongUrls() {
    for (ClusterMember member : cluster.members()) {
      List<String> urls =
          IntStream.range(0, MAX_PAYLOAD_BYTES / 32)
              .mapToObj(i -> "http://127.0.0.1%s:%d".formatted(member.name().substring(1), i + 1))
              .toList();
      MemberUpdateRequest update =
          MemberUpdateRequest.newBuilder()
              .setID(member.id())
              .addPeerURLs(member.peerUrl())
              .addAllPeerURLs(urls)
              .build();
      MemberAddRequest add =
          MemberAddRequest.newBuilder().addAllPeerURLs(urls).setIsLearner(true).build();
      JoinRequest join = JoinRequest.newBuilder().addAllPeerUrls(urls).build();
      assertFails(Status.Code.INVALID_ARGUMENT, () -> members().memberUpdate(update));
      assertFails(Status.Code.INVALID_ARGUMENT, () -> members().memberAdd(add));
      assertFails(
          Status.Code.INVALID_ARGUMENT,
          () -> MembershipGrpc.newBlockingStub(client.channel()).join(join));
    }
  }

  private static void assertFails(Status.Code code, Runnable call) {
    assertThatThrownBy(call::run)
        .extracting(failure -> Status.fromThrowable(failure).getCode())
        .isEqualTo(code);
  }

  /// Reads long keys that each have their own prefix, and then asks who is causing the load.
  private void report() {
    inParallel(
        3 * countToExceedHeap(MAX_PAYLOAD_BYTES),
        i -> {
          ByteString key = padded("", i, MAX_PAYLOAD_BYTES).concat(bytes("/a/b"));
          RangeRequest range = RangeRequest.newBuilder().setKey(key).build();
          retry(() -> attempt(() -> client.kv().range(range)));
        });
    burst(() -> admin().top(TopRequest.newBuilder().setLimit(100).build()));
    burst(() -> admin().clients(ClientsRequest.newBuilder().setLimit(1_000).build()));
    burst(() -> admin().doctor(DoctorRequest.getDefaultInstance()));
    burst(() -> standby().status(StandbyRequest.getDefaultInstance()));
    assertFails(
        Status.Code.NOT_FOUND,
        () -> admin().disconnect(DisconnectRequest.newBuilder().setId(-1).build()));
  }

  private static void maintain(Channel channel) {
    MaintenanceGrpc.MaintenanceBlockingStub maintenance = MaintenanceGrpc.newBlockingStub(channel);
    maintenance.status(StatusRequest.getDefaultInstance());
    maintenance.hash(HashRequest.getDefaultInstance());
    maintenance.hashKV(HashKVRequest.getDefaultInstance());
    inParallel(2, _ -> drain(maintenance.snapshot(SnapshotRequest.getDefaultInstance())));
    attempt(() -> maintenance.defragment(DefragmentRequest.getDefaultInstance()));
    maintenance.downgrade(
        DowngradeRequest.newBuilder().setAction(DowngradeRequest.DowngradeAction.CANCEL).build());
  }

  /// The new member has to receive everything that the others have stored.
  private void addAndRemoveMember() throws IOException {
    ClusterMember learner = cluster.addLearner("n4");
    learner.start();
    learner.awaitHealthy();
    long id = learner.id();
    ClusterGrpc.ClusterBlockingStub leader =
        ClusterGrpc.newBlockingStub(client.channel(cluster.leader()));
    await("the learner to be promoted")
        .ignoreExceptionsInstanceOf(StatusRuntimeException.class)
        .untilAsserted(
            () -> leader.memberPromote(MemberPromoteRequest.newBuilder().setID(id).build()));
    assertThat(leader.memberList(MemberListRequest.getDefaultInstance()).getMembersList())
        .hasSize(4);
    assertThat(learner.isRunning()).isTrue();
    cluster.removeMember(learner);
    learner.kill();
    assertFails(
        Status.Code.NOT_FOUND,
        () -> leader.memberRemove(MemberRemoveRequest.newBuilder().setID(id).build()));
  }
}
