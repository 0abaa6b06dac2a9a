package io.kvorum.e2e.differential;

import io.kvorum.proto.etcd.RequestOp;
import io.kvorum.proto.etcd.TxnRequest;

/// Generates transactions with one operation in each branch.
final class FlatTxn {
  private FlatTxn() {}

  static TxnRequest of(Rng rng, KvScript kv) {
    return TxnRequest.newBuilder()
        .addSuccess(operation(rng, kv))
        .addFailure(operation(rng, kv))
        .build();
  }

  private static RequestOp operation(Rng rng, KvScript kv) {
    return switch (rng.below(3)) {
      case 0 -> RequestOp.newBuilder().setRequestPut(kv.put()).build();
      case 1 -> RequestOp.newBuilder().setRequestDeleteRange(kv.deleteRange()).build();
      default -> RequestOp.newBuilder().setRequestRange(kv.streamedRange()).build();
    };
  }
}
