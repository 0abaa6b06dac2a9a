package io.kvorum.replica.apply;

import io.kvorum.proto.etcd.DeleteRangeResponse;
import io.kvorum.proto.etcd.PutResponse;
import io.kvorum.proto.etcd.RangeResponse;
import io.kvorum.proto.etcd.ResponseOp;
import io.kvorum.proto.etcd.TxnResponse;
import java.util.Map;
import java.util.Optional;

/// Merges the results of [ApplyResult.DeferredRead]s into a response. Each instance handles a
/// single response, whose operations must be visited in order.
final class DeferredReadMerger {
  private final Map<Integer, RangeResponse> results;
  private int operationIndex;

  /// @param results the results, keyed by operation index as defined by [ApplyResult.DeferredRead]
  DeferredReadMerger(Map<Integer, RangeResponse> results) {
    this.results = results;
  }

  PutResponse mergeInto(PutResponse response) {
    return next()
        .filter(range -> range.getKvsCount() > 0)
        .map(range -> response.toBuilder().setPrevKv(range.getKvs(0)).build())
        .orElse(response);
  }

  DeleteRangeResponse mergeInto(DeleteRangeResponse response) {
    return next()
        .map(range -> response.toBuilder().addAllPrevKvs(range.getKvsList()).build())
        .orElse(response);
  }

  /// Fills in a transaction response. Recursion is bounded because the request's nesting depth has
  /// been validated.
  TxnResponse mergeInto(TxnResponse response) {
    TxnResponse.Builder merged = response.toBuilder().clearResponses();
    response.getResponsesList().forEach(op -> merged.addResponses(mergeInto(op)));
    return merged.build();
  }

  private RangeResponse mergeInto(RangeResponse response) {
    return next()
        .map(range -> range.toBuilder().setHeader(response.getHeader()).build())
        .orElse(response);
  }

  private ResponseOp mergeInto(ResponseOp op) {
    ResponseOp.Builder merged = ResponseOp.newBuilder();
    switch (op.getResponseCase()) {
      case RESPONSE_RANGE -> merged.setResponseRange(mergeInto(op.getResponseRange()));
      case RESPONSE_PUT -> merged.setResponsePut(mergeInto(op.getResponsePut()));
      case RESPONSE_DELETE_RANGE ->
          merged.setResponseDeleteRange(mergeInto(op.getResponseDeleteRange()));
      case RESPONSE_TXN -> merged.setResponseTxn(mergeInto(op.getResponseTxn()));
      case RESPONSE_NOT_SET -> {}
    }
    return merged.build();
  }

  private Optional<RangeResponse> next() {
    return Optional.ofNullable(results.get(operationIndex++));
  }
}
