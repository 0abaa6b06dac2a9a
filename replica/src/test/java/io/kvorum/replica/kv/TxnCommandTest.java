package io.kvorum.replica.kv;

import static io.kvorum.replica.apply.ApplyFixture.bytes;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.lease.LeaseId;
import io.kvorum.proto.etcd.CompactionRequest;
import io.kvorum.proto.etcd.Compare;
import io.kvorum.proto.etcd.Compare.CompareResult;
import io.kvorum.proto.etcd.Compare.CompareTarget;
import io.kvorum.proto.etcd.DeleteRangeRequest;
import io.kvorum.proto.etcd.LeaseGrantRequest;
import io.kvorum.proto.etcd.PutRequest;
import io.kvorum.proto.etcd.RangeRequest;
import io.kvorum.proto.etcd.RangeResponse;
import io.kvorum.proto.etcd.RequestOp;
import io.kvorum.proto.etcd.ResponseHeader;
import io.kvorum.proto.etcd.TxnRequest;
import io.kvorum.proto.etcd.TxnResponse;
import io.kvorum.replica.apply.ApplyFixture;
import io.kvorum.replica.command.Rejection;
import io.kvorum.replica.command.Rejection.RevisionBounds;
import io.kvorum.replica.proto.command.LogCommand;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests transactions against spec/api.md §3.2. The comments cite cases of spec/api.md §8 by
/// number.
class TxnCommandTest {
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
  void compareSucceeds_successBranchRuns_inOneRevision() {
    fixture.put("a", "1");

    TxnResponse response =
        run(
            TxnRequest.newBuilder()
                .addCompare(createRevisionEquals("a", 2))
                .addSuccess(put("b", "x"))
                .addSuccess(put("c", "y"))
                .addFailure(put("d", "z")));

    assertThat(response.getSucceeded()).isTrue();
    assertThat(response.hasHeader()).isFalse();
    assertThat(response.getResponsesCount()).isEqualTo(2);
    assertThat(fixture.store.currentRevision()).isEqualTo(3);
    assertThat(fixture.changes.getLast().changes()).hasSize(2);
    assertThat(fixture.keys()).containsExactly("a", "b", "c");
  }

  @Test
  void putsWithIgnoreValue_copyMoreThanSixteenMebibytes_areRejected() {
    TxnRequest.Builder touches = TxnRequest.newBuilder();
    for (int i = 0; i < 16; i++) {
      fixture.put("key-" + i, "v".repeat(1 << 20));
      touches.addSuccess(
          put(PutRequest.newBuilder().setKey(bytes("key-" + i)).setIgnoreValue(true)));
    }
    assertThat(run(touches).getResponsesCount()).isEqualTo(16);
    fixture.put("key-0", "v".repeat((1 << 20) + 1));
    long currentRevision = fixture.store.currentRevision();

    Rejection rejection = fixture.executeRejected(txn(touches));

    assertThat(rejection).isEqualTo(new Rejection.RetainedValuesTooLarge());
    assertThat(fixture.store.currentRevision()).isEqualTo(currentRevision);
  }

  @Test
  void compareFails_failureBranchRuns_withoutError() {
    TxnResponse response =
        run(
            TxnRequest.newBuilder()
                .addCompare(createRevisionEquals("a", 2))
                .addSuccess(put("b", "x"))
                .addFailure(put("d", "z")));

    assertThat(response.getSucceeded()).isFalse();
    assertThat(fixture.keys()).containsExactly("d");
  }

  /// Case 7.
  @Test
  void rangesAroundPut_seeStateAtTheirPosition() {
    fixture.put("a", "1");

    TxnResponse response =
        run(
            TxnRequest.newBuilder()
                .addSuccess(range("b", 0))
                .addSuccess(put("b", "x"))
                .addSuccess(range("b", 0)));

    assertThat(response.getResponses(0).getResponseRange().getCount()).isZero();
    assertThat(response.getResponses(0).getResponseRange().getHeader())
        .isEqualTo(headerWithRevision(2));
    assertThat(response.getResponses(1).getResponsePut().getHeader())
        .isEqualTo(headerWithRevision(3));
    assertThat(response.getResponses(2).getResponseRange().getKvs(0).getModRevision()).isEqualTo(3);
    assertThat(response.getResponses(2).getResponseRange().getHeader())
        .isEqualTo(headerWithRevision(3));
  }

  @Test
  void deletes_innerHeaders_haveNewRevisionAfterFirstChange() {
    fixture.put("a", "1");

    TxnResponse response =
        run(
            TxnRequest.newBuilder()
                .addSuccess(delete("z"))
                .addSuccess(delete("a"))
                .addSuccess(delete("z")));

    assertThat(response.getResponses(0).getResponseDeleteRange().getHeader())
        .isEqualTo(headerWithRevision(2));
    assertThat(response.getResponses(1).getResponseDeleteRange().getHeader())
        .isEqualTo(headerWithRevision(3));
    assertThat(response.getResponses(2).getResponseDeleteRange().getHeader())
        .isEqualTo(headerWithRevision(3));
  }

  /// Case 6.
  @Test
  void nothingChanged_revisionIsUnchanged() {
    fixture.put("a", "1");

    var applied = fixture.executeSuccessfully(txn(TxnRequest.newBuilder().addSuccess(delete("z"))));

    assertThat(applied.revision()).isEqualTo(2);
  }

  @Test
  void nestedCompares_seeStateBeforeOuterWrites() {
    TxnResponse response =
        run(
            TxnRequest.newBuilder()
                .addSuccess(put("a", "outer"))
                .addSuccess(
                    nested(
                        TxnRequest.newBuilder()
                            .addCompare(createRevisionEquals("a", 0))
                            .addSuccess(put("absent", "x"))
                            .addFailure(put("present", "x")))));

    TxnResponse inner = response.getResponses(1).getResponseTxn();
    assertThat(inner.getSucceeded()).isTrue();
    assertThat(inner.hasHeader()).isTrue();
    assertThat(inner.getHeader()).isEqualTo(ResponseHeader.getDefaultInstance());
    assertThat(inner.getResponses(0).getResponsePut().getHeader()).isEqualTo(headerWithRevision(2));
    assertThat(fixture.keys()).containsExactly("a", "absent");
    assertThat(fixture.store.currentRevision()).isEqualTo(2);
  }

  @Test
  void deeplyNested_runs() {
    TxnRequest.Builder txn = TxnRequest.newBuilder().addSuccess(put("deep", "x"));
    for (int level = 0; level < 126; level++) {
      txn = TxnRequest.newBuilder().addSuccess(nested(txn));
    }

    run(txn);

    assertThat(fixture.keys()).containsExactly("deep");
  }

  /// Case 8.
  @Test
  void rangeAtCompactedOrFutureRevision_rejectsWholeTxn() {
    fixture.put("a", "1");
    fixture.put("a", "2");
    fixture.executeSuccessfully(
        LogCommand.newBuilder().setCompaction(CompactionRequest.newBuilder().setRevision(3)));

    Rejection compacted =
        fixture.executeRejected(
            txn(TxnRequest.newBuilder().addSuccess(put("b", "x")).addSuccess(range("a", 2))));
    Rejection future =
        fixture.executeRejected(
            txn(TxnRequest.newBuilder().addSuccess(put("b", "x")).addSuccess(range("a", 4))));

    assertThat(compacted).isEqualTo(new Rejection.Compacted(new RevisionBounds(2, 3)));
    assertThat(future).isEqualTo(new Rejection.FutureRevision(new RevisionBounds(4, 3)));
    assertThat(fixture.keys()).containsExactly("a");
    assertThat(fixture.store.currentRevision()).isEqualTo(3);
  }

  @Test
  void negativeRevision_isComparedAsIs() {
    fixture.put("a", "1");

    Rejection rejection =
        fixture.executeRejected(
            txn(TxnRequest.newBuilder().addSuccess(put("b", "x")).addSuccess(range("a", -2))));

    assertThat(rejection).isEqualTo(new Rejection.Compacted(new RevisionBounds(-2, -1)));
  }

  @Test
  void explicitRevision_readsHistoryAlongsideOwnWrites() {
    fixture.put("a", "1");
    fixture.put("a", "2");

    TxnResponse response =
        run(
            TxnRequest.newBuilder()
                .addSuccess(put("a", "3"))
                .addSuccess(range("a", 2))
                .addSuccess(range("a", 3)));

    assertThat(response.getResponses(1).getResponseRange().getKvs(0).getValue())
        .isEqualTo(bytes("1"));
    assertThat(response.getResponses(2).getResponseRange().getKvs(0).getValue())
        .isEqualTo(bytes("2"));
  }

  /// Range reads are deferred until after the commit. Each still sees the state at its position in
  /// the transaction.
  @Test
  void rangesBetweenChanges_readAfterCommit_seeStateAtTheirPosition() {
    fixture.put("a", "1");
    fixture.put("b", "2");
    RequestOp all = range("a", "z");
    RequestOp deleteWithPairs =
        RequestOp.newBuilder()
            .setRequestDeleteRange(
                DeleteRangeRequest.newBuilder()
                    .setKey(bytes("a"))
                    .setRangeEnd(bytes("z"))
                    .setPrevKv(true))
            .build();

    TxnResponse response =
        run(
            TxnRequest.newBuilder()
                .addSuccess(all)
                .addSuccess(put("a", "3"))
                .addSuccess(wrapInTxn(all))
                .addSuccess(put("c", "4"))
                .addSuccess(deleteWithPairs)
                .addSuccess(all));

    assertThat(keyValues(response.getResponses(0).getResponseRange()))
        .containsExactly("a=1", "b=2");
    assertThat(
            keyValues(response.getResponses(2).getResponseTxn().getResponses(0).getResponseRange()))
        .containsExactly("a=3", "b=2");
    assertThat(response.getResponses(4).getResponseDeleteRange().getPrevKvsList())
        .extracting(pair -> pair.getValue().toStringUtf8())
        .containsExactly("3", "2", "4");
    assertThat(response.getResponses(5).getResponseRange().getCount()).isZero();
  }

  private static List<String> keyValues(RangeResponse range) {
    return range.getKvsList().stream()
        .map(pair -> pair.getKey().toStringUtf8() + "=" + pair.getValue().toStringUtf8())
        .toList();
  }

  /// Large previous values are read after the commit.
  @Test
  void largePrevKvs_areDeferredAndReturned() {
    String large = "x".repeat((int) CommandReads.MAX_INLINE_BYTES);
    TxnRequest.Builder txn = TxnRequest.newBuilder();
    for (String key : List.of("a", "b", "c")) {
      fixture.put(key, key + large);
      txn.addSuccess(put(PutRequest.newBuilder().setKey(bytes(key)).setPrevKv(true)));
    }

    TxnResponse response = run(txn);

    assertThat(response.getResponsesList())
        .extracting(each -> each.getResponsePut().getPrevKv().getValue().toStringUtf8())
        .containsExactly("a" + large, "b" + large, "c" + large);
  }

  /// Case 9.
  @Test
  void unknownLeaseOrMissingKey_inBranchNotTaken_isNotChecked() {
    TxnResponse response =
        run(
            TxnRequest.newBuilder()
                .addSuccess(put("a", "1"))
                .addFailure(put(PutRequest.newBuilder().setKey(bytes("b")).setLease(7)))
                .addFailure(put(PutRequest.newBuilder().setKey(bytes("c")).setIgnoreValue(true))));

    assertThat(response.getSucceeded()).isTrue();
  }

  @Test
  void unknownLeaseOrMissingKey_inNestedBranch_rejectsWholeTxn() {
    TxnRequest.Builder lease =
        TxnRequest.newBuilder()
            .addSuccess(put(PutRequest.newBuilder().setKey(bytes("b")).setLease(7)));
    TxnRequest.Builder kept =
        TxnRequest.newBuilder()
            .addSuccess(put(PutRequest.newBuilder().setKey(bytes("c")).setIgnoreValue(true)));

    assertThat(
            fixture.executeRejected(
                txn(TxnRequest.newBuilder().addSuccess(put("a", "1")).addSuccess(nested(lease)))))
        .isEqualTo(new Rejection.LeaseNotFound(new LeaseId(7)));
    assertThat(
            fixture.executeRejected(
                txn(TxnRequest.newBuilder().addSuccess(put("c", "1")).addSuccess(nested(kept)))))
        .isEqualTo(new Rejection.KeyNotFound());
    assertThat(fixture.keys()).isEmpty();
  }

  @Test
  void severalInvalidOperations_firstIsReported_leasesBeforeKeys() {
    PutRequest.Builder leased = PutRequest.newBuilder().setKey(bytes("b")).setLease(99);
    RequestOp unknownLease = put(leased);
    RequestOp alsoMissing = put(leased.clone().setIgnoreValue(true));
    RequestOp future = range("b", 31);

    assertThat(rejectionOf(future, unknownLease)).isInstanceOf(Rejection.FutureRevision.class);
    assertThat(rejectionOf(unknownLease, future)).isInstanceOf(Rejection.LeaseNotFound.class);
    assertThat(rejectionOf(wrapInTxn(future), wrapInTxn(unknownLease)))
        .isInstanceOf(Rejection.FutureRevision.class);
    assertThat(rejectionOf(alsoMissing)).isInstanceOf(Rejection.LeaseNotFound.class);
  }

  /// Case 11, and the special rule for open-ended deletes.
  @Test
  void keyDeletedThenPutWithIgnoreValue_inOneTransaction_isHandled() {
    fixture.put("a", "1");

    run(
        TxnRequest.newBuilder()
            .addSuccess(delete("a"))
            .addSuccess(delete("a"))
            .addSuccess(put(PutRequest.newBuilder().setKey(bytes("a")).setIgnoreValue(true))));

    assertThat(fixture.get("a").orElseThrow().version()).isEqualTo(1);
    assertThat(fixture.get("a").orElseThrow().value()).isEqualTo(bytes(""));
  }

  /// Case 12.
  @Test
  void missingKey_valueCompareAlwaysFails_createRevisionZeroSucceeds() {
    for (CompareResult result :
        new CompareResult[] {
          CompareResult.EQUAL, CompareResult.NOT_EQUAL, CompareResult.GREATER, CompareResult.LESS
        }) {
      Compare.Builder guard =
          Compare.newBuilder()
              .setKey(bytes("a"))
              .setTarget(CompareTarget.VALUE)
              .setResult(result)
              .setValue(bytes("v"));

      assertThat(evaluate(guard)).as("%s", result).isFalse();
    }
    assertThat(evaluate(createRevisionEquals("a", 0))).isTrue();
  }

  /// Case 13.
  @Test
  void rangeCompare_oneKeyUnleased_fails() {
    fixture.execute(
        LogCommand.newBuilder().setLeaseGrant(LeaseGrantRequest.newBuilder().setID(7).setTTL(60)));
    fixture.put("a", "1", 7);
    fixture.put("b", "1", 7);
    Compare.Builder leased =
        Compare.newBuilder()
            .setKey(bytes("a"))
            .setRangeEnd(bytes("\0"))
            .setTarget(CompareTarget.LEASE)
            .setResult(CompareResult.GREATER)
            .setLease(0);

    assertThat(evaluate(leased)).isTrue();
    fixture.put("c", "1");

    assertThat(evaluate(leased)).isFalse();
  }

  @Test
  void rangeCompare_overManyPages_checksEveryKey() {
    for (int i = 0; i < 300; i++) {
      fixture.put("k%03d".formatted(i), "v");
    }
    Compare.Builder firstVersion =
        Compare.newBuilder()
            .setKey(bytes("k"))
            .setRangeEnd(bytes("l"))
            .setTarget(CompareTarget.VERSION)
            .setResult(CompareResult.EQUAL)
            .setVersion(1);

    assertThat(evaluate(firstVersion)).isTrue();
    fixture.put("k299", "again");

    assertThat(evaluate(firstVersion)).isFalse();
  }

  @Test
  void emptyRangeCompare_behavesLikeMissingKey() {
    assertThat(evaluate(createRevisionEquals("a", 0).setRangeEnd(bytes("b")))).isTrue();
    assertThat(evaluate(createRevisionEquals("a", 0).setRangeEnd(bytes("A")))).isTrue();
    assertThat(evaluate(createRevisionEquals("a", 4).setRangeEnd(bytes("b")))).isFalse();
  }

  private boolean evaluate(Compare.Builder guard) {
    return run(TxnRequest.newBuilder().addCompare(guard)).getSucceeded();
  }

  private TxnResponse run(TxnRequest.Builder txn) {
    return fixture.execute(txn(txn), TxnResponse.class);
  }

  private Rejection rejectionOf(RequestOp... operations) {
    return fixture.executeRejected(txn(TxnRequest.newBuilder().addAllSuccess(List.of(operations))));
  }

  private static RequestOp wrapInTxn(RequestOp operation) {
    return nested(TxnRequest.newBuilder().addSuccess(operation));
  }

  private static LogCommand.Builder txn(TxnRequest.Builder txn) {
    return LogCommand.newBuilder().setTxn(txn);
  }

  private static Compare.Builder createRevisionEquals(String key, long revision) {
    return Compare.newBuilder()
        .setKey(bytes(key))
        .setTarget(CompareTarget.CREATE)
        .setResult(CompareResult.EQUAL)
        .setCreateRevision(revision);
  }

  private static RequestOp put(String key, String value) {
    return put(PutRequest.newBuilder().setKey(bytes(key)).setValue(bytes(value)));
  }

  private static RequestOp put(PutRequest.Builder put) {
    return RequestOp.newBuilder().setRequestPut(put).build();
  }

  private static RequestOp delete(String key) {
    return RequestOp.newBuilder()
        .setRequestDeleteRange(DeleteRangeRequest.newBuilder().setKey(bytes(key)))
        .build();
  }

  private static RequestOp range(String key, long revision) {
    return RequestOp.newBuilder()
        .setRequestRange(RangeRequest.newBuilder().setKey(bytes(key)).setRevision(revision))
        .build();
  }

  private static RequestOp range(String from, String to) {
    return RequestOp.newBuilder()
        .setRequestRange(RangeRequest.newBuilder().setKey(bytes(from)).setRangeEnd(bytes(to)))
        .build();
  }

  private static RequestOp nested(TxnRequest.Builder txn) {
    return RequestOp.newBuilder().setRequestTxn(txn).build();
  }

  private static ResponseHeader headerWithRevision(long revision) {
    return ResponseHeader.newBuilder().setRevision(revision).build();
  }
}
