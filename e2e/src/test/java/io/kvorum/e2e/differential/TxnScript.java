package io.kvorum.e2e.differential;

import com.google.protobuf.ByteString;
import io.kvorum.proto.etcd.Compare;
import io.kvorum.proto.etcd.Compare.CompareResult;
import io.kvorum.proto.etcd.Compare.CompareTarget;
import io.kvorum.proto.etcd.DeleteRangeRequest;
import io.kvorum.proto.etcd.PutRequest;
import io.kvorum.proto.etcd.RangeRequest;
import io.kvorum.proto.etcd.RequestOp;
import io.kvorum.proto.etcd.TxnRequest;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.List;
import java.util.Random;

/// Generates random transactions with every kind of compare, up to four nesting levels, too many
/// operations, and duplicate keys (spec/api.md §3.2).
///
/// A transaction contains either puts or open-ended deletes but not both, because that combination
/// can crash etcd permanently (spec/api-3.4-differences.md §1). The one exception is a special
/// transaction listed in [ExpectedDifferences].
final class TxnScript {
  private static final int MAX_DEPTH = 4;
  private static final int UNKNOWN_ENUM_NUMBER = 9;

  private final Rng rng;
  private final ScriptState state;
  private final KvScript kv;
  private final LeaseScript leases;
  private final Deque<ByteString> freshKeys = new ArrayDeque<>();
  private boolean openEndedDeletes;

  TxnScript(Rng rng, ScriptState state, KvScript kv, LeaseScript leases) {
    this.rng = rng;
    this.state = state;
    this.kv = kv;
    this.leases = leases;
  }

  TxnRequest next() {
    openEndedDeletes = rng.oneIn(10);
    List<ByteString> shuffled = new ArrayList<>(Keys.ALL);
    Collections.shuffle(shuffled, new Random(rng.between(0, Long.MAX_VALUE)));
    freshKeys.clear();
    freshKeys.addAll(shuffled);
    return switch (rng.below(40)) {
      case 0 -> manyOperations(rng.oneIn(2) ? 128 : 129);
      case 1 -> chain(rng.below(40));
      case 2 -> TxnRequest.getDefaultInstance();
      case 3 -> putInOpenEndedDelete();
      case 4, 5, 6, 7 -> readOnly();
      default -> nested(rng.below(MAX_DEPTH + 1));
    };
  }

  private TxnRequest nested(int depth) {
    TxnRequest.Builder txn = withCompares();
    for (int i = rng.below(4); i > 0; i--) {
      txn.addSuccess(operation(depth));
    }
    for (int i = rng.below(3); i > 0; i--) {
      txn.addFailure(operation(depth));
    }
    return txn.build();
  }

  private TxnRequest readOnly() {
    TxnRequest.Builder txn = withCompares();
    for (int i = rng.below(4); i > 0; i--) {
      txn.addSuccess(RequestOp.newBuilder().setRequestRange(kv.range()));
    }
    for (int i = rng.below(3); i > 0; i--) {
      txn.addFailure(RequestOp.newBuilder().setRequestRange(kv.range()));
    }
    return txn.build();
  }

  /// Generates a transaction with exactly `count` operations, in one level or split across two.
  private TxnRequest manyOperations(int count) {
    TxnRequest.Builder txn = TxnRequest.newBuilder();
    int inside = rng.oneIn(2) ? 0 : rng.below(count - 1) + 1;
    RequestOp range = RequestOp.newBuilder().setRequestRange(kv.streamedRange()).build();
    for (int i = inside == 0 ? 0 : 1; i < count - inside; i++) {
      txn.addSuccess(range);
    }
    if (inside > 0) {
      TxnRequest.Builder inner = TxnRequest.newBuilder();
      for (int i = 0; i < inside; i++) {
        inner.addSuccess(range);
      }
      txn.addSuccess(RequestOp.newBuilder().setRequestTxn(inner));
    }
    return txn.build();
  }

  /// Generates the combination that can crash etcd. It is sent only to Kvorum.
  private TxnRequest putInOpenEndedDelete() {
    ByteString key = rng.oneOf(Keys.ALL);
    RequestOp delete =
        RequestOp.newBuilder()
            .setRequestDeleteRange(
                DeleteRangeRequest.newBuilder().setKey(key).setRangeEnd(Keys.ZERO))
            .build();
    PutRequest put = PutRequest.newBuilder().setKey(key).setIgnoreValue(rng.oneIn(2)).build();
    return TxnRequest.newBuilder()
        .addSuccess(delete)
        .addSuccess(RequestOp.newBuilder().setRequestPut(put))
        .build();
  }

  /// Generates nested transactions with a put in the innermost one.
  private TxnRequest chain(int levels) {
    TxnRequest inner =
        TxnRequest.newBuilder()
            .addSuccess(RequestOp.newBuilder().setRequestPut(kv.put(rng.oneOf(Keys.ALL))))
            .build();
    for (int i = 0; i < levels; i++) {
      inner =
          TxnRequest.newBuilder().addSuccess(RequestOp.newBuilder().setRequestTxn(inner)).build();
    }
    return inner;
  }

  private RequestOp operation(int depth) {
    if (rng.oneIn(200)) {
      return RequestOp.getDefaultInstance();
    }
    if (depth > 0 && rng.oneIn(3)) {
      return RequestOp.newBuilder().setRequestTxn(nested(depth - 1)).build();
    }
    return switch (rng.below(5)) {
      case 0, 1 -> RequestOp.newBuilder().setRequestRange(rangeOp()).build();
      case 2 -> RequestOp.newBuilder().setRequestDeleteRange(deleteOp()).build();
      default ->
          openEndedDeletes
              ? RequestOp.newBuilder().setRequestRange(rangeOp()).build()
              : RequestOp.newBuilder().setRequestPut(putOp()).build();
    };
  }

  /// Generates a range, usually at the current revision, since an out-of-bounds revision fails the
  /// whole transaction.
  private RangeRequest rangeOp() {
    RangeRequest range = kv.range();
    return range.getRevision() != 0 && !rng.oneIn(4)
        ? range.toBuilder().clearRevision().build()
        : range;
  }

  private PutRequest putOp() {
    if (freshKeys.isEmpty() || rng.oneIn(25)) {
      return kv.put();
    }
    return kv.put(freshKeys.removeFirst());
  }

  private DeleteRangeRequest deleteOp() {
    if (openEndedDeletes) {
      return DeleteRangeRequest.newBuilder()
          .setKey(rng.oneOf(Keys.ALL))
          .setRangeEnd(Keys.ZERO)
          .setPrevKv(rng.oneIn(2))
          .build();
    }
    if (freshKeys.isEmpty() || rng.oneIn(12)) {
      DeleteRangeRequest delete = kv.deleteRange();
      return delete.getRangeEnd().equals(Keys.ZERO)
          ? delete.toBuilder().clearRangeEnd().build()
          : delete;
    }
    return DeleteRangeRequest.newBuilder()
        .setKey(freshKeys.removeFirst())
        .setPrevKv(rng.oneIn(2))
        .build();
  }

  private TxnRequest.Builder withCompares() {
    TxnRequest.Builder txn = TxnRequest.newBuilder();
    int count = rng.oneIn(2) ? 0 : 1 + rng.below(3);
    for (int i = 0; i < count; i++) {
      txn.addCompare(compare());
    }
    return txn;
  }

  private Compare compare() {
    ByteString key = kv.key();
    Compare.Builder compare = Compare.newBuilder().setKey(key);
    if (rng.oneIn(3)) {
      compare.setRangeEnd(kv.rangeEnd(key));
    }
    compare.setTargetValue(
        rng.oneIn(40) ? UNKNOWN_ENUM_NUMBER : rng.below(CompareTarget.LEASE_VALUE + 1));
    compare.setResultValue(
        rng.oneIn(40) ? UNKNOWN_ENUM_NUMBER : rng.below(CompareResult.NOT_EQUAL_VALUE + 1));
    setOperand(compare, rng.oneIn(20) ? rng.below(6) : compare.getTargetValue());
    if (leases.ids() == LeaseScript.IdAssignment.BY_SERVER
        && compare.getTarget() == CompareTarget.LEASE
        && compare.getResult() != CompareResult.NOT_EQUAL) {
      compare.setResult(
          CompareResult.EQUAL); // each server assigns different IDs, in a different order
    }
    return compare.build();
  }

  /// Usually sets the operand that matches the target; otherwise sets a different one or none.
  private void setOperand(Compare.Builder compare, int target) {
    switch (target) {
      case CompareTarget.VERSION_VALUE -> compare.setVersion(rng.below(4));
      case CompareTarget.CREATE_VALUE -> compare.setCreateRevision(nearRevision());
      case CompareTarget.MOD_VALUE -> compare.setModRevision(nearRevision());
      case CompareTarget.VALUE_VALUE -> compare.setValue(rng.oneOf(Keys.VALUES));
      case CompareTarget.LEASE_VALUE -> compare.setLease(rng.oneIn(3) ? 0 : leases.leaseToAttach());
      default -> {} // no operand
    }
  }

  private long nearRevision() {
    return rng.oneIn(3) ? 0 : state.currentRevision() - rng.below(20);
  }
}
