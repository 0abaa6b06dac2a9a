package io.kvorum.server.service.kv;

import static io.kvorum.replica.kv.TxnRequests.bytes;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import io.kvorum.lease.LeaseId;
import io.kvorum.proto.etcd.AlarmResponse;
import io.kvorum.proto.etcd.CompactionRequest;
import io.kvorum.proto.etcd.CompactionResponse;
import io.kvorum.proto.etcd.DeleteRangeRequest;
import io.kvorum.proto.etcd.DeleteRangeResponse;
import io.kvorum.proto.etcd.KVGrpc;
import io.kvorum.proto.etcd.KVGrpc.KVBlockingStub;
import io.kvorum.proto.etcd.PutRequest;
import io.kvorum.proto.etcd.PutResponse;
import io.kvorum.proto.etcd.RangeRequest;
import io.kvorum.proto.etcd.RangeResponse;
import io.kvorum.proto.etcd.ResponseHeader;
import io.kvorum.proto.etcd.TxnRequest;
import io.kvorum.proto.etcd.TxnResponse;
import io.kvorum.replica.command.ApplyResult;
import io.kvorum.replica.command.Rejection;
import io.kvorum.replica.command.Rejection.RevisionBounds;
import io.kvorum.replica.proposal.ProposalFailure;
import io.kvorum.replica.proposal.ProposalTracker;
import io.kvorum.replica.proto.command.LogCommand;
import io.kvorum.replica.proto.command.QuotaAlarm;
import io.kvorum.replica.read.ReadFailure;
import io.kvorum.server.pipeline.ApiServerFixture;
import io.kvorum.server.pipeline.Calls;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests the KV service over a real connection (spec/api.md §3.1, §4.1).
class KvServiceIT {
  @TempDir Path directory;
  private ApiServerFixture fixture;
  private KVBlockingStub kv;

  @BeforeEach
  void setUp() throws Exception {
    fixture = ApiServerFixture.in(directory.resolve("db"));
    kv = KVGrpc.newBlockingStub(fixture.channel());
  }

  @AfterEach
  void stop() throws Exception {
    fixture.close();
  }

  @Test
  void emptyStore_range_returnsRevisionOne() {
    RangeResponse response = kv.range(range("a").build());

    assertThat(response.getHeader()).isEqualTo(header(1));
    assertThat(response.getCount()).isZero();
    assertThat(response.getKvsList()).isEmpty();
  }

  @Test
  void singleKey_range_returnsAllFields() {
    fixture.put("a", "old");
    fixture.write(txn -> txn.put(bytes("a"), bytes("new"), 7));

    RangeResponse response = kv.range(range("a").build());

    assertThat(response.getHeader()).isEqualTo(header(3));
    assertThat(response.getCount()).isEqualTo(1);
    assertThat(response.getKvs(0))
        .isEqualTo(
            io.kvorum.proto.mvcc.KeyValue.newBuilder()
                .setKey(bytes("a"))
                .setValue(bytes("new"))
                .setCreateRevision(2)
                .setModRevision(3)
                .setVersion(2)
                .setLease(7)
                .build());
  }

  @Test
  void range_onlyIfLinearizable_waitsForReadIndex() {
    kv.range(range("a").setSerializable(true).build());
    assertThat(fixture.readIndexRequests).hasValue(0);

    kv.range(range("a").build());
    assertThat(fixture.readIndexRequests).hasValue(1);
  }

  @Test
  void linearizableRange_readIndexFails_failsWithReason() {
    fixture.failReads(ReadFailure.TIMED_OUT);

    assertThat(failure(() -> kv.range(range("a").build())))
        .isEqualTo("UNAVAILABLE: etcdserver: request timed out");
  }

  @Test
  void rangeWithDeadline_applierStallsForTwoRequestTimeouts_succeeds() {
    fixture.put("a", "1");
    fixture.failReads(ReadFailure.APPLIER_STALLED, 2);

    long count = kv.withDeadlineAfter(5, TimeUnit.MINUTES).range(range("a").build()).getCount();

    assertThat(count).isEqualTo(1);
    assertThat(fixture.readIndexRequests).hasValue(3);
  }

  @Test
  void rangeWithoutDeadline_applierStallsForOneRequestTimeout_timesOut() {
    fixture.failReads(ReadFailure.APPLIER_STALLED, 1);

    assertThat(failure(() -> kv.range(range("a").build())))
        .isEqualTo("UNAVAILABLE: etcdserver: request timed out");
  }

  @Test
  void rangeWithDeadline_readIndexTimesOut_failsBeforeItsDeadline() {
    fixture.failReads(ReadFailure.TIMED_OUT, 1);

    assertThat(failure(() -> kv.withDeadlineAfter(5, TimeUnit.MINUTES).range(range("a").build())))
        .isEqualTo("UNAVAILABLE: etcdserver: request timed out");
  }

  /// Cases 3, 4 and 5.
  @Test
  void compactedStore_rangeNearCompactRevision_rejectsOnlyOlderRevisions() {
    fixture.put("a", "1");
    fixture.put("a", "2");
    fixture.put("a", "3");
    fixture.compact(3);

    assertThat(kv.range(range("a").setRevision(3).build()).getKvs(0).getValue())
        .isEqualTo(bytes("2"));
    assertThat(kv.range(range("a").setRevision(3).build()).getHeader()).isEqualTo(header(4));
    assertThat(failure(() -> kv.range(range("a").setRevision(2).build())))
        .isEqualTo("OUT_OF_RANGE: etcdserver: mvcc: required revision has been compacted");
    assertThat(failure(() -> kv.range(prefix("a").setRevision(2).build())))
        .isEqualTo("OUT_OF_RANGE: etcdserver: mvcc: required revision has been compacted");
    assertThat(failure(() -> kv.range(range("a").setRevision(5).build())))
        .isEqualTo("OUT_OF_RANGE: etcdserver: mvcc: required revision is a future revision");
  }

  /// Cases 17, 18 and 20.
  @Test
  void prefix_rangeWithLimit_countsAllKeys() {
    for (String key : new String[] {"p1", "p2", "p3", "q"}) {
      fixture.put(key, "v");
    }

    RangeResponse limited = kv.range(prefix("p").setLimit(2).build());
    RangeResponse exact = kv.range(prefix("p").setLimit(3).build());
    RangeResponse counted =
        kv.range(prefix("p").setLimit(1).setCountOnly(true).setKeysOnly(true).build());
    RangeResponse filtered = kv.range(prefix("p").setMinModRevision(3).build());

    assertThat(limited.getKvsCount()).isEqualTo(2);
    assertThat(limited.getMore()).isTrue();
    assertThat(limited.getCount()).isEqualTo(3);
    assertThat(exact.getKvsCount()).isEqualTo(3);
    assertThat(exact.getMore()).isFalse();
    assertThat(counted.getKvsCount()).isZero();
    assertThat(counted.getCount()).isEqualTo(3);
    assertThat(filtered.getKvsCount()).isEqualTo(2);
    assertThat(filtered.getCount()).isEqualTo(3);
  }

  @Test
  void put_applied_headerHasItsRevision() {
    fixture.commands.apply(
        PutResponse.newBuilder()
            .setPrevKv(io.kvorum.proto.mvcc.KeyValue.getDefaultInstance())
            .build(),
        9);
    PutRequest put = PutRequest.newBuilder().setKey(bytes("a")).setPrevKv(true).build();

    PutResponse response = kv.put(put);

    assertThat(response.getHeader()).isEqualTo(header(9));
    assertThat(response.hasPrevKv()).as("case 15").isTrue();
    assertThat(fixture.commands.proposed())
        .containsExactly(LogCommand.newBuilder().setPut(put).build());
  }

  @Test
  void put_rejectedOrNoLeader_failsWithReason() {
    PutRequest put = PutRequest.newBuilder().setKey(bytes("a")).setLease(7).build();

    fixture.commands.reject(new Rejection.LeaseNotFound(new LeaseId(7)));
    assertThat(failure(() -> kv.put(put)))
        .isEqualTo("NOT_FOUND: etcdserver: requested lease not found");
    fixture.commands.fail(new ProposalFailure.NoLeader());
    assertThat(failure(() -> kv.put(put)))
        .isEqualTo("DEADLINE_EXCEEDED: context deadline exceeded");
  }

  @Test
  void invalidRequest_sent_isNotProposed() {
    assertThat(failure(() -> kv.put(PutRequest.getDefaultInstance())))
        .isEqualTo("INVALID_ARGUMENT: etcdserver: key is not provided");
    assertThat(failure(() -> kv.deleteRange(DeleteRangeRequest.getDefaultInstance())))
        .isEqualTo("INVALID_ARGUMENT: etcdserver: key is not provided");
    assertThat(failure(() -> kv.range(range("a").setSortOrderValue(200).build())))
        .isEqualTo("INVALID_ARGUMENT: etcdserver: invalid sort option");
    assertThat(fixture.commands.proposed()).isEmpty();
  }

  @Test
  void deleteRange_applied_hasHeader() {
    fixture.commands.apply(DeleteRangeResponse.newBuilder().setDeleted(4).build(), 11);

    DeleteRangeResponse response =
        kv.deleteRange(DeleteRangeRequest.newBuilder().setKey(bytes("a")).build());

    assertThat(response.getDeleted()).isEqualTo(4);
    assertThat(response.getHeader()).isEqualTo(header(11));
  }

  /// spec/api.md §3.6: the member raises the alarm for itself.
  @Test
  void quotaExhausted_put_isRejectedAndRaisesTheAlarm() {
    fixture.setQuotaUsage(ApiServerFixture.QUOTA_BYTES - 256);
    fixture.commands.apply(AlarmResponse.getDefaultInstance(), 1);

    assertThat(failure(() -> kv.put(PutRequest.newBuilder().setKey(bytes("a")).build())))
        .isEqualTo("RESOURCE_EXHAUSTED: etcdserver: mvcc: database space exceeded");

    assertThat(fixture.commands.proposed())
        .containsExactly(
            LogCommand.newBuilder()
                .setQuotaAlarm(QuotaAlarm.newBuilder().setMemberId(ApiServerFixture.MEMBER.value()))
                .build());
  }

  /// The put and the range share a connection, so if the put had already completed, its response
  /// would arrive first.
  @Test
  void quotaExhausted_put_isRejectedAfterTheAlarmIsRaised() throws Exception {
    fixture.setQuotaUsage(ApiServerFixture.QUOTA_BYTES);
    CompletableFuture<ProposalTracker.Callback> alarm = new CompletableFuture<>();
    fixture.commands.delegateTo(alarm::complete);
    CompletableFuture<PutResponse> rejected = new CompletableFuture<>();

    KVGrpc.newStub(fixture.channel())
        .put(
            PutRequest.newBuilder().setKey(bytes("a")).build(),
            new StreamObserver<>() {
              @Override
              public void onNext(PutResponse response) {
                rejected.complete(response);
              }

              @Override
              public void onError(Throwable failure) {
                rejected.completeExceptionally(failure);
              }

              @Override
              public void onCompleted() {}
            });
    kv.range(range("a").build());
    assertThat(rejected.isDone()).isFalse();
    alarm
        .get(20, TimeUnit.SECONDS)
        .onApplied(new ApplyResult.Applied(AlarmResponse.getDefaultInstance(), 1));

    assertThatThrownBy(rejected::get).hasMessageContaining("mvcc: database space exceeded");
  }

  @Test
  void quotaExhausted_deleteAndRange_stillSucceed() {
    fixture.setQuotaUsage(2 * ApiServerFixture.QUOTA_BYTES);
    fixture.commands.apply(DeleteRangeResponse.getDefaultInstance(), 1);

    kv.deleteRange(DeleteRangeRequest.newBuilder().setKey(bytes("a")).build());
    kv.range(range("a").build());

    assertThat(fixture.commands.proposed()).hasSize(1);
  }

  @Test
  void disksNearlyFull_transactions_onlyThoseThatCanPutAreRejected() {
    fixture.fillDisks();
    fixture.commands.apply(TxnResponse.getDefaultInstance(), 1);
    TxnRequest.Builder delete = TxnRequest.newBuilder();
    delete.addSuccessBuilder().getRequestDeleteRangeBuilder().setKey(bytes("a"));
    TxnRequest.Builder put = delete.clone();
    put.addFailureBuilder().getRequestPutBuilder().setKey(bytes("a"));

    assertThat(failure(() -> kv.txn(put.build())))
        .isEqualTo("RESOURCE_EXHAUSTED: etcdserver: mvcc: database space exceeded");
    kv.txn(delete.build());

    assertThat(fixture.commands.proposed())
        .containsExactly(LogCommand.newBuilder().setTxn(delete).build());
  }

  @Test
  void physicalCompaction_applied_respondsAfterRemoval() {
    fixture.put("a", "1");
    fixture.put("a", "2");
    fixture.compact(3);
    fixture.commands.apply(CompactionResponse.getDefaultInstance(), 3);

    CompactionResponse response =
        kv.compact(CompactionRequest.newBuilder().setRevision(3).setPhysical(true).build());

    assertThat(response.getHeader()).isEqualTo(header(3));
    assertThat(fixture.store.durableIndex()).as("removal flushes first").isEqualTo(3);
  }

  @Test
  void physicalCompaction_alreadyCompacted_stillWaitsAndThenFails() {
    fixture.put("a", "1");
    fixture.compact(2);
    fixture.commands.reject(new Rejection.Compacted(new RevisionBounds(2, 2)));

    assertThat(
            failure(() ->
                kv.compact(
                    CompactionRequest.newBuilder().setRevision(2).setPhysical(true).build())))
        .isEqualTo("OUT_OF_RANGE: etcdserver: mvcc: required revision has been compacted");
    assertThat(fixture.store.durableIndex()).isEqualTo(2);
  }

  private static ResponseHeader header(long revision) {
    return ResponseHeader.newBuilder()
        .setClusterId(ApiServerFixture.CLUSTER)
        .setMemberId(ApiServerFixture.MEMBER.value())
        .setRaftTerm(ApiServerFixture.TERM)
        .setRevision(revision)
        .build();
  }

  private static RangeRequest.Builder range(String key) {
    return RangeRequest.newBuilder().setKey(bytes(key));
  }

  private static RangeRequest.Builder prefix(String key) {
    return range(key).setRangeEnd(bytes(key + "\u007f"));
  }

  private static String failure(Runnable call) {
    Status status = Calls.failureOf(call);
    return status.getCode() + ": " + status.getDescription();
  }
}
