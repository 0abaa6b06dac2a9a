package io.kvorum.replica.kv;

import com.google.protobuf.ByteString;
import io.kvorum.proto.etcd.Compare;
import io.kvorum.proto.etcd.DeleteRangeRequest;
import io.kvorum.proto.etcd.PutRequest;
import io.kvorum.proto.etcd.RangeRequest;
import io.kvorum.proto.etcd.RangeRequest.SortOrder;
import io.kvorum.proto.etcd.RangeRequest.SortTarget;
import io.kvorum.proto.etcd.RequestOp;
import io.kvorum.proto.etcd.TxnRequest;
import java.util.List;
import java.util.Optional;

/// Performs stateless request validation. Checks run in the same order as in etcd, so a request
/// with several violations gets the same error (spec/api.md §3.1, §3.2, §4.1 step 7). Rules that
/// depend on the store are checked at apply time, and sizes by [RequestMarshaller] and `Proposals`.
///
/// Immutable and thread-safe.
public final class RequestChecks {

  /// The maximum transaction nesting depth, including the top level. Bounds the recursion of all
  /// code that walks a transaction. etcd's default of 128 operations per list implies the same
  /// depth; raising `--max-txn-ops` does not raise this limit.
  public static final int MAX_TXN_LEVELS = 129;

  private final int maxTxnOperations;

  /// Creates a validator that allows `maxTxnOperations` compares, and as many operations per branch
  /// (`--max-txn-ops`).
  public RequestChecks(int maxTxnOperations) {
    this.maxTxnOperations = maxTxnOperations;
  }

  public Optional<Flaw> check(RangeRequest request) {
    if (request.getKey().isEmpty()) {
      return Optional.of(Flaw.EMPTY_KEY);
    }
    if (request.getSortOrder() == SortOrder.UNRECOGNIZED
        || request.getSortTarget() == SortTarget.UNRECOGNIZED) {
      return Optional.of(Flaw.INVALID_SORT_OPTION);
    }
    return Optional.empty();
  }

  /// Validates a `RangeStream` request, which supports only ascending key order and no revision
  /// filters.
  public Optional<Flaw> checkStream(RangeRequest request) {
    Optional<Flaw> flaw = check(request);
    if (flaw.isPresent()) {
      return flaw;
    }
    boolean keyAscending =
        request.getSortOrder() == SortOrder.ASCEND && request.getSortTarget() == SortTarget.KEY;
    if (request.getSortOrder() != SortOrder.NONE && !keyAscending) {
      return Optional.of(Flaw.STREAM_WITH_SORT_ORDER);
    }
    if (request.getMinModRevision() != 0
        || request.getMaxModRevision() != 0
        || request.getMinCreateRevision() != 0
        || request.getMaxCreateRevision() != 0) {
      return Optional.of(Flaw.STREAM_WITH_REVISION_FILTER);
    }
    return Optional.empty();
  }

  public Optional<Flaw> check(PutRequest request) {
    if (request.getKey().isEmpty()) {
      return Optional.of(Flaw.EMPTY_KEY);
    }
    if (request.getIgnoreValue() && !request.getValue().isEmpty()) {
      return Optional.of(Flaw.VALUE_PROVIDED);
    }
    if (request.getIgnoreLease() && request.getLease() != 0) {
      return Optional.of(Flaw.LEASE_PROVIDED);
    }
    return Optional.empty();
  }

  public Optional<Flaw> check(DeleteRangeRequest request) {
    return checkKey(request.getKey());
  }

  public Optional<Flaw> check(TxnRequest request) {
    Optional<Flaw> flaw = check(request, maxTxnOperations, 1);
    if (flaw.isPresent()) {
      return flaw;
    }
    return DuplicateKeys.in(request) ? Optional.of(Flaw.DUPLICATE_KEY) : Optional.empty();
  }

  /// Validates a transaction at any depth. Its longest list must fit in `budget`, and each directly
  /// nested transaction gets the remainder.
  private Optional<Flaw> check(TxnRequest request, int budget, int level) {
    int longest =
        Math.max(
            request.getCompareCount(),
            Math.max(request.getSuccessCount(), request.getFailureCount()));
    if (longest > budget || level > MAX_TXN_LEVELS) {
      return Optional.of(Flaw.TOO_MANY_OPERATIONS);
    }
    for (Compare compare : request.getCompareList()) {
      if (compare.getKey().isEmpty()) {
        return Optional.of(Flaw.EMPTY_KEY);
      }
    }
    Optional<Flaw> flaw = check(request.getSuccessList(), budget - longest, level);
    return flaw.isPresent() ? flaw : check(request.getFailureList(), budget - longest, level);
  }

  private Optional<Flaw> check(List<RequestOp> operations, int budget, int level) {
    for (RequestOp operation : operations) {
      Optional<Flaw> flaw =
          switch (operation.getRequestCase()) {
            case REQUEST_RANGE -> check(operation.getRequestRange());
            case REQUEST_PUT -> check(operation.getRequestPut());
            case REQUEST_DELETE_RANGE -> check(operation.getRequestDeleteRange());
            case REQUEST_TXN -> check(operation.getRequestTxn(), budget, level + 1);
            case REQUEST_NOT_SET -> Optional.of(Flaw.NO_OPERATION);
          };
      if (flaw.isPresent()) {
        return flaw;
      }
    }
    return Optional.empty();
  }

  private static Optional<Flaw> checkKey(ByteString key) {
    return key.isEmpty() ? Optional.of(Flaw.EMPTY_KEY) : Optional.empty();
  }

  /// The reason a request is invalid. [GrpcErrors] maps it to a status.
  public enum Flaw {
    EMPTY_KEY,
    /// `ignore_value` is set along with a value.
    VALUE_PROVIDED,
    /// `ignore_lease` is set along with a lease.
    LEASE_PROVIDED,
    /// A transaction contains an empty `RequestOp`. etcd returns `key not found`.
    NO_OPERATION,
    TOO_MANY_OPERATIONS,
    DUPLICATE_KEY,
    INVALID_SORT_OPTION,
    /// A `RangeStream` request specifies an order other than ascending by key.
    STREAM_WITH_SORT_ORDER,
    /// A `RangeStream` request has a revision filter.
    STREAM_WITH_REVISION_FILTER,
  }
}
