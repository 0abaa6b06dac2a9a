package io.kvorum.e2e.badinput;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.kvorum.proto.etcd.WatchCreateRequest;
import io.kvorum.proto.etcd.WatchGrpc;
import io.kvorum.proto.etcd.WatchRequest;
import io.kvorum.proto.etcd.WatchResponse;
import io.kvorum.proto.mvcc.Event;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;

/// A watch stream that can be paused. While paused it reads nothing, so HTTP/2 flow control blocks
/// the server.
final class PausableWatch extends ClientCall.Listener<WatchResponse> {
  private static final long TIMEOUT_SECONDS = 120;

  private final ClientCall<WatchRequest, WatchResponse> call;
  private final BlockingQueue<WatchResponse> responses = new LinkedBlockingQueue<>();

  private PausableWatch(ClientCall<WatchRequest, WatchResponse> call) {
    this.call = call;
  }

  static PausableWatch open(TestClient client) {
    PausableWatch watch = paused(client);
    watch.resume();
    return watch;
  }

  static PausableWatch paused(TestClient client) {
    PausableWatch watch =
        new PausableWatch(
            client.channel().newCall(WatchGrpc.getWatchMethod(), CallOptions.DEFAULT));
    watch.call.start(watch, new Metadata());
    return watch;
  }

  /// Resumes reading.
  void resume() {
    call.request(1);
  }

  void watch(ByteString key, ByteString rangeEnd) {
    call.sendMessage(
        WatchRequest.newBuilder()
            .setCreateRequest(WatchCreateRequest.newBuilder().setKey(key).setRangeEnd(rangeEnd))
            .build());
  }

  @Override
  public void onMessage(WatchResponse response) {
    responses.add(response);
    call.request(1);
  }

  WatchResponse next() throws InterruptedException {
    WatchResponse response = responses.poll(TIMEOUT_SECONDS, TimeUnit.SECONDS);
    assertThat(response).as("the next response").isNotNull();
    return response;
  }

  /// Reads up to revision `last`, checks that revisions are ascending, and returns the number
  /// received.
  long revisionsUpTo(long last) throws InterruptedException {
    long count = 0;
    long reached = 1;
    while (reached < last) {
      for (Event event : next().getEventsList()) {
        assertThat(event.getKv().getModRevision()).isGreaterThan(reached);
        reached = event.getKv().getModRevision();
        count++;
      }
    }
    return count;
  }

  void cancel() {
    call.cancel("enough", null);
  }
}
