package io.kvorum.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.kvorum.proto.election.CampaignRequest;
import io.kvorum.proto.election.ElectionGrpc;
import io.kvorum.proto.etcd.DeleteRangeRequest;
import io.kvorum.proto.etcd.KVGrpc;
import io.kvorum.proto.etcd.LeaseGrantRequest;
import io.kvorum.proto.etcd.LeaseGrpc;
import io.kvorum.proto.etcd.PutRequest;
import io.kvorum.proto.etcd.RangeRequest;
import io.kvorum.proto.etcd.RequestOp;
import io.kvorum.proto.etcd.TxnRequest;
import io.kvorum.proto.lock.LockGrpc;
import io.kvorum.proto.lock.LockRequest;
import java.nio.file.Path;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests the default of `--max-key-bytes` on a real member.
@Tag("slow")
class KeySizeLimitIT {
  private static final ByteString LONGEST = ByteString.copyFromUtf8("k".repeat(32_768));
  private static final ByteString TOO_LONG = ByteString.copyFromUtf8("k".repeat(32_769));
  private static final long LEASE = 1;

  private static RunningMember member;
  private static KVGrpc.KVBlockingStub kv;

  @BeforeAll
  static void start(@TempDir Path directory) throws Exception {
    member = new RunningMember(directory);
    kv = KVGrpc.newBlockingStub(member.channel());
    var _ =
        LeaseGrpc.newBlockingStub(member.channel())
            .leaseGrant(LeaseGrantRequest.newBuilder().setID(LEASE).setTTL(600).build());
  }

  @AfterAll
  static void stop() {
    member.close();
  }

  @Test
  void keyAtTheLimit_put_isStored() {
    var _ = kv.put(put(LONGEST));

    assertThat(kv.range(RangeRequest.newBuilder().setKey(LONGEST).build()).getCount()).isOne();
  }

  @Test
  void keyOverTheLimit_put_isRejected() {
    assertRejected(() -> kv.put(put(TOO_LONG)));
  }

  @Test
  void keyOverTheLimit_putInANestedBranchThatDoesNotRun_isRejected() {
    TxnRequest.Builder nested =
        TxnRequest.newBuilder().addFailure(RequestOp.newBuilder().setRequestPut(put(TOO_LONG)));

    assertRejected(() ->
        kv.txn(
            TxnRequest.newBuilder()
                .addSuccess(RequestOp.newBuilder().setRequestTxn(nested))
                .build()));
  }

  @Test
  void keyOverTheLimit_readOrDeleted_isAccepted() {
    assertThat(kv.range(RangeRequest.newBuilder().setKey(TOO_LONG).build()).getCount()).isZero();
    assertThat(
            kv.deleteRange(DeleteRangeRequest.newBuilder().setKey(TOO_LONG).build()).getDeleted())
        .isZero();
  }

  @Test
  void nameThatLeavesNoRoomForTheLease_locked_isRejected() {
    assertRejected(() ->
        LockGrpc.newBlockingStub(member.channel())
            .lock(LockRequest.newBuilder().setName(LONGEST).setLease(LEASE).build()));
  }

  @Test
  void nameThatLeavesNoRoomForTheLease_campaigned_isRejected() {
    assertRejected(() ->
        ElectionGrpc.newBlockingStub(member.channel())
            .campaign(CampaignRequest.newBuilder().setName(LONGEST).setLease(LEASE).build()));
  }

  private static PutRequest put(ByteString key) {
    return PutRequest.newBuilder().setKey(key).build();
  }

  private static void assertRejected(ThrowingCallable call) {
    assertThatThrownBy(call)
        .hasMessageEndingWith("kvorum: key is too large: --max-key-bytes is 32768");
  }
}
