package io.kvorum.benchmarks.load;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.kvorum.proto.etcd.Compare;
import io.kvorum.proto.etcd.DeleteRangeRequest;
import io.kvorum.proto.etcd.PutRequest;
import io.kvorum.proto.etcd.RangeRequest;
import io.kvorum.proto.etcd.RangeResponse;
import io.kvorum.proto.etcd.RequestOp;
import io.kvorum.proto.etcd.TxnRequest;
import io.kvorum.proto.etcd.TxnResponse;

/// Builds compare-and-swap transactions, which modify a key if it is unchanged and read it
/// otherwise.
final class CasTxns {
  private CasTxns() {}

  /// Builds a transaction that writes a key.
  ///
  /// @param modRevision the expected mod revision, or 0 if the key must not exist
  /// @param lease the lease to attach, or 0 for none
  static TxnRequest put(ByteString key, ByteString value, long modRevision, long lease) {
    return compareAndSwap(
        key,
        modRevision,
        RequestOp.newBuilder()
            .setRequestPut(PutRequest.newBuilder().setKey(key).setValue(value).setLease(lease)));
  }

  static TxnRequest delete(ByteString key, long modRevision) {
    return compareAndSwap(
        key,
        modRevision,
        RequestOp.newBuilder().setRequestDeleteRange(DeleteRangeRequest.newBuilder().setKey(key)));
  }

  private static TxnRequest compareAndSwap(
      ByteString key, long modRevision, RequestOp.Builder operation) {
    return TxnRequest.newBuilder()
        .addCompare(
            Compare.newBuilder()
                .setKey(key)
                .setTarget(Compare.CompareTarget.MOD)
                .setResult(Compare.CompareResult.EQUAL)
                .setModRevision(modRevision))
        .addSuccess(operation)
        .addFailure(RequestOp.newBuilder().setRequestRange(RangeRequest.newBuilder().setKey(key)))
        .build();
  }

  /// Returns the key's mod revision from the response to a failed compare, or 0 if the key does not
  /// exist.
  static long currentModRevision(byte[] response) {
    try {
      RangeResponse range = TxnResponse.parseFrom(response).getResponses(0).getResponseRange();
      return range.getKvsCount() == 0 ? 0 : range.getKvs(0).getModRevision();
    } catch (InvalidProtocolBufferException e) {
      throw new IllegalStateException("malformed response", e);
    }
  }
}
