package io.kvorum.server.kv;

import io.kvorum.mvcc.RangeResult;
import io.kvorum.mvcc.ReadTxn;
import io.kvorum.proto.etcd.RangeRequest;
import io.kvorum.proto.etcd.RangeResponse;
import io.kvorum.replica.kv.ApiRanges;
import io.kvorum.server.rpc.ServedStore;

/// Builds expected range responses directly from the store.
final class Answers {
  private Answers() {}

  static RangeResponse expected(ServedStore served, RangeRequest request) {
    try (ReadTxn txn = served.store.read()) {
      RangeResult result = txn.range(ApiRanges.query(request), request.getRevision());
      return ApiRanges.answer(result).setHeader(served.headers.at(txn.head())).build();
    }
  }
}
