package io.kvorum.replica.kv;

import com.google.protobuf.ByteString;
import io.kvorum.lease.LeaseId;
import io.kvorum.lease.LeaseRegistry;
import io.kvorum.mvcc.CompactResult;
import io.kvorum.mvcc.KeyRange;
import io.kvorum.mvcc.Projection;
import io.kvorum.mvcc.RangeQuery;
import io.kvorum.mvcc.RangeResult;
import io.kvorum.mvcc.StoredKeyValue;
import io.kvorum.mvcc.WriteTxn;
import io.kvorum.proto.admin.PurgeRequest;
import io.kvorum.proto.admin.PurgeResponse;
import io.kvorum.proto.etcd.CompactionRequest;
import io.kvorum.proto.etcd.CompactionResponse;
import io.kvorum.proto.etcd.DeleteRangeRequest;
import io.kvorum.proto.etcd.DeleteRangeResponse;
import io.kvorum.proto.etcd.PutRequest;
import io.kvorum.proto.etcd.PutResponse;
import io.kvorum.replica.command.ApplyContext;
import io.kvorum.replica.command.ApplyResult;
import io.kvorum.replica.command.Rejection;
import io.kvorum.replica.command.Rejection.RevisionBounds;
import java.util.Optional;

/// Executes puts, deletes and compactions (spec/api.md §3.1). Puts and deletes can be standalone or
/// part of a transaction.
///
/// Confined to the `apply` thread.
public final class KvCommands {
  private final LeaseRegistry leaseRegistry;

  public KvCommands(LeaseRegistry leaseRegistry) {
    this.leaseRegistry = leaseRegistry;
  }

  public ApplyResult put(PutRequest request, ApplyContext applyContext) {
    WriteTxn txn = applyContext.beginWrite();
    Optional<Rejection> rejection = check(request, txn);
    if (rejection.isPresent()) {
      txn.end();
      return new ApplyResult.Rejected(rejection.get());
    }
    CommandReads reads = new CommandReads(txn, applyContext.responseMode());
    PutResponse.Builder response = put(request, txn, reads);
    return new ApplyResult.Applied(response.build(), txn.end(), reads.deferredReads());
  }

  public ApplyResult deleteRange(DeleteRangeRequest request, ApplyContext applyContext) {
    WriteTxn txn = applyContext.beginWrite();
    CommandReads reads = new CommandReads(txn, applyContext.responseMode());
    DeleteRangeResponse.Builder response = deleteRange(request, txn, reads);
    return new ApplyResult.Applied(response.build(), txn.end(), reads.deferredReads());
  }

  /// Advances the compacted revision. Each member deletes the compacted data later, in the
  /// background.
  public static ApplyResult compact(CompactionRequest request, ApplyContext applyContext) {
    long revision = request.getRevision();
    return switch (applyContext.batch().compact(revision)) {
      case CompactResult.Success() ->
          new ApplyResult.Applied(
              CompactionResponse.getDefaultInstance(), applyContext.batch().currentRevision());
      case CompactResult.Compacted(var compacted) ->
          new ApplyResult.Rejected(
              new Rejection.Compacted(new RevisionBounds(revision, compacted)));
      case CompactResult.FutureRevision(var currentRevision) ->
          new ApplyResult.Rejected(
              new Rejection.FutureRevision(new RevisionBounds(revision, currentRevision)));
    };
  }

  public static ApplyResult purge(PurgeRequest request, ApplyContext applyContext) {
    applyContext.batch().purge(request.getRevision());
    return new ApplyResult.Applied(
        PurgeResponse.getDefaultInstance(), applyContext.batch().currentRevision());
  }

  /// Rejects a put whose lease does not exist, or that sets `ignore_value` or `ignore_lease` for a
  /// key that does not exist in `txn`.
  Optional<Rejection> check(PutRequest request, WriteTxn txn) {
    LeaseId lease = new LeaseId(request.getLease());
    if (request.getLease() != 0 && !leaseRegistry.contains(lease)) {
      return Optional.of(new Rejection.LeaseNotFound(lease));
    }
    boolean needsExistingKey = request.getIgnoreValue() || request.getIgnoreLease();
    return needsExistingKey && txn.get(request.getKey(), Projection.METADATA).isEmpty()
        ? Optional.of(new Rejection.KeyNotFound())
        : Optional.empty();
  }

  /// Executes a put. With `ignore_value` or `ignore_lease` on a key deleted earlier in the same
  /// transaction, it stores an empty value or no lease, respectively.
  PutResponse.Builder put(PutRequest request, WriteTxn txn, CommandReads reads) {
    ByteString value = request.getValue();
    long lease = request.getLease();
    if (request.getIgnoreValue() || request.getIgnoreLease()) {
      Optional<StoredKeyValue> existing = txn.get(request.getKey(), Projection.FULL);
      if (request.getIgnoreValue()) {
        value = existing.map(StoredKeyValue::value).orElse(ByteString.EMPTY);
      }
      if (request.getIgnoreLease()) {
        lease = existing.map(StoredKeyValue::lease).orElse(0L);
      }
    }
    PutResponse.Builder response = PutResponse.newBuilder();
    if (request.getPrevKv()) {
      reads
          .read(RangeQuery.all(KeyRange.single(request.getKey())), 0)
          .flatMap(result -> result.kvs().stream().findFirst())
          .ifPresent(kv -> response.setPrevKv(RangeConverter.toProto(kv)));
    }
    reads.nextOperation();
    txn.put(request.getKey(), value, lease);
    return response;
  }

  DeleteRangeResponse.Builder deleteRange(
      DeleteRangeRequest request, WriteTxn txn, CommandReads reads) {
    KeyRange range = KeyRange.of(request.getKey(), request.getRangeEnd());
    DeleteRangeResponse.Builder response = DeleteRangeResponse.newBuilder();
    if (request.getPrevKv()) {
      reads.read(RangeQuery.all(range), 0).ifPresent(result -> addPrevKvs(result, response));
    }
    reads.nextOperation();
    return response.setDeleted(txn.deleteRange(range));
  }

  private static void addPrevKvs(RangeResult result, DeleteRangeResponse.Builder response) {
    result.kvs().forEach(kv -> response.addPrevKvs(RangeConverter.toProto(kv)));
  }
}
