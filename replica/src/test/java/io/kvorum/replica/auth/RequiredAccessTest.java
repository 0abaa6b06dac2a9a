package io.kvorum.replica.auth;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.kvorum.lease.LeaseId;
import io.kvorum.mvcc.KeyRange;
import io.kvorum.proto.etcd.AlarmRequest;
import io.kvorum.proto.etcd.Compare;
import io.kvorum.proto.etcd.PutRequest;
import io.kvorum.proto.etcd.RequestOp;
import io.kvorum.proto.etcd.TxnRequest;
import io.kvorum.replica.auth.RequiredAccess.AccessType;
import io.kvorum.replica.auth.RequiredAccess.KeyAccess;
import io.kvorum.replica.proto.command.Authenticate;
import io.kvorum.replica.proto.command.LeaseExpiry;
import io.kvorum.replica.proto.command.LogCommand;
import java.util.List;
import org.junit.jupiter.api.Test;

/// Tests the read and write access that requests declare.
class RequiredAccessTest {
  private static final ByteString A = ByteString.copyFromUtf8("a");
  private static final KeyRange ONLY_A = KeyRange.single(A);

  @Test
  void put_withLeaseAndPrevKv_accessesKeyTwiceAndLease() {
    PutRequest put = PutRequest.newBuilder().setKey(A).setPrevKv(true).setLease(-3).build();

    assertThat(RequiredAccess.of(LogCommand.newBuilder().setPut(put).build()))
        .isEqualTo(
            new RequiredAccess.Keys(
                List.of(
                    new KeyAccess.InRange(AccessType.WRITE, ONLY_A),
                    new KeyAccess.InRange(AccessType.READ, ONLY_A),
                    new KeyAccess.AttachToLease(A, new LeaseId(-3)))));
  }

  /// Uses the maximum nesting depth. A recursive walk would exhaust the `apply` thread's stack.
  @Test
  void deeplyNestedTxn_includesInnermostCompare() {
    Compare guard = Compare.newBuilder().setKey(A).build();
    TxnRequest txn = TxnRequest.newBuilder().addCompare(guard).build();
    for (int level = 0; level < 127; level++) {
      txn = TxnRequest.newBuilder().addFailure(RequestOp.newBuilder().setRequestTxn(txn)).build();
    }

    assertThat(RequiredAccess.of(LogCommand.newBuilder().setTxn(txn).build()))
        .isEqualTo(RequiredAccess.forRange(ONLY_A));
  }

  @Test
  void alarms_listedOrChanged_needAUserOrRoot() {
    assertThat(alarm(AlarmRequest.AlarmAction.GET)).isEqualTo(RequiredAccess.ANY_USER);
    assertThat(alarm(AlarmRequest.AlarmAction.ACTIVATE)).isEqualTo(RequiredAccess.ROOT);
    assertThat(alarm(AlarmRequest.AlarmAction.DEACTIVATE)).isEqualTo(RequiredAccess.ROOT);
  }

  private static RequiredAccess alarm(AlarmRequest.AlarmAction action) {
    return RequiredAccess.of(
        LogCommand.newBuilder().setAlarm(AlarmRequest.newBuilder().setAction(action)).build());
  }

  @Test
  void internalCommands_areMemberOnly() {
    assertThat(
            RequiredAccess.of(
                LogCommand.newBuilder().setAuthenticate(Authenticate.getDefaultInstance()).build()))
        .isEqualTo(RequiredAccess.MEMBERS_ONLY);
    assertThat(
            RequiredAccess.of(
                LogCommand.newBuilder().setLeaseExpiry(LeaseExpiry.getDefaultInstance()).build()))
        .isEqualTo(RequiredAccess.MEMBERS_ONLY);
  }
}
