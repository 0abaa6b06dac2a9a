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

/// Each worker repeatedly watches all keys from a past revision until it has received `events`
/// events.
public record LateWatchLoad(Keys keys, long fromRevision, int events) implements Workload {
  private static final MethodDescriptor<WatchRequest, byte[]> WATCH =
      RawAnswers.of(WatchGrpc.getWatchMethod());

  @Override
  public Caller caller(Connection connection, int index, SplittableRandom random) {
    return done -> new Late(connection, done).open();
  }

  private final class Late extends ClientCall.Listener<byte[]> {
    private final Connection connection;
    private final Completion done;
    private @Nullable ClientCall<WatchRequest, byte[]> call;
    private int received;
    private boolean isOver;

    Late(Connection connection, Completion done) {
      this.connection = connection;
      this.done = done;
    }

    void open() {
      WatchCreateRequest create =
          WatchCreateRequest.newBuilder()
              .setKey(keys.first())
              .setRangeEnd(keys.end())
              .setStartRevision(fromRevision)
              .build();
      call =
          connection.open(WATCH, WatchRequest.newBuilder().setCreateRequest(create).build(), this);
    }

    @Override
    public void onMessage(byte[] answer) {
      received += RawAnswers.count(answer, WatchResponse.EVENTS_FIELD_NUMBER);
      ClientCall<WatchRequest, byte[]> open = call;
      if (received >= events && open != null && !isOver) {
        isOver = true;
        open.cancel("all events have been received", null);
        done.succeeded("late watch", received);
      }
    }

    @Override
    public void onClose(Status status, Metadata trailers) {
      if (!isOver) {
        isOver = true;
        done.failed(status);
      }
    }
  }
}
