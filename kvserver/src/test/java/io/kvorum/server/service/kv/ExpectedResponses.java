package io.kvorum.server.service.kv;

import io.kvorum.mvcc.RangeResult;
import io.kvorum.mvcc.ReadTxn;
import io.kvorum.proto.etcd.RangeRequest;
import io.kvorum.proto.etcd.RangeResponse;
import io.kvorum.replica.kv.RangeConverter;
import io.kvorum.server.pipeline.ApiServerFixture;

/// Builds expected range responses directly from the store.
final class ExpectedResponses {
  private ExpectedResponses() {}

  static RangeResponse expected(ApiServerFixture fixture, RangeRequest request) {
    try (ReadTxn txn = fixture.store.read()) {
      RangeResult result = txn.range(RangeConverter.toQuery(request), request.getRevision());
      return RangeConverter.toResponse(result)
          .setHeader(fixture.headers.at(txn.currentRevision()))
          .build();
    }
  }
}
