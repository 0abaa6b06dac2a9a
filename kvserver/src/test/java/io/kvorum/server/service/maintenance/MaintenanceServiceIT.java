package io.kvorum.server.service.maintenance;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import io.kvorum.proto.etcd.AlarmMember;
import io.kvorum.proto.etcd.AlarmRequest;
import io.kvorum.proto.etcd.AlarmRequest.AlarmAction;
import io.kvorum.proto.etcd.AlarmResponse;
import io.kvorum.proto.etcd.AlarmType;
import io.kvorum.proto.etcd.ClusterGrpc;
import io.kvorum.proto.etcd.DefragmentRequest;
import io.kvorum.proto.etcd.DefragmentResponse;
import io.kvorum.proto.etcd.DowngradeRequest;
import io.kvorum.proto.etcd.DowngradeRequest.DowngradeAction;
import io.kvorum.proto.etcd.DowngradeResponse;
import io.kvorum.proto.etcd.HashKVRequest;
import io.kvorum.proto.etcd.HashKVResponse;
import io.kvorum.proto.etcd.HashRequest;
import io.kvorum.proto.etcd.HashResponse;
import io.kvorum.proto.etcd.MaintenanceGrpc;
import io.kvorum.proto.etcd.MaintenanceGrpc.MaintenanceBlockingStub;
import io.kvorum.proto.etcd.Member;
import io.kvorum.proto.etcd.MemberListRequest;
import io.kvorum.proto.etcd.MemberListResponse;
import io.kvorum.proto.etcd.StatusRequest;
import io.kvorum.proto.etcd.StatusResponse;
import io.kvorum.replica.proto.command.LogCommand;
import io.kvorum.replica.read.ReadFailure;
import io.kvorum.server.pipeline.ApiServerFixture;
import io.kvorum.server.pipeline.Calls;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Tests member listing (spec/api.md §3.5) and the Maintenance service (spec/api.md §3.6).
class MaintenanceServiceIT {
  @TempDir Path directory;
  private ApiServerFixture fixture;
  private MaintenanceBlockingStub maintenance;

  @BeforeEach
  void setUp() throws Exception {
    fixture = ApiServerFixture.in(directory.resolve("db"));
    maintenance = MaintenanceGrpc.newBlockingStub(fixture.channel());
  }

  @AfterEach
  void stop() {
    fixture.close();
  }

  @Test
  void freshMember_status_hasAllFieldsThatClientsUse() {
    StatusResponse status = maintenance.status(StatusRequest.getDefaultInstance());

    assertThat(status.getHeader()).isEqualTo(fixture.headers.at(1));
    assertThat(status.getVersion()).isEqualTo("3.7.4");
    assertThat(status.getStorageVersion()).isEqualTo("3.7.0");
    assertThat(status.getLeader()).isEqualTo(ApiServerFixture.LEADER.value());
    assertThat(status.getRaftIndex()).isEqualTo(1_000);
    assertThat(status.getRaftTerm()).isEqualTo(ApiServerFixture.TERM);
    assertThat(status.getDbSize()).isPositive();
    assertThat(status.getDbSizeInUse()).isBetween(0L, status.getDbSize());
    assertThat(status.getDbSizeQuota()).isEqualTo(ApiServerFixture.QUOTA_BYTES);
    assertThat(status.hasDowngradeInfo()).isTrue();
    assertThat(status.getIsLearner()).isFalse();
    assertThat(status.getErrorsList()).isEmpty();
  }

  @Test
  void memberWithAlarmAndWithoutLeader_status_listsBoth() {
    fixture.put("a", "some value");
    fixture.leaderKnown = false;
    fixture.alarms =
        List.of(AlarmMember.newBuilder().setMemberID(-1).setAlarm(AlarmType.NOSPACE).build());

    StatusResponse status = maintenance.status(StatusRequest.getDefaultInstance());

    assertThat(status.getDbSizeInUse()).isPositive().isLessThanOrEqualTo(status.getDbSize());
    assertThat(status.getRaftAppliedIndex()).isEqualTo(1);
    assertThat(status.getLeader()).isZero();
    assertThat(status.getErrorsList())
        .containsExactly("etcdserver: no leader", "memberID:18446744073709551615 alarm:NOSPACE");
  }

  @Test
  void alarmRequest_everyAction_goesThroughTheLog() {
    AlarmMember raised =
        AlarmMember.newBuilder().setMemberID(3).setAlarm(AlarmType.CORRUPT).build();
    fixture.commands.apply(AlarmResponse.newBuilder().addAlarms(raised).build(), 8);

    AlarmResponse response = maintenance.alarm(AlarmRequest.getDefaultInstance());

    assertThat(response.getAlarmsList()).containsExactly(raised);
    assertThat(response.getHeader()).isEqualTo(fixture.headers.at(8));
    assertThat(fixture.commands.proposed())
        .containsExactly(
            LogCommand.newBuilder().setAlarm(AlarmRequest.getDefaultInstance()).build());
  }

  /// etcd crashes on such a request.
  @Test
  void alarmRequest_unknownAction_isRejected() {
    AlarmRequest unknown =
        AlarmRequest.newBuilder().setActionValue(9).setAlarm(AlarmType.NOSPACE).build();
    AlarmRequest unknownAlarm =
        AlarmRequest.newBuilder().setAction(AlarmAction.ACTIVATE).setAlarmValue(9).build();

    assertThat(Calls.failureOf(() -> maintenance.alarm(unknown)).getCode())
        .isEqualTo(Status.Code.INVALID_ARGUMENT);
    assertThat(Calls.failureOf(() -> maintenance.alarm(unknownAlarm)).getCode())
        .isEqualTo(Status.Code.INVALID_ARGUMENT);
    assertThat(fixture.commands.proposed()).isEmpty();
  }

  /// Cases 62 and 64.
  @Test
  void hashes_requestedTwice_areEqualAndNotZero() {
    fixture.put("a", "1");
    fixture.put("b", "2");

    HashKVResponse first = maintenance.hashKV(HashKVRequest.getDefaultInstance());
    HashKVResponse again = maintenance.hashKV(HashKVRequest.newBuilder().setRevision(3).build());
    HashResponse fullHash = maintenance.hash(HashRequest.getDefaultInstance());

    assertThat(first).isEqualTo(again);
    assertThat(first.getHeader()).isEqualTo(fixture.headers.at(3));
    assertThat(first.getHashRevision()).isEqualTo(3);
    assertThat(first.getCompactRevision()).as("never compacted").isEqualTo(-1);
    assertThat(first.getHash()).isNotZero();
    assertThat(fullHash.getHash()).isNotZero();
    assertThat(fullHash.getHeader()).isEqualTo(fixture.headers.at(3));
  }

  /// Hashing a large store takes seconds, and monitoring tools request hashes frequently.
  @Test
  void manyHashes_requested_leaveTheRangeThreadsFree() throws Exception {
    fixture.put("a", "1");
    CountDownLatch longHash = new CountDownLatch(1);
    fixture.hashes.execute(() -> ApiServerFixture.await(longHash));

    List<CompletableFuture<HashKVResponse>> hashes =
        Stream.generate(this::hashAsync).limit(8).toList();
    var _ = maintenance.status(StatusRequest.getDefaultInstance()); // hash requests have arrived
    fixture.awaitRangeThreads();
    var _ =
        maintenance.status(
            StatusRequest.getDefaultInstance()); // any responses would have arrived by now

    assertThat(hashes).noneMatch(CompletableFuture::isDone);
    longHash.countDown();
    for (CompletableFuture<HashKVResponse> hash : hashes) {
      assertThat(hash.get().getHashRevision()).isEqualTo(2);
    }
  }

  private CompletableFuture<HashKVResponse> hashAsync() {
    CompletableFuture<HashKVResponse> hash = new CompletableFuture<>();
    MaintenanceGrpc.newStub(fixture.channel())
        .hashKV(
            HashKVRequest.getDefaultInstance(),
            new StreamObserver<>() {
              @Override
              public void onNext(HashKVResponse response) {
                hash.complete(response);
              }

              @Override
              public void onError(Throwable failure) {
                hash.completeExceptionally(failure);
              }

              @Override
              public void onCompleted() {}
            });
    return hash;
  }

  @Test
  void hashKv_outsideTheRetainedRevisions_isRejected() {
    fixture.put("a", "1");
    fixture.put("a", "2");
    fixture.compact(3);

    assertThat(hashFailureAt(4))
        .isEqualTo("etcdserver: mvcc: required revision is a future revision");
    assertThat(hashFailureAt(2))
        .isEqualTo("etcdserver: mvcc: required revision has been compacted");
    assertThat(
            maintenance
                .hashKV(HashKVRequest.newBuilder().setRevision(3).build())
                .getCompactRevision())
        .isEqualTo(3);
  }

  private String hashFailureAt(long revision) {
    HashKVRequest request = HashKVRequest.newBuilder().setRevision(revision).build();
    return String.valueOf(Calls.failureOf(() -> maintenance.hashKV(request)).getDescription());
  }

  @Test
  void defragment_requested_runsAndResponds() {
    fixture.put("a", "1");

    DefragmentResponse response = maintenance.defragment(DefragmentRequest.getDefaultInstance());

    assertThat(response.hasHeader()).as("etcd sends no header").isFalse();
    assertThat(fixture.defragmentations).hasValue(1);
  }

  @ParameterizedTest
  @CsvSource({
    "VALIDATE, 3.6, OK",
    "VALIDATE, 3.6.12, OK",
    "VALIDATE, 3.7, etcdserver: invalid downgrade target version",
    "VALIDATE, 3.5.0, etcdserver: invalid downgrade target version",
    "VALIDATE, 3, etcdserver: wrong downgrade target version format",
    "VALIDATE, 3.6.x, etcdserver: wrong downgrade target version format",
    "ENABLE, 3.x, etcdserver: wrong downgrade target version format",
    "ENABLE, 3.8, etcdserver: invalid downgrade target version",
    "CANCEL, '', OK",
  })
  void downgrade_requested_isValidatedAsInEtcd(
      DowngradeAction action, String target, String outcome) {
    DowngradeRequest request =
        DowngradeRequest.newBuilder().setAction(action).setVersion(target).build();

    if (outcome.equals("OK")) {
      DowngradeResponse response = maintenance.downgrade(request);
      assertThat(response.getVersion()).isEqualTo("3.7");
      assertThat(response.getHeader()).isEqualTo(fixture.headers.at(1));
    } else {
      assertThat(Calls.failureOf(() -> maintenance.downgrade(request)).getDescription())
          .isEqualTo(outcome);
    }
  }

  @Test
  void downgrade_enabled_isRejectedWithRollbackHint() {
    DowngradeRequest request =
        DowngradeRequest.newBuilder().setAction(DowngradeAction.ENABLE).setVersion("3.6").build();

    Status rejection = Calls.failureOf(() -> maintenance.downgrade(request));

    assertThat(rejection.getCode()).isEqualTo(Status.Code.FAILED_PRECONDITION);
    assertThat(rejection.getDescription())
        .contains("restore a backup")
        .contains("etcdctl make-mirror");
  }

  @Test
  void downgrade_ofAClusterWithoutVersion_isRejected() {
    fixture.version = Optional.empty();
    DowngradeRequest request = DowngradeRequest.newBuilder().setVersion("3.6").build();

    assertThat(Calls.failureOf(() -> maintenance.downgrade(request)).getDescription())
        .isEqualTo("etcdserver: cluster version not found during downgrade");
    assertThat(maintenance.status(StatusRequest.getDefaultInstance()).getStorageVersion())
        .isEmpty();
  }

  /// Case 57. IDs are unsigned; the header has no revision.
  @Test
  void memberList_withoutQuorum_isServedLocallyOnly() {
    fixture.failReads(ReadFailure.TIMED_OUT);
    var cluster = ClusterGrpc.newBlockingStub(fixture.channel());

    MemberListResponse local = cluster.memberList(MemberListRequest.getDefaultInstance());

    assertThat(local.getMembersList()).extracting(Member::getID).containsExactly(17L, -5L);
    assertThat(local.getHeader()).isEqualTo(fixture.headers.withoutRevision());
    assertThat(
            Calls.failureOf(() ->
                    cluster.memberList(
                        MemberListRequest.newBuilder().setLinearizable(true).build()))
                .getDescription())
        .isEqualTo("etcdserver: request timed out");
  }
}
