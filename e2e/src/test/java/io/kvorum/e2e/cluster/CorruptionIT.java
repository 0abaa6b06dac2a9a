package io.kvorum.e2e.cluster;

import static io.kvorum.e2e.Polling.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.kvorum.e2e.LogAssertions;
import io.kvorum.mvcc.StoreCorruptor;
import io.kvorum.proto.etcd.AlarmMember;
import io.kvorum.proto.etcd.AlarmRequest;
import io.kvorum.proto.etcd.AlarmRequest.AlarmAction;
import io.kvorum.proto.etcd.AlarmType;
import io.kvorum.proto.etcd.CompactionRequest;
import io.kvorum.proto.etcd.DeleteRangeRequest;
import io.kvorum.proto.etcd.LeaseGrantRequest;
import io.kvorum.proto.etcd.LeaseGrpc;
import io.kvorum.proto.etcd.MemberListRequest;
import io.kvorum.proto.etcd.PutRequest;
import io.kvorum.proto.etcd.RangeRequest;
import io.kvorum.proto.etcd.RequestOp;
import io.kvorum.proto.etcd.TxnRequest;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Checks that members detect when one member's data has diverged (spec/operations.md §5.9).
@Tag("full")
class CorruptionIT {
  private static final Duration TIMEOUT = Duration.ofMinutes(2);
  private static final String INITIAL_CHECK = "--feature-gates=InitialCorruptCheck=true";
  private static final String PERIODIC_CHECK = "--corrupt-check-time=500ms";
  private static final ByteString KEY = ByteString.copyFromUtf8("key");

  @TempDir Path directory;

  @Test
  void corruptMember_doesNotServe_orRaisesAlarmThatBlocksWrites() throws Exception {
    try (Cluster cluster = Cluster.start(directory, PERIODIC_CHECK, "--auto-repair=false")) {
      ClusterMember leader = cluster.leader();
      ClusterMember healthy = cluster.followers().getFirst();
      ClusterMember corrupted = cluster.followers().getLast();
      put(leader, "right");
      KeyHash.assertEqualOn(cluster.members());

      corruptStore(corrupted);
      corrupted.start(INITIAL_CHECK);
      long id = idOf(corrupted, leader);
      assertThat(corrupted.process().awaitExit(TIMEOUT)).isEqualTo(1);
      assertThat(Files.readString(corrupted.logFile()))
          .contains(Long.toHexString(id) + " found data inconsistency with peers");

      corrupted.start();
      assertThat(awaitAlarm(leader)).isEqualTo(corrupt(id));
      assertReported(leader, id);
      assertWritesRejected(leader);
      assertWritesRejected(healthy);
      assertThat(value(healthy)).isEqualTo("right");
      assertThat(KeyHash.of(corrupted, 2)).isNotEqualTo(KeyHash.of(leader, 2));

      corrupted.kill();
      disarm(leader, id);
      put(leader, "on");
      assertThat(value(healthy)).isEqualTo("on");
      assertThat(leader.process().get("/readyz")).isEqualTo("ok\n");
      for (ClusterMember member : cluster.members()) {
        LogAssertions.assertNoJavaInternals(member.logFile());
      }
    }
  }

  @Test
  void healthyMember_passesCheck_andServes() throws Exception {
    try (Cluster cluster = Cluster.start(directory, INITIAL_CHECK)) {
      put(cluster.leader(), "right");
      ClusterMember member = cluster.followers().getFirst();
      assertThat(member.process().terminate()).isZero();

      member.restart();

      assertThat(Files.readString(member.logFile()))
          .contains("passed the initial corruption check");
      assertThat(value(member)).isEqualTo("right");
    }
  }

  private static void corruptStore(ClusterMember member) throws Exception {
    assertThat(member.process().terminate()).isZero();
    assertThat(
            StoreCorruptor.replace(
                member.dataDirectory().resolve("member").resolve("db"), "right", "wrong"))
        .as("rows in the latest state and in history")
        .isEqualTo(2);
  }

  private static long idOf(ClusterMember member, ClusterMember via) {
    return via
        .cluster()
        .memberList(MemberListRequest.getDefaultInstance())
        .getMembersList()
        .stream()
        .filter(known -> known.getName().equals(member.name()))
        .findFirst()
        .orElseThrow()
        .getID();
  }

  private static AlarmMember corrupt(long id) {
    return AlarmMember.newBuilder().setMemberID(id).setAlarm(AlarmType.CORRUPT).build();
  }

  private static AlarmMember awaitAlarm(ClusterMember member) {
    AlarmRequest request = AlarmRequest.newBuilder().setAction(AlarmAction.GET).build();
    return await("an alarm")
        .until(() -> member.maintenance().alarm(request), alarms -> alarms.getAlarmsCount() > 0)
        .getAlarms(0);
  }

  private static void disarm(ClusterMember via, long id) {
    assertThat(
            via.maintenance()
                .alarm(
                    AlarmRequest.newBuilder()
                        .setAction(AlarmAction.DEACTIVATE)
                        .setMemberID(id)
                        .setAlarm(AlarmType.CORRUPT)
                        .build())
                .getAlarmsList())
        .containsExactly(corrupt(id));
  }

  private static void assertReported(ClusterMember member, long id) throws Exception {
    assertThat(member.process().get("/health"))
        .isEqualTo("{\"health\":\"false\",\"reason\":\"ALARM CORRUPT\"}\n");
    assertThat(member.process().get("/readyz"))
        .contains("[-]data_corruption failed: alarm activated: CORRUPT\n")
        .contains("[+]linearizable_read ok\n");
    assertThat(member.process().get("/livez")).isEqualTo("ok\n");
    assertThat(member.process().get("/metrics"))
        .containsPattern(
            "etcd_debugging_server_alarms\\{(?=[^}]*alarm_type=\"CORRUPT\")(?=[^}]*server_id=\""
                + Long.toHexString(id)
                + "\")[^}]*} 1");
    assertThat(member.status().getErrorsList())
        .containsExactly("memberID:" + Long.toUnsignedString(id) + " alarm:CORRUPT");
  }

  private static void assertWritesRejected(ClusterMember member) {
    PutRequest put = PutRequest.newBuilder().setKey(KEY).build();
    DeleteRangeRequest delete = DeleteRangeRequest.newBuilder().setKey(KEY).build();
    TxnRequest txn =
        TxnRequest.newBuilder().addSuccess(RequestOp.newBuilder().setRequestPut(put)).build();
    for (Runnable write :
        List.<Runnable>of(
            () -> member.kv().put(put),
            () -> member.kv().deleteRange(delete),
            () -> member.kv().txn(txn),
            () -> member.kv().compact(CompactionRequest.newBuilder().setRevision(2).build()),
            () ->
                LeaseGrpc.newBlockingStub(member.channel())
                    .leaseGrant(LeaseGrantRequest.newBuilder().setTTL(60).build()))) {
      assertThatThrownBy(write::run)
          .isInstanceOfSatisfying(
              StatusRuntimeException.class,
              rejection -> {
                assertThat(rejection.getStatus().getCode()).isEqualTo(Status.Code.DATA_LOSS);
                assertThat(rejection.getStatus().getDescription())
                    .isEqualTo("etcdserver: corrupt cluster");
              });
    }
  }

  private static void put(ClusterMember member, String value) {
    var _ =
        member
            .kv()
            .put(
                PutRequest.newBuilder()
                    .setKey(KEY)
                    .setValue(ByteString.copyFromUtf8(value))
                    .build());
  }

  private static String value(ClusterMember member) {
    return member
        .kv()
        .range(RangeRequest.newBuilder().setKey(KEY).build())
        .getKvs(0)
        .getValue()
        .toStringUtf8();
  }
}
