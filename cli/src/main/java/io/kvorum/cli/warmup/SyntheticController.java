package io.kvorum.cli.warmup;

import com.google.protobuf.ByteString;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.kvorum.proto.etcd.Compare;
import io.kvorum.proto.etcd.DeleteRangeRequest;
import io.kvorum.proto.etcd.KVGrpc;
import io.kvorum.proto.etcd.PutRequest;
import io.kvorum.proto.etcd.RangeRequest;
import io.kvorum.proto.etcd.RequestOp;
import io.kvorum.proto.etcd.TxnRequest;
import io.kvorum.proto.etcd.TxnResponse;
import io.kvorum.proto.etcd.WatchCreateRequest;
import io.kvorum.proto.etcd.WatchGrpc;
import io.kvorum.proto.etcd.WatchProgressRequest;
import io.kvorum.proto.etcd.WatchRequest;
import io.kvorum.proto.mvcc.KeyValue;
import java.util.concurrent.ThreadLocalRandom;

/// A client that behaves like Kubernetes. It updates objects with guarded transactions, reads and
/// lists them, and watches them with previous values. Not thread-safe.
final class SyntheticController {
  private static final int OBJECTS = 20;

  /// The sizes of a Kubernetes lease, pod and node.
  private static final int LEASE_BYTES = 900;

  private static final int POD_BYTES = 10_000;
  private static final int NODE_BYTES = 30_000;

  private static final int UPDATES_PER_POD = 7;
  private static final int UPDATES_PER_PROGRESS_REQUEST = 10;
  private static final int UPDATES_PER_GET = 2;
  private static final int UPDATES_PER_LIST = 50;
  private static final int RESUMED_REVISIONS = 200;

  private final ClientCall<WatchRequest, ?> watches;
  private final KVGrpc.KVBlockingStub kv;
  private final String prefix;
  private final long[] modRevisions = new long[OBJECTS];
  private int updates;

  /// @param prefix ends with a slash
  SyntheticController(Channel channel, String prefix) {
    this.watches = openStream(channel, WatchGrpc.getWatchMethod());
    this.kv = KVGrpc.newBlockingStub(channel);
    this.prefix = prefix;
  }

  /// Updates an object, and sometimes makes other calls. The first step makes all of them.
  void step() {
    int object = updates % OBJECTS;
    ByteString key = ByteString.copyFromUtf8(prefix + object);
    boolean isRare = updates % UPDATES_PER_LIST == 0;
    ByteString value =
        value(isRare ? NODE_BYTES : updates % UPDATES_PER_POD == 0 ? POD_BYTES : LEASE_BYTES);
    TxnResponse response = kv.txn(putIfUnchanged(key, value, modRevisions[object]));
    modRevisions[object] =
        response.getSucceeded()
            ? response.getHeader().getRevision()
            : response.getResponses(0).getResponseRange().getKvsList().stream()
                .mapToLong(KeyValue::getModRevision)
                .sum();
    if (updates == 0) {
      watchFrom(response.getHeader().getRevision());
    }
    if (updates % UPDATES_PER_PROGRESS_REQUEST == 0) {
      watches.sendMessage(
          WatchRequest.newBuilder()
              .setProgressRequest(WatchProgressRequest.getDefaultInstance())
              .build());
    }
    if (updates % UPDATES_PER_GET == 0) {
      var _ = kv.range(RangeRequest.newBuilder().setKey(key).build());
    }
    if (isRare) {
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

  /// Watches the prefix until the channel is closed, and discards the events. The watcher first has
  /// to catch up, as one that resumes does.
  private void watchFrom(long revision) {
    WatchCreateRequest.Builder create =
        WatchCreateRequest.newBuilder()
            .setKey(ByteString.copyFromUtf8(prefix))
            .setRangeEnd(prefixEnd(prefix))
            .setStartRevision(Math.max(1, revision - RESUMED_REVISIONS))
            .setPrevKv(true);
    watches.sendMessage(WatchRequest.newBuilder().setCreateRequest(create).build());
  }

  /// Opens a stream whose responses are discarded.
  static <ReqT, RespT> ClientCall<ReqT, RespT> openStream(
      Channel channel, MethodDescriptor<ReqT, RespT> method) {
    ClientCall<ReqT, RespT> call = channel.newCall(method, CallOptions.DEFAULT);
    call.start(new ClientCall.Listener<>() {}, new Metadata());
    call.request(Integer.MAX_VALUE);
    return call;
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
