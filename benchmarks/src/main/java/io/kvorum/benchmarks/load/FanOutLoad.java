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

/// Each worker writes its own key, on which it has many watchers. An operation completes when every
/// watcher has received the event. With one watcher, this measures write-to-event latency.
///
/// @param watchers the number of watchers per worker
/// @param streams the number of streams that those watchers share
public record FanOutLoad(Keys keys, Values values, int watchers, int streams) implements Workload {
  private static final MethodDescriptor<WatchRequest, byte[]> WATCH =
      RawAnswers.of(WatchGrpc.getWatchMethod());
  private static final MethodDescriptor<PutRequest, byte[]> PUT =
      RawAnswers.of(KVGrpc.getPutMethod());

  public FanOutLoad {
    if (streams < 1 || watchers < streams) {
      throw new IllegalArgumentException("streams must be between 1 and the number of watchers");
    }
  }

  @Override
  public Caller caller(Connection connection, int index, SplittableRandom random) {
    return new Watched(connection, keys.key(index % keys.count()), random);
  }

  private final class Watched implements Caller {
    private final Connection connection;
    private final ByteString key;
    private final SplittableRandom random;
    private boolean opened;
    private int created; // watchers created so far
    private int awaited; // outstanding events plus the put response
    private @Nullable Completion waiting;
    private @Nullable Status broken; // a lost watcher invalidates all results

    Watched(Connection connection, ByteString key, SplittableRandom random) {
      this.connection = connection;
      this.key = key;
      this.random = random;
    }

    @Override
    public void begin(Completion done) {
      if (broken != null) {
        done.failed(broken);
        return;
      }
      waiting = done;
      if (opened) {
        put();
        return;
      }
      opened = true;
      for (int i = 0; i < streams; i++) {
        open(watchers / streams + (i < watchers % streams ? 1 : 0));
      }
    }

    private void open(int many) {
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
                public void onMessage(byte[] answer) {
                  answered(answer);
                }

                @Override
                public void onClose(Status status, Metadata trailers) {
                  fail(status);
                }
              });
      for (int i = 1; i < many; i++) {
        call.sendMessage(create);
      }
    }

    private void answered(byte[] answer) {
      if (RawAnswers.number(answer, WatchResponse.CREATED_FIELD_NUMBER) == 0) {
        arrived(RawAnswers.count(answer, WatchResponse.EVENTS_FIELD_NUMBER));
      } else if (++created == watchers) {
        put();
      }
    }

    private void put() {
      awaited = watchers + 1;
      connection.call(
          PUT,
          PutRequest.newBuilder().setKey(key).setValue(values.next(random)).build(),
          this::fail,
          _ -> arrived(1));
    }

    private void arrived(int many) {
      awaited -= many;
      Completion done = waiting;
      if (awaited == 0 && done != null) {
        waiting = null;
        done.succeeded("event", watchers);
      }
    }

    private void fail(Status status) {
      broken = status;
      Completion done = waiting;
      if (done != null) {
        waiting = null;
        done.failed(status);
      }
    }
  }
}
