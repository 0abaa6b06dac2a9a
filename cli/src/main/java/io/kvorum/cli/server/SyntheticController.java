package io.kvorum.cli.server;

import com.google.protobuf.ByteString;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.kvorum.proto.etcd.Compare;
import io.kvorum.proto.etcd.DeleteRangeRequest;
import io.kvorum.proto.etcd.KVGrpc;
import io.kvorum.proto.etcd.PutRequest;
import io.kvorum.proto.etcd.RangeRequest;
import io.kvorum.proto.etcd.RequestOp;
import io.kvorum.proto.etcd.TxnRequest;
import io.kvorum.proto.etcd.WatchCreateRequest;
import io.kvorum.proto.etcd.WatchGrpc;
import io.kvorum.proto.etcd.WatchRequest;
import io.kvorum.proto.etcd.WatchResponse;
import java.util.concurrent.ThreadLocalRandom;

/// A client that behaves like Kubernetes, for training the JVM. It updates objects with guarded
/// transactions, reads and lists them, and watches them with previous values. Not thread-safe.
final class SyntheticController {
  private static final int OBJECTS = 20;

  /// The sizes of a Kubernetes lease, pod and node, in roughly their proportions.
  private static final int[] OBJECT_BYTES = {900, 900, 900, 900, 900, 10_000, 30_000};

  private static final int UPDATES_PER_GET = 2;
  private static final int UPDATES_PER_LIST = 50;

  private final Channel channel;
  private final KVGrpc.KVBlockingStub kv;
  private final String prefix;
  private final long[] modRevisions = new long[OBJECTS];
  private int updates;

  /// @param prefix ends with a slash
  SyntheticController(Channel channel, String prefix) {
    this.channel = channel;
    this.kv = KVGrpc.newBlockingStub(channel);
    this.prefix = prefix;
  }

  /// Updates an object, and sometimes makes other calls. The first step makes all of them, because
  /// a busy machine may get no further during the training.
  void step() {
    int object = updates % OBJECTS;
    ByteString key = ByteString.copyFromUtf8(prefix + object);
    ByteString value = value(OBJECT_BYTES[updates % OBJECT_BYTES.length]);
    modRevisions[object] =
        kv.txn(putIfUnchanged(key, value, modRevisions[object])).getHeader().getRevision();
    if (updates % UPDATES_PER_GET == 0) {
      var _ = kv.range(RangeRequest.newBuilder().setKey(key).build());
    }
    if (updates % UPDATES_PER_LIST == 0) {
      var _ = kv.txn(putIfUnchanged(key, value, 0)); // a conflict
      list();
      var _ = kv.deleteRange(DeleteRangeRequest.newBuilder().setKey(key).setPrevKv(true).build());
      modRevisions[object] = 0;
    }
    updates++;
  }

  /// Reads a first page, and then everything as a stream, as an API server does to fill its cache.
  private void list() {
    RangeRequest all =
        RangeRequest.newBuilder()
            .setKey(ByteString.copyFromUtf8(prefix))
            .setRangeEnd(prefixEnd(prefix))
            .build();
    var _ = kv.range(all.toBuilder().setLimit(OBJECTS / 2).build());
    kv.rangeStream(all).forEachRemaining(_ -> {});
  }

  /// Watches the prefix until the channel is closed, and discards the events.
  void watch() {
    WatchCreateRequest.Builder create =
        WatchCreateRequest.newBuilder()
            .setKey(ByteString.copyFromUtf8(prefix))
            .setRangeEnd(prefixEnd(prefix))
            .setPrevKv(true);
    ClientCall<WatchRequest, WatchResponse> call =
        channel.newCall(WatchGrpc.getWatchMethod(), CallOptions.DEFAULT);
    call.start(new ClientCall.Listener<>() {}, new Metadata());
    call.request(Integer.MAX_VALUE);
    call.sendMessage(WatchRequest.newBuilder().setCreateRequest(create).build());
  }

  static ByteString value(int size) {
    byte[] bytes = new byte[size];
    ThreadLocalRandom.current().nextBytes(bytes);
    return ByteString.copyFrom(bytes);
  }

  /// Returns the range end for a prefix that ends with a slash.
  private static ByteString prefixEnd(String prefix) {
    return ByteString.copyFromUtf8(prefix.substring(0, prefix.length() - 1) + '0');
  }

  private static TxnRequest putIfUnchanged(ByteString key, ByteString value, long modRevision) {
    return TxnRequest.newBuilder()
        .addCompare(
            Compare.newBuilder()
                .setKey(key)
                .setTarget(Compare.CompareTarget.MOD)
                .setModRevision(modRevision))
        .addSuccess(
            RequestOp.newBuilder()
                .setRequestPut(PutRequest.newBuilder().setKey(key).setValue(value)))
        .addFailure(RequestOp.newBuilder().setRequestRange(RangeRequest.newBuilder().setKey(key)))
        .build();
  }
}
