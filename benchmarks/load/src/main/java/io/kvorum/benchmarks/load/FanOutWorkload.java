package io.kvorum.benchmarks.load;

import com.google.protobuf.ByteString;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.kvorum.proto.etcd.KVGrpc;
import io.kvorum.proto.etcd.PutRequest;
import io.kvorum.proto.etcd.WatchCreateRequest;
import io.kvorum.proto.etcd.WatchGrpc;
import io.kvorum.proto.etcd.WatchRequest;
import io.kvorum.proto.etcd.WatchResponse;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;

/// Each worker writes its own key and has many watchers on that key. An operation completes when
/// every watcher has received the event. With one watcher, this measures write-to-event latency.
///
/// @param watchers the number of watchers per worker
/// @param streams the number of streams that those watchers share
public record FanOutWorkload(
    BenchmarkKeys benchmarkKeys, ValueGenerator valueGenerator, int watchers, int streams)
    implements Workload {
  private static final MethodDescriptor<WatchRequest, byte[]> WATCH =
      RawResponses.of(WatchGrpc.getWatchMethod());
  private static final MethodDescriptor<PutRequest, byte[]> PUT =
      RawResponses.of(KVGrpc.getPutMethod());

  public FanOutWorkload {
    if (streams < 1 || watchers < streams) {
      throw new IllegalArgumentException("streams must be between 1 and the number of watchers");
    }
  }

  @Override
  public LoadWorker newWorker(Connection connection, int index, SplittableRandom random) {
    return new FanOutWorker(connection, benchmarkKeys.key(index % benchmarkKeys.count()), random);
  }

  private final class FanOutWorker implements LoadWorker {
    private final Connection connection;
    private final ByteString key;
    private final SplittableRandom random;
    private boolean streamsOpened;
    private int createdWatchers;
    private int outstanding; // outstanding events plus the put response
    private @Nullable OperationCallback pendingCallback;
    private @Nullable Status failure; // a lost watcher invalidates all results

    FanOutWorker(Connection connection, ByteString key, SplittableRandom random) {
      this.connection = connection;
      this.key = key;
      this.random = random;
    }

    @Override
    public void startOperation(OperationCallback callback) {
      if (failure != null) {
        callback.onFailure(failure);
        return;
      }
      pendingCallback = callback;
      if (streamsOpened) {
        put();
        return;
      }
      streamsOpened = true;
      for (int i = 0; i < streams; i++) {
        open(watchers / streams + (i < watchers % streams ? 1 : 0));
      }
    }

    private void open(int count) {
      WatchRequest create =
          WatchRequest.newBuilder()
              .setCreateRequest(WatchCreateRequest.newBuilder().setKey(key))
              .build();
      ClientCall<WatchRequest, byte[]> call =
          connection.open(
              WATCH,
              create,
              new ClientCall.Listener<>() {
                @Override
                public void onMessage(byte[] response) {
                  onWatchResponse(response);
                }

                @Override
                public void onClose(Status status, Metadata trailers) {
                  fail(status);
                }
              });
      for (int i = 1; i < count; i++) {
        call.sendMessage(create);
      }
    }

    private void onWatchResponse(byte[] response) {
      if (RawResponses.readVarint(response, WatchResponse.CREATED_FIELD_NUMBER) == 0) {
        countDown(RawResponses.count(response, WatchResponse.EVENTS_FIELD_NUMBER));
      } else if (++createdWatchers == watchers) {
        put();
      }
    }

    private void put() {
      outstanding = watchers + 1;
      connection.call(
          PUT,
          PutRequest.newBuilder().setKey(key).setValue(valueGenerator.next(random)).build(),
          this::fail,
          _ -> countDown(1));
    }

    private void countDown(int count) {
      outstanding -= count;
      OperationCallback callback = pendingCallback;
      if (outstanding == 0 && callback != null) {
        pendingCallback = null;
        callback.onSuccess("event", watchers);
      }
    }

    private void fail(Status status) {
      failure = status;
      OperationCallback callback = pendingCallback;
      if (callback != null) {
        pendingCallback = null;
        callback.onFailure(status);
      }
    }
  }
}
