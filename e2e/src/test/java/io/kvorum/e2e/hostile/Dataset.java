package io.kvorum.e2e.hostile;

import static com.google.protobuf.ByteString.copyFromUtf8;

import com.google.protobuf.ByteString;
import io.kvorum.proto.etcd.LeaseGrantRequest;
import io.kvorum.proto.etcd.PutRequest;
import io.kvorum.proto.etcd.RangeRequest;
import io.kvorum.proto.etcd.RequestOp;
import io.kvorum.proto.etcd.TxnRequest;
import java.util.stream.IntStream;

/// The data that makes requests expensive. A test loads only what its attacks need.
enum Dataset {
  /// 100,000 keys that add up to a 28 MB range response.
  MANY_KEYS,
  /// 20,000 keys attached to lease [#LEASE_ID].
  LEASED_KEYS,
  /// A value of 1 MiB under [#LARGE_VALUE_KEY].
  LARGE_VALUE;

  static final int KEY_COUNT = 100_000;
  static final long LEASE_ID = 0x1ea5e;
  static final ByteString LARGE_VALUE_KEY = copyFromUtf8("hostile/large");

  private static final int PUTS_PER_TXN = 125;

  /// One of the [#MANY_KEYS].
  static ByteString key(int number) {
    return copyFromUtf8("shared/" + (1_000_000 + number));
  }

  static RangeRequest.Builder allKeys() {
    return RangeRequest.newBuilder().setKey(key(0)).setRangeEnd(key(KEY_COUNT));
  }

  void load(Session session) {
    switch (this) {
      case MANY_KEYS ->
          putAll(session, "shared/", KEY_COUNT, PutRequest.newBuilder().setValue(zeros(256)));
      case LEASED_KEYS -> {
        session
            .lease()
            .leaseGrant(LeaseGrantRequest.newBuilder().setID(LEASE_ID).setTTL(86_400).build());
        String prefix = "hostile/leased/" + "k".repeat(40);
        putAll(session, prefix, 20_000, PutRequest.newBuilder().setLease(LEASE_ID));
      }
      case LARGE_VALUE ->
          session
              .kv()
              .put(
                  PutRequest.newBuilder().setKey(LARGE_VALUE_KEY).setValue(zeros(1 << 20)).build());
    }
  }

  static ByteString zeros(int bytes) {
    return ByteString.copyFrom(new byte[bytes]);
  }

  private static void putAll(Session session, String prefix, int count, PutRequest.Builder each) {
    PutRequest template = each.build();
    IntStream.range(0, count / PUTS_PER_TXN)
        .parallel()
        .forEach(batch -> {
          TxnRequest.Builder txn = TxnRequest.newBuilder();
          for (int i = batch * PUTS_PER_TXN; i < (batch + 1) * PUTS_PER_TXN; i++) {
            ByteString key = copyFromUtf8(prefix + (1_000_000 + i));
            txn.addSuccess(RequestOp.newBuilder().setRequestPut(template.toBuilder().setKey(key)));
          }
          session.kv().txn(txn.build());
        });
  }
}
