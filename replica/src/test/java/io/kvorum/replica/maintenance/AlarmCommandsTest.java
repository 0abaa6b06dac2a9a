package io.kvorum.replica.maintenance;

import static io.kvorum.replica.apply.ApplyFixture.bytes;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.proto.etcd.AlarmMember;
import io.kvorum.proto.etcd.AlarmRequest;
import io.kvorum.proto.etcd.AlarmRequest.AlarmAction;
import io.kvorum.proto.etcd.AlarmResponse;
import io.kvorum.proto.etcd.AlarmType;
import io.kvorum.proto.etcd.CompactionRequest;
import io.kvorum.proto.etcd.DeleteRangeRequest;
import io.kvorum.proto.etcd.LeaseGrantRequest;
import io.kvorum.proto.etcd.LeaseRevokeRequest;
import io.kvorum.proto.etcd.PutRequest;
import io.kvorum.proto.etcd.RequestOp;
import io.kvorum.proto.etcd.TxnRequest;
import io.kvorum.replica.apply.ApplyFixture;
import io.kvorum.replica.command.ApplyResult;
import io.kvorum.replica.command.Principal;
import io.kvorum.replica.command.Rejection;
import io.kvorum.replica.proto.command.LogCommand;
import io.kvorum.replica.proto.command.QuotaAlarm;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests alarms against spec/api.md §3.6. The comments cite cases of spec/api.md §8 by number.
class AlarmCommandsTest {
  @TempDir Path directory;
  private ApplyFixture fixture;

  @BeforeEach
  void open() {
    fixture = new ApplyFixture(directory);
  }

  @AfterEach
  void close() {
    fixture.close();
  }

  @Test
  void alarm_activatedTwice_respondsBothTimesAndIsStoredOnce() {
    assertThat(alarm(AlarmAction.ACTIVATE, 5, AlarmType.NOSPACE))
        .containsExactly(raised(5, AlarmType.NOSPACE));
    assertThat(alarm(AlarmAction.ACTIVATE, 5, AlarmType.NOSPACE))
        .containsExactly(raised(5, AlarmType.NOSPACE));
    assertThat(alarm(AlarmAction.GET, 0, AlarmType.NONE))
        .containsExactly(raised(5, AlarmType.NOSPACE));
  }

  @Test
  void alarms_atLimitOfOneType_rejectOnlyNewAlarmsOfThatType() {
    for (int member = 1; member <= 256; member++) {
      alarm(AlarmAction.ACTIVATE, member, AlarmType.NOSPACE);
    }
    AlarmRequest.Builder another =
        AlarmRequest.newBuilder().setAction(AlarmAction.ACTIVATE).setAlarm(AlarmType.NOSPACE);

    assertThat(fixture.executeRejected(LogCommand.newBuilder().setAlarm(another)))
        .isEqualTo(new Rejection.TooManyAlarms());
    assertThat(alarm(AlarmAction.ACTIVATE, 1, AlarmType.NOSPACE)).hasSize(1);
    assertThat(alarm(AlarmAction.ACTIVATE, 1, AlarmType.CORRUPT)).hasSize(1);
  }

  @Test
  void alarms_listed_areSortedByMemberUnsignedAndFilteredByType() {
    alarm(AlarmAction.ACTIVATE, -2, AlarmType.NOSPACE);
    alarm(AlarmAction.ACTIVATE, 7, AlarmType.CORRUPT);
    alarm(AlarmAction.ACTIVATE, 7, AlarmType.NOSPACE);

    assertThat(alarm(AlarmAction.GET, 99, AlarmType.NONE))
        .containsExactly(
            raised(7, AlarmType.NOSPACE),
            raised(7, AlarmType.CORRUPT),
            raised(-2, AlarmType.NOSPACE));
    assertThat(alarm(AlarmAction.GET, 0, AlarmType.CORRUPT))
        .containsExactly(raised(7, AlarmType.CORRUPT));
    assertThat(fixture.batchApplier.clusterState().alarms().all()).hasSize(3);
  }

  @Test
  void noneOrUnknownType_activated_isNoOp() {
    assertThat(alarm(AlarmAction.ACTIVATE, 5, AlarmType.NONE)).isEmpty();
    AlarmRequest unknown =
        AlarmRequest.newBuilder().setActionValue(9).setAlarm(AlarmType.NOSPACE).build();
    assertThat(
            fixture
                .execute(LogCommand.newBuilder().setAlarm(unknown), AlarmResponse.class)
                .getAlarmsList())
        .isEmpty();
  }

  @Test
  void deactivation_forAnotherMember_isNoOp() {
    alarm(AlarmAction.ACTIVATE, 5, AlarmType.NOSPACE);

    assertThat(alarm(AlarmAction.DEACTIVATE, 0, AlarmType.NOSPACE)).isEmpty();
    assertThat(alarm(AlarmAction.DEACTIVATE, 5, AlarmType.CORRUPT)).isEmpty();
    assertThat(alarm(AlarmAction.DEACTIVATE, 5, AlarmType.NOSPACE))
        .containsExactly(raised(5, AlarmType.NOSPACE));
    assertThat(alarm(AlarmAction.GET, 0, AlarmType.NONE)).isEmpty();
  }

  /// Cases 59 and 60.
  @Test
  void noSpace_raisedForAnyMember_blocksOnlyCommandsThatUseSpace() {
    fixture.execute(grant(8));
    fixture.put("a", "1");
    alarm(AlarmAction.ACTIVATE, 99, AlarmType.NOSPACE);

    for (LogCommand.Builder refused :
        List.of(put(), grant(7), grantWithExcessiveTtl(), txn(true), nestedPut())) {
      assertThat(fixture.executeRejected(refused)).isEqualTo(new Rejection.NoSpace());
    }
    for (LogCommand.Builder allowed : List.of(txn(false), delete(), revoke(8), compaction())) {
      assertThat(fixture.execute(allowed)).isInstanceOf(ApplyResult.Applied.class);
    }
    alarm(AlarmAction.DEACTIVATE, 99, AlarmType.NOSPACE);
    assertThat(fixture.put("b", "1")).isEqualTo(4);
  }

  /// Case 61.
  @Test
  void corrupt_raised_blocksAllChangesAndIsCheckedFirst() {
    fixture.execute(grant(8));
    alarm(AlarmAction.ACTIVATE, 5, AlarmType.NOSPACE);
    alarm(AlarmAction.ACTIVATE, 5, AlarmType.CORRUPT);

    for (LogCommand.Builder refused :
        List.of(
            put(),
            delete(),
            txn(false),
            compaction(),
            grant(7),
            grantWithExcessiveTtl(),
            revoke(8))) {
      assertThat(fixture.executeRejected(refused)).isEqualTo(new Rejection.Corrupt());
    }
  }

  @Test
  void alarms_surviveRestart() {
    alarm(AlarmAction.ACTIVATE, 5, AlarmType.NOSPACE);

    fixture.close();
    fixture = new ApplyFixture(directory);

    assertThat(fixture.batchApplier.clusterState().alarms().isActive(AlarmType.NOSPACE)).isTrue();
    assertThat(fixture.executeRejected(put())).isEqualTo(new Rejection.NoSpace());
  }

  @Test
  void quotaAlarm_clearedAfterARestart_isCleared() {
    long index = raiseForQuota();
    fixture.close();
    fixture = new ApplyFixture(directory);
    assertThat(fixture.executeRejected(put())).isEqualTo(new Rejection.NoSpace());

    assertThat(clearForQuota(index)).containsExactly(raised(5, AlarmType.NOSPACE));

    assertThat(alarm(AlarmAction.GET, 0, AlarmType.NONE)).isEmpty();
  }

  @Test
  void quotaAlarm_raisedAgain_survivesTheEarlierClear() {
    long first = raiseForQuota();
    long second = raiseForQuota();

    assertThat(clearForQuota(first)).isEmpty();
    assertThat(clearForQuota(second)).hasSize(1);
  }

  @Test
  void quotaAlarm_takenOverByAClient_staysTheClientsAcrossARestart() {
    long before = raiseForQuota();
    alarm(AlarmAction.ACTIVATE, 5, AlarmType.NOSPACE);
    fixture.close();
    fixture = new ApplyFixture(directory);
    long after = raiseForQuota();

    for (long index : List.of(before, after, 0L)) {
      assertThat(clearForQuota(index)).isEmpty();
    }
    assertThat(alarm(AlarmAction.DEACTIVATE, 5, AlarmType.NOSPACE)).hasSize(1);
  }

  /// Returns the index of the command.
  private long raiseForQuota() {
    execute(QuotaAlarm.newBuilder());
    return fixture.store.appliedIndex();
  }

  private List<AlarmMember> clearForQuota(long index) {
    return execute(QuotaAlarm.newBuilder().setClearIndex(index));
  }

  private List<AlarmMember> execute(QuotaAlarm.Builder command) {
    fixture.principal = Principal.MEMBER;
    return fixture
        .execute(LogCommand.newBuilder().setQuotaAlarm(command.setMemberId(5)), AlarmResponse.class)
        .getAlarmsList();
  }

  /// Returns a grant that, with no alarm active, is rejected for its TTL.
  private static LogCommand.Builder grantWithExcessiveTtl() {
    return LogCommand.newBuilder()
        .setLeaseGrant(LeaseGrantRequest.newBuilder().setID(7).setTTL(9_000_000_001L));
  }

  private List<AlarmMember> alarm(AlarmAction action, long member, AlarmType type) {
    AlarmRequest request =
        AlarmRequest.newBuilder().setAction(action).setMemberID(member).setAlarm(type).build();
    return fixture
        .execute(LogCommand.newBuilder().setAlarm(request), AlarmResponse.class)
        .getAlarmsList();
  }

  private static AlarmMember raised(long member, AlarmType type) {
    return AlarmMember.newBuilder().setMemberID(member).setAlarm(type).build();
  }

  private static LogCommand.Builder put() {
    return LogCommand.newBuilder().setPut(PutRequest.newBuilder().setKey(bytes("a")));
  }

  private static LogCommand.Builder grant(long id) {
    return LogCommand.newBuilder()
        .setLeaseGrant(LeaseGrantRequest.newBuilder().setID(id).setTTL(60));
  }

  private static LogCommand.Builder revoke(long id) {
    return LogCommand.newBuilder().setLeaseRevoke(LeaseRevokeRequest.newBuilder().setID(id));
  }

  private static LogCommand.Builder delete() {
    return LogCommand.newBuilder()
        .setDeleteRange(DeleteRangeRequest.newBuilder().setKey(bytes("a")));
  }

  private static LogCommand.Builder compaction() {
    return LogCommand.newBuilder().setCompaction(CompactionRequest.newBuilder().setRevision(1));
  }

  /// A transaction that deletes a key. The branch that does not run may contain a put.
  private static LogCommand.Builder txn(boolean putInOtherBranch) {
    TxnRequest.Builder txn =
        TxnRequest.newBuilder()
            .addSuccess(
                RequestOp.newBuilder()
                    .setRequestDeleteRange(DeleteRangeRequest.newBuilder().setKey(bytes("z"))));
    if (putInOtherBranch) {
      txn.addFailure(putOperation());
    }
    return LogCommand.newBuilder().setTxn(txn);
  }

  private static LogCommand.Builder nestedPut() {
    TxnRequest inner = TxnRequest.newBuilder().addFailure(putOperation()).build();
    return LogCommand.newBuilder()
        .setTxn(TxnRequest.newBuilder().addSuccess(RequestOp.newBuilder().setRequestTxn(inner)));
  }

  private static RequestOp.Builder putOperation() {
    return RequestOp.newBuilder().setRequestPut(PutRequest.newBuilder().setKey(bytes("a")));
  }
}
