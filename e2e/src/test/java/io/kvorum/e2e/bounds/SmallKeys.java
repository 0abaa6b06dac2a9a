package io.kvorum.e2e.bounds;

import com.google.protobuf.ByteString;
import io.grpc.Channel;
import io.kvorum.proto.etcd.KVGrpc;
import io.kvorum.proto.etcd.PutRequest;
import io.kvorum.proto.etcd.RangeRequest;
import io.kvorum.proto.etcd.RequestOp;
import io.kvorum.proto.etcd.TxnRequest;

/// Many numbered keys under one prefix, with small values.
///
/// @param prefix the prefix of all keys; its last byte is not 0xff
record SmallKeys(String prefix, int count) {
  private static final int PUTS_PER_TXN = 125;
  private static final int IN_FLIGHT = 64;

  void load(Channel channel) throws InterruptedException {
    KVGrpc.KVStub kv = KVGrpc.newStub(channel);
    InFlightLimiter transactions = new InFlightLimiter(IN_FLIGHT);
    for (int first = 0; first < count; first += PUTS_PER_TXN) {
      TxnRequest.Builder txn = TxnRequest.newBuilder();
      for (int number = first; number < Math.min(count, first + PUTS_PER_TXN); number++) {
        txn.addSuccess(RequestOp.newBuilder().setRequestPut(put(number)));
      }
      kv.txn(txn.build(), transactions.next());
    }
    transactions.finish();
  }

  private PutRequest put(int number) {
    return PutRequest.newBuilder()
        .setKey(key(number))
        .setValue(ByteString.copyFromUtf8("value of " + number))
        .build();
  }

  ByteString key(int number) {
    return ByteString.copyFromUtf8(prefix + Integer.toString(1_000_000_000 + number).substring(1));
  }

  /// Returns a request for the keys starting at `number`. A `limit` of 0 means no limit.
  RangeRequest from(int number, int limit) {
    return RangeRequest.newBuilder()
        .setKey(key(number))
        .setRangeEnd(ByteString.copyFromUtf8(prefix + "~"))
        .setLimit(limit)
        .build();
  }
}
