package io.kvorum.server.pipeline;

import com.google.protobuf.ByteString;
import io.kvorum.proto.etcd.CompactionRequest;
import io.kvorum.proto.etcd.Compare;
import io.kvorum.proto.etcd.DeleteRangeRequest;
import io.kvorum.proto.etcd.LeaseGrantRequest;
import io.kvorum.proto.etcd.LeaseKeepAliveRequest;
import io.kvorum.proto.etcd.LeaseRevokeRequest;
import io.kvorum.proto.etcd.PutRequest;
import io.kvorum.proto.etcd.RangeRequest;
import io.kvorum.proto.etcd.RequestOp;
import io.kvorum.proto.etcd.TxnRequest;
import io.kvorum.proto.etcd.WatchCreateRequest;
import io.kvorum.proto.etcd.WatchRequest;
import io.opentelemetry.api.trace.SpanBuilder;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Stream;

/// Builds request spans with the same names and attributes as etcd (spec/operations.md §5.16).
/// Attributes include keys but never values.
final class RequestSpans {
  private RequestSpans() {}

  /// Returns the span for a request, or empty if it is covered only by the call's span.
  ///
  /// @param method the full gRPC method name
  /// @param spanFactory creates a span builder with the given name
  static Optional<SpanBuilder> of(
      String method, Object request, Function<String, SpanBuilder> spanFactory) {
    return switch (request) {
      case RangeRequest range when method.endsWith("/RangeStream") ->
          Optional.of(withAttributes(spanFactory.apply("range_streaming"), range));
      case RangeRequest range ->
          Optional.of(
              withAttributes(spanFactory.apply("range"), range)
                  .setAttribute("keys_only", range.getKeysOnly()));
      case PutRequest put ->
          Optional.of(spanFactory.apply("put").setAttribute("key", put.getKey().toStringUtf8()));
      case DeleteRangeRequest delete ->
          Optional.of(
              spanFactory
                  .apply("delete_range")
                  .setAttribute("range_begin", delete.getKey().toStringUtf8())
                  .setAttribute("range_end", delete.getRangeEnd().toStringUtf8()));
      case TxnRequest txn -> Optional.of(withAttributes(spanFactory.apply("txn"), txn));
      case CompactionRequest compaction ->
          Optional.of(
              spanFactory
                  .apply("compact")
                  .setAttribute("is_physical", compaction.getPhysical())
                  .setAttribute("rev", compaction.getRevision()));
      case LeaseGrantRequest grant ->
          Optional.of(
              spanFactory
                  .apply("lease_grant")
                  .setAttribute("id", grant.getID())
                  .setAttribute("ttl", grant.getTTL()));
      case LeaseRevokeRequest revoke ->
          Optional.of(spanFactory.apply("lease_revoke").setAttribute("id", revoke.getID()));
      case LeaseKeepAliveRequest renewal ->
          Optional.of(spanFactory.apply("lease_renew").setAttribute("id", renewal.getID()));
      case WatchRequest watch when watch.hasCreateRequest() ->
          Optional.of(withAttributes(spanFactory.apply("watch"), watch.getCreateRequest()));
      default -> Optional.empty();
    };
  }

  private static SpanBuilder withAttributes(SpanBuilder span, RangeRequest range) {
    return span.setAttribute("range_begin", range.getKey().toStringUtf8())
        .setAttribute("range_end", range.getRangeEnd().toStringUtf8())
        .setAttribute("rev", range.getRevision())
        .setAttribute("limit", range.getLimit())
        .setAttribute("count_only", range.getCountOnly());
  }

  private static SpanBuilder withAttributes(SpanBuilder span, WatchCreateRequest watch) {
    return span.setAttribute("key", watch.getKey().toStringUtf8())
        .setAttribute("range_end", watch.getRangeEnd().toStringUtf8())
        .setAttribute("start_rev", watch.getStartRevision())
        .setAttribute("progress_notify", watch.getProgressNotify())
        .setAttribute("prev_kv", watch.getPrevKv())
        .setAttribute("fragment", watch.getFragment());
  }

  private static SpanBuilder withAttributes(SpanBuilder span, TxnRequest txn) {
    List<RequestOp> success = txn.getSuccessList();
    boolean isReadOnly =
        Stream.concat(success.stream(), txn.getFailureList().stream())
            .allMatch(RequestOp::hasRequestRange);
    return span.setAttribute(
            "compare_first_key", firstKey(txn.getCompareList().stream().map(Compare::getKey)))
        .setAttribute("success_first_key", firstKey(success.stream().map(RequestSpans::key)))
        .setAttribute("success_first_type", firstType(success))
        .setAttribute("success_first_lease", firstLease(success))
        .setAttribute("compare_len", txn.getCompareCount())
        .setAttribute("success_len", txn.getSuccessCount())
        .setAttribute("failure_len", txn.getFailureCount())
        .setAttribute("read_only", isReadOnly);
  }

  private static String firstKey(Stream<ByteString> keys) {
    return keys.filter(key -> !key.isEmpty()).findFirst().orElse(ByteString.EMPTY).toStringUtf8();
  }

  private static ByteString key(RequestOp operation) {
    return switch (operation.getRequestCase()) {
      case REQUEST_PUT -> operation.getRequestPut().getKey();
      case REQUEST_RANGE -> operation.getRequestRange().getKey();
      case REQUEST_DELETE_RANGE -> operation.getRequestDeleteRange().getKey();
      case REQUEST_TXN, REQUEST_NOT_SET -> ByteString.EMPTY;
    };
  }

  private static String firstType(List<RequestOp> operations) {
    return operations.stream()
        .map(operation ->
            switch (operation.getRequestCase()) {
              case REQUEST_PUT -> "put";
              case REQUEST_RANGE -> "range";
              case REQUEST_DELETE_RANGE -> "delete_range";
              case REQUEST_TXN -> "txn";
              case REQUEST_NOT_SET -> "";
            })
        .filter(type -> !type.isEmpty())
        .findFirst()
        .orElse("");
  }

  private static long firstLease(List<RequestOp> operations) {
    return operations.stream()
        .filter(RequestOp::hasRequestPut)
        .map(operation -> operation.getRequestPut().getLease())
        .findFirst()
        .orElse(-1L);
  }
}
