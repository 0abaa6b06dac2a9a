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

/// Validates requests without looking at the store. The checks have the same order as in etcd, so a
/// request with several flaws gets the same error (spec/api.md §3.1, §3.2, §4.1 step 7). Rules that
/// depend on the state of the store are checked when the command is applied. Sizes are checked by
/// [RequestMarshaller] and `Proposals`.
///
/// Pure, and safe for any thread.
public final class RequestChecks {

  /// The deepest nesting of transactions that is accepted, the outermost included. It bounds the
  /// recursion of all code that walks a transaction. With etcd's default of 128 operations per
  /// list, the operation budget ends the nesting at the same depth. A larger `--max-txn-ops` does
  /// not allow a deeper one.
  public static final int MAX_TXN_LEVELS = 129;

  private final int maxTxnOperations;

  /// Creates checks that allow `maxTxnOperations` guards, and as many operations in each branch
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

  /// Checks the request of a `RangeStream`, which supports neither revision filters nor an order
  /// other than ascending by key.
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

  /// Checks one transaction at any depth. Its longest list must fit into `budget`. The rest of the
  /// budget is available to each transaction nested directly in it.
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

  /// Why a request is refused before it is proposed or read. [GrpcErrors] has the text for the
  /// client.
  public enum Flaw {
    EMPTY_KEY,
    /// `ignore_value` together with a value.
    VALUE_PROVIDED,
    /// `ignore_lease` together with a lease.
    LEASE_PROVIDED,
    /// A transaction contains an empty `RequestOp`. etcd answers `key not found`.
    NO_OPERATION,
    TOO_MANY_OPERATIONS,
    DUPLICATE_KEY,
    INVALID_SORT_OPTION,
    /// A `RangeStream` request asks for an order other than ascending by key.
    STREAM_WITH_SORT_ORDER,
    /// A `RangeStream` request has a revision filter.
    STREAM_WITH_REVISION_FILTER,
  }
}
