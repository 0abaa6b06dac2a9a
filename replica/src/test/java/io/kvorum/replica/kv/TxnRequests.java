package io.kvorum.replica.kv;

import com.google.protobuf.ByteString;
import io.kvorum.proto.etcd.DeleteRangeRequest;
import io.kvorum.proto.etcd.PutRequest;
import io.kvorum.proto.etcd.RangeRequest;
import io.kvorum.proto.etcd.RequestOp;
import io.kvorum.proto.etcd.TxnRequest;
import java.util.Collections;
import java.util.List;

/// Factory methods for transaction requests.
public final class TxnRequests {
  public static final ByteString ZERO = ByteString.copyFrom(new byte[] {0});

  private TxnRequests() {}

  public static ByteString bytes(String text) {
    return ByteString.copyFromUtf8(text);
  }

  public static RequestOp put(String key) {
    return RequestOp.newBuilder()
        .setRequestPut(PutRequest.newBuilder().setKey(bytes(key)).setValue(bytes("v-" + key)))
        .build();
  }

  public static RequestOp delete(String key) {
    return delete(key, ByteString.EMPTY);
  }

  public static RequestOp delete(String key, String rangeEnd) {
    return delete(key, bytes(rangeEnd));
  }

  public static RequestOp deleteFrom(String key) {
    return delete(key, ZERO);
  }

  private static RequestOp delete(String key, ByteString rangeEnd) {
    return RequestOp.newBuilder()
        .setRequestDeleteRange(
            DeleteRangeRequest.newBuilder().setKey(bytes(key)).setRangeEnd(rangeEnd))
        .build();
  }

  public static RequestOp range(String key) {
    return RequestOp.newBuilder()
        .setRequestRange(RangeRequest.newBuilder().setKey(bytes(key)))
        .build();
  }

  public static RequestOp nested(TxnRequest transaction) {
    return RequestOp.newBuilder().setRequestTxn(transaction).build();
  }

  public static RequestOp nested(RequestOp... success) {
    return nested(txn(success));
  }

  public static TxnRequest txn(RequestOp... success) {
    return TxnRequest.newBuilder().addAllSuccess(List.of(success)).build();
  }

  public static TxnRequest txn(List<RequestOp> success, List<RequestOp> failure) {
    return TxnRequest.newBuilder().addAllSuccess(success).addAllFailure(failure).build();
  }

  public static List<RequestOp> copies(int count, RequestOp operation) {
    return Collections.nCopies(count, operation);
  }

  /// Returns a transaction with `levels` levels of nested transactions. The innermost one contains
  /// `innermost`.
  public static TxnRequest nest(int levels, RequestOp innermost) {
    TxnRequest transaction = txn(innermost);
    for (int level = 0; level < levels; level++) {
      transaction = txn(nested(transaction));
    }
    return transaction;
  }
}
