package io.kvorum.replica.kv;

import io.kvorum.proto.etcd.DeleteRangeResponse;
import io.kvorum.proto.etcd.PutResponse;
import io.kvorum.proto.etcd.RangeResponse;
import io.kvorum.proto.etcd.ResponseOp;
import io.kvorum.proto.etcd.TxnResponse;
import java.util.Map;
import java.util.Optional;

/// Merges the results of [ApplyResult.LateRead]s into a response. Each instance handles a single
/// response, whose operations must be visited in order.
public final class LateFilling {
  private final Map<Integer, RangeResponse> found;
  private int operation;

  /// @param found the results, keyed by operation index as defined by [ApplyResult.LateRead]
  public LateFilling(Map<Integer, RangeResponse> found) {
    this.found = found;
  }

  public PutResponse into(PutResponse response) {
    return next()
        .map(range -> response.toBuilder().setPrevKv(range.getKvs(0)).build())
        .orElse(response);
  }

  public DeleteRangeResponse into(DeleteRangeResponse response) {
    return next()
        .map(range -> response.toBuilder().addAllPrevKvs(range.getKvsList()).build())
        .orElse(response);
  }

  /// Fills in a transaction response. Recursion is bounded because the request's nesting depth has
  /// been validated.
  public TxnResponse into(TxnResponse response) {
    TxnResponse.Builder filled = response.toBuilder().clearResponses();
    response.getResponsesList().forEach(each -> filled.addResponses(into(each)));
    return filled.build();
  }

  private RangeResponse into(RangeResponse response) {
    return next()
        .map(range -> range.toBuilder().setHeader(response.getHeader()).build())
        .orElse(response);
  }

  private ResponseOp into(ResponseOp each) {
    ResponseOp.Builder filled = ResponseOp.newBuilder();
    switch (each.getResponseCase()) {
      case RESPONSE_RANGE -> filled.setResponseRange(into(each.getResponseRange()));
      case RESPONSE_PUT -> filled.setResponsePut(into(each.getResponsePut()));
      case RESPONSE_DELETE_RANGE ->
          filled.setResponseDeleteRange(into(each.getResponseDeleteRange()));
      case RESPONSE_TXN -> filled.setResponseTxn(into(each.getResponseTxn()));
      case RESPONSE_NOT_SET -> {}
    }
    return filled.build();
  }

  private Optional<RangeResponse> next() {
    return Optional.ofNullable(found.get(operation++));
  }
}
