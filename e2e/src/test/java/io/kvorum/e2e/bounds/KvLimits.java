package io.kvorum.e2e.bounds;

import static io.kvorum.e2e.bounds.LimitsClient.MAX_PAYLOAD_BYTES;
import static io.kvorum.e2e.bounds.LimitsClient.MAX_TXN_OPS;
import static io.kvorum.e2e.bounds.LimitsClient.attempt;
import static io.kvorum.e2e.bounds.LimitsClient.burst;
import static io.kvorum.e2e.bounds.LimitsClient.bytes;
import static io.kvorum.e2e.bounds.LimitsClient.countToExceedHeap;
import static io.kvorum.e2e.bounds.LimitsClient.drain;
import static io.kvorum.e2e.bounds.LimitsClient.inParallel;
import static io.kvorum.e2e.bounds.LimitsClient.padded;
import static io.kvorum.e2e.bounds.LimitsClient.rangeEnd;
import static io.kvorum.e2e.bounds.LimitsClient.retry;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.grpc.Channel;
import io.grpc.StatusException;
import io.kvorum.proto.etcd.CompactionRequest;
import io.kvorum.proto.etcd.Compare;
import io.kvorum.proto.etcd.HashKVRequest;
import io.kvorum.proto.etcd.KVGrpc;
import io.kvorum.proto.etcd.MaintenanceGrpc;
import io.kvorum.proto.etcd.PutRequest;
import io.kvorum.proto.etcd.RangeRequest;
import io.kvorum.proto.etcd.RequestOp;
import io.kvorum.proto.etcd.TxnRequest;
import io.kvorum.proto.etcd.WatchCreateRequest;
import io.kvorum.proto.etcd.WatchGrpc;
import io.kvorum.proto.etcd.WatchRequest;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/// Drives the KV and Watch services for [LimitsIT]. Leaves long keys under [#KEYS] and large values
/// under [#VALUES], each of which exceed the heap.
final class KvLimits {
  static final String KEYS = "keys/";
  static final String VALUES = "values/";
  static final int VALUE_COUNT = countToExceedHeap(MAX_PAYLOAD_BYTES);

  private final LimitsClient client;

  KvLimits(LimitsClient client) {
    this.client = client;
  }

  void run() throws StatusException, InterruptedException {
    long firstRevision = put(bytes("first"), ByteString.EMPTY);
    inParallel(client.longKeyCount(), i -> put(client.longKey(KEYS, i), bytes("v" + i)));
    inParallel(VALUE_COUNT, i -> put(valueKey(i), value(i)));
    PutRequest tooLong =
        PutRequest.newBuilder().setKey(padded(KEYS, 0, client.maxKeyBytes() + 1)).build();
    assertThat(attempt(() -> client.kv().put(tooLong))).isEmpty();

    for (String prefix : List.of(KEYS, VALUES)) {
      read(prefix);
      transact(prefix);
      watchHistory(prefix, firstRevision);
    }
    writeWideTransactions();
    createLongWatchers();
  }

  static ByteString valueKey(int index) {
    return bytes(VALUES + "%06d".formatted(index));
  }

  private static ByteString value(int index) {
    return padded("", index, MAX_PAYLOAD_BYTES);
  }

  private long put(ByteString key, ByteString value) {
    PutRequest request = PutRequest.newBuilder().setKey(key).setValue(value).build();
    return retry(() -> client.kv().put(request)).getHeader().getRevision();
  }

  private static RangeRequest.Builder range(String prefix) {
    return RangeRequest.newBuilder().setKey(bytes(prefix)).setRangeEnd(rangeEnd(prefix));
  }

  /// Unlimited ranges are read one at a time, because the test's own heap cannot hold several.
  private void read(String prefix) {
    attempt(() -> client.kv().range(range(prefix).build()).getCount());
    burst(() -> drain(client.kv().rangeStream(range(prefix).build())));
    for (RangeRequest.SortTarget target :
        List.of(
            RangeRequest.SortTarget.KEY,
            RangeRequest.SortTarget.MOD,
            RangeRequest.SortTarget.VALUE)) {
      RangeRequest.Builder sorted =
          range(prefix).setSortTarget(target).setSortOrder(RangeRequest.SortOrder.DESCEND);
      attempt(() -> client.kv().range(sorted.build()).getCount());
      RangeRequest limited = sorted.setLimit(3).build();
      burst(() -> client.kv().range(limited).getCount());
    }
  }

  /// Compares and reads the whole prefix, in transactions with and without a write.
  private void transact(String prefix) {
    Compare compare =
        Compare.newBuilder()
            .setKey(bytes(prefix))
            .setRangeEnd(rangeEnd(prefix))
            .setTarget(Compare.CompareTarget.VALUE)
            .setResult(Compare.CompareResult.NOT_EQUAL)
            .build();
    RequestOp read = RequestOp.newBuilder().setRequestRange(range(prefix).setLimit(1)).build();
    TxnRequest readOnly =
        TxnRequest.newBuilder()
            .addAllCompare(Collections.nCopies(4, compare))
            .addAllSuccess(Collections.nCopies(MAX_TXN_OPS - 1, read))
            .build();
    TxnRequest writing =
        readOnly.toBuilder()
            .addSuccess(putOp(PutRequest.newBuilder().setKey(bytes("txn"))))
            .build();
    attempt(() -> client.kv().txn(readOnly));
    attempt(() -> client.kv().txn(writing));
  }

  private static RequestOp putOp(PutRequest.Builder put) {
    return RequestOp.newBuilder().setRequestPut(put).build();
  }

  private void writeWideTransactions() {
    TxnRequest.Builder retaining = TxnRequest.newBuilder();
    for (int i = 0; i < VALUE_COUNT; i++) {
      retaining.addSuccess(
          putOp(PutRequest.newBuilder().setKey(valueKey(i)).setIgnoreValue(true).setPrevKv(true)));
      if (i == 9 || i == VALUE_COUNT - 1) {
        TxnRequest request = retaining.build();
        burst(() -> client.kv().txn(request).getSucceeded());
      }
    }
    inParallel(6, i -> attempt(() -> client.kv().txn(nestedPuts("nested/" + i, MAX_TXN_OPS))));
    TxnRequest deep = TxnRequest.getDefaultInstance();
    for (int depth = 0; depth < 40; depth++) {
      deep = TxnRequest.newBuilder().addSuccess(RequestOp.newBuilder().setRequestTxn(deep)).build();
    }
    TxnRequest deepest = deep;
    burst(() -> client.kv().txn(deepest));
  }

  /// A nested transaction may have as many operations as its parents leave of `--max-txn-ops`.
  private static TxnRequest nestedPuts(String prefix, int maxOps) {
    TxnRequest.Builder txn = TxnRequest.newBuilder();
    int width = maxOps > MAX_TXN_OPS / 2 ? maxOps / 2 : maxOps;
    for (int i = 0; i < width; i++) {
      String key = prefix + "/" + i;
      txn.addSuccess(
          width < maxOps
              ? RequestOp.newBuilder().setRequestTxn(nestedPuts(key, maxOps - width)).build()
              : putOp(PutRequest.newBuilder().setKey(bytes(key)).setPrevKv(true)));
    }
    return txn.build();
  }

  private void watchHistory(String prefix, long startRevision)
      throws StatusException, InterruptedException {
    var call = WatchGrpc.newBlockingV2Stub(client.channel()).watch();
    call.write(
        create(
            WatchCreateRequest.newBuilder()
                .setKey(bytes(prefix))
                .setRangeEnd(rangeEnd(prefix))
                .setStartRevision(startRevision)
                .setPrevKv(true)));
    int expected = prefix.equals(KEYS) ? client.longKeyCount() : VALUE_COUNT;
    for (int events = 0; events < expected; ) {
      events += call.read().getEventsCount();
    }
    call.cancel("done", null);
  }

  /// `--max-key-bytes` does not apply to watchers.
  private void createLongWatchers() {
    var call = WatchGrpc.newBlockingV2Stub(client.channel()).watch();
    assertThatThrownBy(
            () -> {
              for (int i = 0; i < countToExceedHeap(MAX_PAYLOAD_BYTES); i++) {
                call.write(
                    create(
                        WatchCreateRequest.newBuilder()
                            .setKey(padded("a", i, MAX_PAYLOAD_BYTES / 2))
                            .setRangeEnd(padded("b", i, MAX_PAYLOAD_BYTES / 2))));
                assertThat(call.read().getCreated()).isTrue();
              }
            })
        .hasMessageContaining("too many requests");
  }

  private static WatchRequest create(WatchCreateRequest.Builder request) {
    return WatchRequest.newBuilder().setCreateRequest(request).build();
  }

  /// Puts one more key, so that all deletes are below the compacted revision.
  void compact() {
    long revision = put(bytes("last"), ByteString.EMPTY);
    client
        .kv()
        .compact(CompactionRequest.newBuilder().setRevision(revision).setPhysical(true).build());
  }

  /// Checks that every member has the long keys and the large values, and the same history.
  void verify() {
    Set<Integer> hashes = new HashSet<>();
    for (Channel channel : client.channels()) {
      KVGrpc.KVBlockingStub kv = KVGrpc.newBlockingStub(channel);
      for (int i = 0; i < client.longKeyCount(); i++) {
        assertThat(hasValue(kv, client.longKey(KEYS, i), bytes("v" + i))).as("key %d", i).isTrue();
      }
      for (int i = 0; i < VALUE_COUNT; i++) {
        assertThat(hasValue(kv, valueKey(i), value(i))).as("value %d", i).isTrue();
      }
      hashes.add(
          MaintenanceGrpc.newBlockingStub(channel)
              .hashKV(HashKVRequest.getDefaultInstance())
              .getHash());
    }
    assertThat(hashes).hasSize(1);
  }

  private static boolean hasValue(KVGrpc.KVBlockingStub kv, ByteString key, ByteString value) {
    return kv.range(RangeRequest.newBuilder().setKey(key).build()).getKvsList().stream()
        .anyMatch(found -> found.getValue().equals(value));
  }
}
