package io.kvorum.benchmarks.load;

import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.kvorum.proto.etcd.WatchCreateRequest;
import io.kvorum.proto.etcd.WatchGrpc;
import io.kvorum.proto.etcd.WatchRequest;
import io.kvorum.proto.etcd.WatchResponse;

/// Watches a set of keys with previous values, as the Kubernetes API server does. Events count as
/// the workload's units. A watch that ends, for example because it fell behind a compaction, counts
/// as a failure.
final class PrefixWatcher extends ClientCall.Listener<byte[]> {
  private static final MethodDescriptor<WatchRequest, byte[]> WATCH =
      RawResponses.of(WatchGrpc.getWatchMethod());

  private final StatsRecorder recorder;

  private PrefixWatcher(StatsRecorder recorder) {
    this.recorder = recorder;
  }

  static void start(Connection connection, BenchmarkKeys keys) {
    WatchCreateRequest.Builder create =
        WatchCreateRequest.newBuilder()
            .setKey(keys.first())
            .setRangeEnd(keys.end())
            .setPrevKv(true);
    var _ =
        connection.open(
            WATCH,
            WatchRequest.newBuilder().setCreateRequest(create).build(),
            new PrefixWatcher(connection.recorder()));
  }

  @Override
  public void onMessage(byte[] response) {
    recorder.addUnits(RawResponses.count(response, WatchResponse.EVENTS_FIELD_NUMBER));
    if (RawResponses.readVarint(response, WatchResponse.CANCELED_FIELD_NUMBER) == 1) {
      recorder.recordFailure(Status.OUT_OF_RANGE);
    }
  }

  @Override
  public void onClose(Status status, Metadata trailers) {
    recorder.recordFailure(status);
  }
}
