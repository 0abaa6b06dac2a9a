package io.kvorum.e2e.bounds;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.netty.NettyChannelBuilder;
import io.kvorum.e2e.ServerProcess;
import io.kvorum.proto.etcd.WatchCreateRequest;
import io.kvorum.proto.etcd.WatchGrpc;
import io.kvorum.proto.etcd.WatchRequest;
import io.kvorum.proto.etcd.WatchResponse;
import io.kvorum.proto.mvcc.Event;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/// Watches many keys with `prev_kv` on a dedicated connection. Counts the delete events and checks
/// their order.
final class EventCounter implements AutoCloseable {
  private static final long TIMEOUT_SECONDS = 120;

  private final SmallKeys keys;
  private final ManagedChannel channel;
  private final ClientCall<WatchRequest, WatchResponse> call;
  private final CountDownLatch created = new CountDownLatch(1);
  private final CompletableFuture<Long> allDeletedAt = new CompletableFuture<>();

  private EventCounter(
      ServerProcess server, SmallKeys keys, long startRevision, int responsesToRead)
      throws InterruptedException {
    this.keys = keys;
    this.channel =
        NettyChannelBuilder.forTarget(server.endpoint())
            .usePlaintext()
            .maxInboundMessageSize(Integer.MAX_VALUE)
            .build();
    this.call = channel.newCall(WatchGrpc.getWatchMethod(), CallOptions.DEFAULT);
    call.start(new Listener(), new Metadata());
    call.request(responsesToRead);
    call.sendMessage(
        WatchRequest.newBuilder()
            .setCreateRequest(
                WatchCreateRequest.newBuilder()
                    .setKey(keys.from(0, 0).getKey())
                    .setRangeEnd(keys.from(0, 0).getRangeEnd())
                    .setStartRevision(startRevision)
                    .setPrevKv(true))
            .build());
    assertThat(created.await(TIMEOUT_SECONDS, TimeUnit.SECONDS)).isTrue();
  }

  /// Watches from `startRevision`; 0 means the next revision.
  static EventCounter since(ServerProcess server, SmallKeys keys, long startRevision)
      throws InterruptedException {
    return new EventCounter(server, keys, startRevision, Integer.MAX_VALUE);
  }

  /// Creates a watch and stops reading after the created response.
  static EventCounter stalled(ServerProcess server, SmallKeys keys) throws InterruptedException {
    return new EventCounter(server, keys, 0, 1);
  }

  /// Waits for a single response that deletes all keys, and returns its revision.
  long allDeletedAt() throws Exception {
    return allDeletedAt.get(TIMEOUT_SECONDS, TimeUnit.SECONDS);
  }

  /// Returns whether any events have arrived.
  boolean hasEvents() {
    return allDeletedAt.isDone();
  }

  @Override
  public void close() {
    channel.shutdownNow();
  }

  private final class Listener extends ClientCall.Listener<WatchResponse> {
    @Override
    public void onMessage(WatchResponse response) {
      if (response.getCreated()) {
        created.countDown();
        return;
      }
      int count = 0;
      for (Event event : response.getEventsList()) {
        if (event.getType() == Event.EventType.DELETE
            && event.getKv().getKey().equals(keys.key(count))
            && event.getPrevKv().getKey().equals(keys.key(count))) {
          count++;
        }
      }
      if (count == keys.count()) {
        allDeletedAt.complete(response.getHeader().getRevision());
      } else {
        allDeletedAt.completeExceptionally(
            new AssertionError(count + " of " + response.getEventsCount() + " events in order"));
      }
    }

    @Override
    public void onClose(Status status, Metadata trailers) {
      allDeletedAt.completeExceptionally(status.asException());
    }
  }
}
