package io.kvorum.replica.kv;

import com.google.protobuf.ByteString;
import io.kvorum.lease.LeaseId;
import io.kvorum.lease.Leases;
import io.kvorum.mvcc.CompactOutcome;
import io.kvorum.mvcc.KeyRange;
import io.kvorum.mvcc.KeyValue;
import io.kvorum.mvcc.RangeQuery;
import io.kvorum.mvcc.RangeResult;
import io.kvorum.mvcc.Revision;
import io.kvorum.mvcc.WriteTxn;
import io.kvorum.proto.etcd.CompactionRequest;
import io.kvorum.proto.etcd.CompactionResponse;
import io.kvorum.proto.etcd.DeleteRangeRequest;
import io.kvorum.proto.etcd.DeleteRangeResponse;
import io.kvorum.proto.etcd.PutRequest;
import io.kvorum.proto.etcd.PutResponse;
import io.kvorum.replica.command.ApplyResult;
import io.kvorum.replica.command.Execution;
import io.kvorum.replica.command.Rejection;
import io.kvorum.replica.command.Rejection.RevisionBounds;
import java.util.Optional;

/// Executes puts, deletes and compactions (spec/api.md §3.1). Puts and deletes can be standalone or
/// part of a transaction.
///
/// Confined to the `apply` thread.
public final class KvCommands {
  private final Leases leases;

  public KvCommands(Leases leases) {
    this.leases = leases;
  }

  public ApplyResult put(PutRequest request, Execution execution) {
    WriteTxn txn = execution.batch().write();
    Optional<Rejection> refused = check(request, txn);
    if (refused.isPresent()) {
      txn.end();
      return new ApplyResult.Rejected(refused.get());
    }
    LateReads late = new LateReads(txn, execution.audience());
    PutResponse.Builder response = put(request, txn, late);
    return new ApplyResult.Applied(response.build(), txn.end(), late.all());
  }

  public ApplyResult deleteRange(DeleteRangeRequest request, Execution execution) {
    WriteTxn txn = execution.batch().write();
    LateReads late = new LateReads(txn, execution.audience());
    DeleteRangeResponse.Builder response = deleteRange(request, txn, late);
    return new ApplyResult.Applied(response.build(), txn.end(), late.all());
  }

  /// Advances the compacted revision. Each member deletes the compacted data later, in the
  /// background.
  public static ApplyResult compact(CompactionRequest request, Execution execution) {
    long revision = request.getRevision();
    return switch (execution.batch().compact(revision)) {
      case CompactOutcome.Done() ->
          new ApplyResult.Applied(
              CompactionResponse.getDefaultInstance(), execution.batch().head());
      case CompactOutcome.Compacted(var compacted) ->
          new ApplyResult.Rejected(
              new Rejection.Compacted(new RevisionBounds(revision, compacted)));
      case CompactOutcome.Future(var head) ->
          new ApplyResult.Rejected(
              new Rejection.FutureRevision(new RevisionBounds(revision, head)));
    };
  }

  /// Rejects a put whose lease does not exist, or that sets `ignore_value` or `ignore_lease` for a
  /// key that does not exist in `txn`.
  Optional<Rejection> check(PutRequest request, WriteTxn txn) {
    LeaseId lease = new LeaseId(request.getLease());
    if (request.getLease() != 0 && !leases.contains(lease)) {
      return Optional.of(new Rejection.LeaseNotFound(lease));
    }
    boolean keeps = request.getIgnoreValue() || request.getIgnoreLease();
    return keeps && txn.get(request.getKey()).isEmpty()
        ? Optional.of(new Rejection.KeyNotFound())
        : Optional.empty();
  }

  /// Executes a put. With `ignore_value` or `ignore_lease` on a key deleted earlier in the same
  /// transaction, it stores an empty value or no lease, respectively.
  PutResponse.Builder put(PutRequest request, WriteTxn txn, LateReads late) {
    ByteString value = request.getValue();
    long lease = request.getLease();
    if (request.getIgnoreValue() || request.getIgnoreLease()) {
      Optional<KeyValue> present = txn.get(request.getKey());
      if (request.getIgnoreValue()) {
        value = present.map(KeyValue::value).orElse(ByteString.EMPTY);
      }
      if (request.getIgnoreLease()) {
        lease = present.map(KeyValue::lease).orElse(0L);
      }
    }
    Revision change = txn.rangeEnd(0);
    Optional<KeyValue> replaced = txn.put(request.getKey(), value, lease);
    PutResponse.Builder response = PutResponse.newBuilder();
    if (request.getPrevKv()) {
      late.keep(replaced, change).ifPresent(pair -> response.setPrevKv(ApiRanges.pair(pair)));
    }
    late.operationEnded();
    return response;
  }

  DeleteRangeResponse.Builder deleteRange(
      DeleteRangeRequest request, WriteTxn txn, LateReads late) {
    KeyRange range = KeyRange.of(request.getKey(), request.getRangeEnd());
    DeleteRangeResponse.Builder response = DeleteRangeResponse.newBuilder();
    if (request.getPrevKv()) {
      late.read(RangeQuery.all(range), 0).ifPresent(found -> addPrevious(found, response));
    }
    late.operationEnded();
    return response.setDeleted(txn.deleteRange(range, false).count());
  }

  private static void addPrevious(RangeResult found, DeleteRangeResponse.Builder response) {
    found.kvs().forEach(pair -> response.addPrevKvs(ApiRanges.pair(pair)));
  }
}
