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
/// with several violations gets the same error (spec/api.md §3.1, §3.2, §4.1 step 6). Rules that
/// depend on the store are checked at apply time, and sizes by [RequestMarshaller] and
/// `ProposalTracker`.
///
/// Immutable and thread-safe.
public final class RequestValidator {

  /// The maximum transaction nesting depth, including the top level. Bounds the recursion of all
  /// code that walks a transaction. etcd's default of 128 operations per list implies the same
  /// depth; raising `--max-txn-ops` does not raise this limit.
  public static final int MAX_TXN_DEPTH = 129;

  private final int maxTxnOperations;

  /// Creates a validator that allows up to `maxTxnOperations` compares and the same number of
  /// operations per branch (`--max-txn-ops`).
  public RequestValidator(int maxTxnOperations) {
    this.maxTxnOperations = maxTxnOperations;
  }

  public Optional<ValidationError> check(RangeRequest request) {
    if (request.getKey().isEmpty()) {
      return Optional.of(ValidationError.EMPTY_KEY);
    }
    if (request.getSortOrder() == SortOrder.UNRECOGNIZED
        || request.getSortTarget() == SortTarget.UNRECOGNIZED) {
      return Optional.of(ValidationError.INVALID_SORT_OPTION);
    }
    return Optional.empty();
  }

  /// Validates a `RangeStream` request, which supports only ascending key order and no revision
  /// filters.
  public Optional<ValidationError> checkStream(RangeRequest request) {
    Optional<ValidationError> error = check(request);
    if (error.isPresent()) {
      return error;
    }
    boolean keyAscending =
        request.getSortOrder() == SortOrder.ASCEND && request.getSortTarget() == SortTarget.KEY;
    if (request.getSortOrder() != SortOrder.NONE && !keyAscending) {
      return Optional.of(ValidationError.STREAM_SORT_UNSUPPORTED);
    }
    if (request.getMinModRevision() != 0
        || request.getMaxModRevision() != 0
        || request.getMinCreateRevision() != 0
        || request.getMaxCreateRevision() != 0) {
      return Optional.of(ValidationError.STREAM_FILTER_UNSUPPORTED);
    }
    return Optional.empty();
  }

  public Optional<ValidationError> check(PutRequest request) {
    if (request.getKey().isEmpty()) {
      return Optional.of(ValidationError.EMPTY_KEY);
    }
    if (request.getIgnoreValue() && !request.getValue().isEmpty()) {
      return Optional.of(ValidationError.VALUE_PROVIDED);
    }
    if (request.getIgnoreLease() && request.getLease() != 0) {
      return Optional.of(ValidationError.LEASE_PROVIDED);
    }
    return Optional.empty();
  }

  public Optional<ValidationError> check(DeleteRangeRequest request) {
    return checkKey(request.getKey());
  }

  public Optional<ValidationError> check(TxnRequest request) {
    Optional<ValidationError> error = check(request, maxTxnOperations, 1);
    if (error.isPresent()) {
      return error;
    }
    return DuplicateKeyDetector.hasDuplicates(request)
        ? Optional.of(ValidationError.DUPLICATE_KEY)
        : Optional.empty();
  }

  /// Validates a transaction at any depth. Its longest list must fit in `budget`, and each directly
  /// nested transaction gets the remainder.
  private Optional<ValidationError> check(TxnRequest request, int budget, int depth) {
    int operationCount =
        Math.max(
            request.getCompareCount(),
            Math.max(request.getSuccessCount(), request.getFailureCount()));
    if (operationCount > budget || depth > MAX_TXN_DEPTH) {
      return Optional.of(ValidationError.TOO_MANY_OPERATIONS);
    }
    for (Compare compare : request.getCompareList()) {
      if (compare.getKey().isEmpty()) {
        return Optional.of(ValidationError.EMPTY_KEY);
      }
    }
    Optional<ValidationError> error =
        check(request.getSuccessList(), budget - operationCount, depth);
    return error.isPresent()
        ? error
        : check(request.getFailureList(), budget - operationCount, depth);
  }

  private Optional<ValidationError> check(List<RequestOp> operations, int budget, int depth) {
    for (RequestOp operation : operations) {
      Optional<ValidationError> error =
          switch (operation.getRequestCase()) {
            case REQUEST_RANGE -> check(operation.getRequestRange());
            case REQUEST_PUT -> check(operation.getRequestPut());
            case REQUEST_DELETE_RANGE -> check(operation.getRequestDeleteRange());
            case REQUEST_TXN -> check(operation.getRequestTxn(), budget, depth + 1);
            case REQUEST_NOT_SET -> Optional.of(ValidationError.NO_OPERATION);
          };
      if (error.isPresent()) {
        return error;
      }
    }
    return Optional.empty();
  }

  private static Optional<ValidationError> checkKey(ByteString key) {
    return key.isEmpty() ? Optional.of(ValidationError.EMPTY_KEY) : Optional.empty();
  }

  /// The reason a request is invalid. [GrpcErrors] maps it to a status.
  public enum ValidationError {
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
    STREAM_SORT_UNSUPPORTED,
    /// A `RangeStream` request has a revision filter.
    STREAM_FILTER_UNSUPPORTED,
  }
}
