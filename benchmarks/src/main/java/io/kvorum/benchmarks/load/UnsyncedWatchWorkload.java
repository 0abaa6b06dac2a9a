package io.kvorum.benchmarks.load;

import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.kvorum.proto.etcd.WatchCreateRequest;
import io.kvorum.proto.etcd.WatchGrpc;
import io.kvorum.proto.etcd.WatchRequest;
import io.kvorum.proto.etcd.WatchResponse;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;

/// Each worker repeatedly watches all keys from a past revision until it has received `eventCount`
/// events.
public record UnsyncedWatchWorkload(BenchmarkKeys benchmarkKeys, long fromRevision, int eventCount)
    implements Workload {
  private static final MethodDescriptor<WatchRequest, byte[]> WATCH =
      RawResponses.of(WatchGrpc.getWatchMethod());

  @Override
  public LoadWorker newWorker(Connection connection, int index, SplittableRandom random) {
    return callback -> new WatchCall(connection, callback).open();
  }

  private final class WatchCall extends ClientCall.Listener<byte[]> {
    private final Connection connection;
    private final OperationCallback callback;
    private @Nullable ClientCall<WatchRequest, byte[]> call;
    private int receivedEvents;
    private boolean finished;

    WatchCall(Connection connection, OperationCallback callback) {
      this.connection = connection;
      this.callback = callback;
    }

    void open() {
      WatchCreateRequest create =
          WatchCreateRequest.newBuilder()
              .setKey(benchmarkKeys.first())
              .setRangeEnd(benchmarkKeys.end())
              .setStartRevision(fromRevision)
              .build();
      call =
          connection.open(WATCH, WatchRequest.newBuilder().setCreateRequest(create).build(), this);
    }

    @Override
    public void onMessage(byte[] response) {
      receivedEvents += RawResponses.count(response, WatchResponse.EVENTS_FIELD_NUMBER);
      ClientCall<WatchRequest, byte[]> open = call;
      if (receivedEvents >= eventCount && open != null && !finished) {
        finished = true;
        open.cancel("all events have been received", null);
        callback.onSuccess("unsynced watch", receivedEvents);
      }
    }

    @Override
    public void onClose(Status status, Metadata trailers) {
      if (!finished) {
        finished = true;
        callback.onFailure(status);
      }
    }
  }
}
