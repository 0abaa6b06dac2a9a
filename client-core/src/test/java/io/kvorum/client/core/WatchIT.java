package io.kvorum.client.core;

import static io.kvorum.client.core.ScriptedServer.take;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.kvorum.proto.etcd.ResponseHeader;
import io.kvorum.proto.etcd.WatchCreateRequest;
import io.kvorum.proto.etcd.WatchRequest;
import io.kvorum.proto.etcd.WatchResponse;
import io.kvorum.proto.mvcc.Event;
import io.kvorum.proto.mvcc.KeyValue;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/// Tests watches against servers that close streams, fragment responses, compact history or do not
/// respond.
class WatchIT {
  private ScriptedServer first;
  private ScriptedServer second;
  private RpcClient client;

  @BeforeEach
  void start() throws IOException {
    first = new ScriptedServer();
    second = new ScriptedServer();
    client = RpcClient.of(first.endpoint(), second.endpoint());
  }

  @AfterEach
  void stop() {
    client.close();
    first.close();
    second.close();
  }

  /// Records listener callbacks in order: events as lists of revisions, progress as strings, and
  /// errors.
  private static class RecordingListener implements WatchObserver {
    final BlockingQueue<Object> calls = new LinkedBlockingQueue<>();

    @Override
    public void onEvents(List<Event> events) {
      calls.add(events.stream().map(event -> event.getKv().getModRevision()).toList());
    }

    @Override
    public void onProgress(long revision) {
      calls.add("progress " + revision);
    }

    @Override
    public void onError(RpcException reason) {
      calls.add(reason);
    }

    Object next() throws InterruptedException {
      return take(calls);
    }
  }

  private static ScriptedServer.Stream<WatchRequest, WatchResponse> stream(ScriptedServer server)
      throws InterruptedException {
    return take(server.watches);
  }

  private static WatchCreateRequest takeCreateRequest(
      ScriptedServer.Stream<WatchRequest, WatchResponse> stream) throws InterruptedException {
    WatchRequest request = stream.next();
    assertThat(request.hasCreateRequest()).as("%s", request).isTrue();
    return request.getCreateRequest();
  }

  private static long cancelledId(ScriptedServer.Stream<WatchRequest, WatchResponse> stream)
      throws InterruptedException {
    WatchRequest request = stream.next();
    assertThat(request.hasCancelRequest()).as("%s", request).isTrue();
    return request.getCancelRequest().getWatchId();
  }

  private static WatchResponse.Builder response(long id, long revision) {
    return WatchResponse.newBuilder()
        .setWatchId(id)
        .setHeader(ResponseHeader.newBuilder().setRevision(revision));
  }

  private static WatchResponse created(long id, long revision) {
    return response(id, revision).setCreated(true).build();
  }

  private static WatchResponse.Builder events(long id, long... revisions) {
    WatchResponse.Builder response = response(id, 1_000);
    for (long revision : revisions) {
      response.addEvents(event(revision, 1));
    }
    return response;
  }

  private static Event.Builder event(long revision, int valueBytes) {
    return Event.newBuilder()
        .setKv(
            KeyValue.newBuilder()
                .setModRevision(revision)
                .setValue(ByteString.copyFrom(new byte[valueBytes])));
  }

  @Test
  void streamBroken_afterEvents_resumesOnNextEndpointAfterLastEvent() throws Exception {
    RecordingListener recordingListener = new RecordingListener();
    client.watch().watch(WatchSpec.of("k").from(3), recordingListener);
    var before = stream(first);
    assertThat(takeCreateRequest(before).getStartRevision()).isEqualTo(3);
    before.responses().onNext(created(0, 9));
    before.responses().onNext(events(0, 4, 4, 6).build());
    assertThat(recordingListener.next()).isEqualTo(List.of(4L, 4L, 6L));

    before.responses().onError(Status.UNAVAILABLE.asRuntimeException());

    var after = stream(second);
    assertThat(takeCreateRequest(after).getStartRevision()).isEqualTo(7);
    after.responses().onNext(created(0, 9));
    after.responses().onNext(events(0, 7).build());
    assertThat(recordingListener.next()).isEqualTo(List.of(7L));
  }

  @Test
  void streamBroken_beforeAnyEvent_resumesAfterCreationRevision() throws Exception {
    ClientWatcher watcher = client.watch().watch(WatchSpec.of("k"), new RecordingListener());
    var before = stream(first);
    assertThat(takeCreateRequest(before).getStartRevision()).isZero();
    before.responses().onNext(created(0, 41));
    assertThat(watcher.created().get()).isEqualTo(41);

    before.responses().onError(Status.UNAVAILABLE.asRuntimeException());

    assertThat(takeCreateRequest(stream(second)).getStartRevision()).isEqualTo(42);
  }

  @Test
  void streamBroken_afterProgress_resumesAfterProgressRevision() throws Exception {
    RecordingListener recordingListener = new RecordingListener();
    client.watch().watch(WatchSpec.of("k").from(3).withProgressNotify(), recordingListener);
    var before = stream(first);
    assertThat(takeCreateRequest(before).getProgressNotify()).isTrue();
    before.responses().onNext(created(0, 2));
    before.responses().onNext(response(0, 50).build());
    before.responses().onNext(response(-1, 60).build());
    assertThat(recordingListener.next()).isEqualTo("progress 50");
    assertThat(recordingListener.next()).isEqualTo("progress 60");

    before.responses().onError(Status.INTERNAL.asRuntimeException());

    assertThat(takeCreateRequest(stream(second)).getStartRevision()).isEqualTo(61);
  }

  @Test
  void memberStopped_severalWatches_allResumeAutomatically() throws Exception {
    RecordingListener one = new RecordingListener();
    RecordingListener two = new RecordingListener();
    client.watch().watch(WatchSpec.of("a").from(1), one);
    client.watch().watch(WatchSpec.of("b").from(1), two);
    var before = stream(first);
    takeCreateRequest(before);
    takeCreateRequest(before);
    before.responses().onNext(created(0, 9));
    before.responses().onNext(created(1, 9));
    before.responses().onNext(events(1, 5).build());
    assertThat(two.next()).isEqualTo(List.of(5L));

    first.close();

    var after = stream(second);
    assertThat(takeCreateRequest(after).getStartRevision()).isEqualTo(1);
    assertThat(takeCreateRequest(after).getStartRevision()).isEqualTo(6);
    after.responses().onNext(created(7, 9));
    after.responses().onNext(created(3, 9));
    after.responses().onNext(events(3, 8).build());
    after.responses().onNext(events(7, 2).build());
    assertThat(one.next()).isEqualTo(List.of(2L));
    assertThat(two.next()).isEqualTo(List.of(8L));
  }

  @Test
  void fragments_areReassembledIntoCompleteRevisions() throws Exception {
    RecordingListener recordingListener = new RecordingListener();
    client.watch().watch(WatchSpec.of("k").from(1), recordingListener);
    var stream = stream(first);
    assertThat(takeCreateRequest(stream).getFragment()).isTrue();
    stream.responses().onNext(created(0, 9));
    stream.responses().onNext(events(0, 2, 3).setFragment(true).build());
    stream.responses().onNext(events(0, 3, 3).setFragment(true).build());
    stream.responses().onNext(events(0, 3, 4).build());

    assertThat(recordingListener.next()).isEqualTo(List.of(2L));
    assertThat(recordingListener.next()).isEqualTo(List.of(3L, 3L, 3L, 3L, 4L));
  }

  @Test
  void streamBroken_betweenFragments_refetchesIncompleteRevision() throws Exception {
    RecordingListener recordingListener = new RecordingListener();
    client.watch().watch(WatchSpec.of("k").from(1), recordingListener);
    var before = stream(first);
    takeCreateRequest(before);
    before.responses().onNext(created(0, 9));
    before.responses().onNext(events(0, 2, 3).setFragment(true).build());
    assertThat(recordingListener.next()).isEqualTo(List.of(2L));

    before.responses().onError(Status.UNAVAILABLE.asRuntimeException());

    var after = stream(second);
    assertThat(takeCreateRequest(after).getStartRevision()).isEqualTo(3);
    after.responses().onNext(created(0, 9));
    after.responses().onNext(events(0, 3, 3).build());
    assertThat(recordingListener.next()).isEqualTo(List.of(3L, 3L));
  }

  @Test
  void compaction_afterEvents_isFinalCallback() throws Exception {
    RecordingListener recordingListener = new RecordingListener();
    client.watch().watch(WatchSpec.of("k").from(1), recordingListener);
    var stream = stream(first);
    takeCreateRequest(stream);
    RecordingListener other = new RecordingListener();
    client.watch().watch(WatchSpec.of("l").from(1), other);
    takeCreateRequest(stream);
    stream.responses().onNext(created(4, 9));
    stream.responses().onNext(created(5, 9));
    stream.responses().onNext(events(4, 2).build());
    stream
        .responses()
        .onNext(
            WatchResponse.newBuilder()
                .setWatchId(4)
                .setCanceled(true)
                .setCompactRevision(77)
                .build());

    assertThat(recordingListener.next()).isEqualTo(List.of(2L));
    assertThat(recordingListener.next())
        .isInstanceOfSatisfying(
            WatchCompactedException.class,
            compacted -> assertThat(compacted.compactedRevision()).isEqualTo(77));
    assertThat(cancelledId(stream)).as("the client also cancels the watch").isEqualTo(4);
    stream.responses().onNext(events(5, 3).build());
    assertThat(other.next()).isEqualTo(List.of(3L));
  }

  @Test
  void rejectedWatch_notifiesListener_othersUnaffected() throws Exception {
    RecordingListener rejected = new RecordingListener();
    RecordingListener accepted = new RecordingListener();
    ClientWatcher watcher = client.watch().watch(WatchSpec.of("a"), rejected);
    client.watch().watch(WatchSpec.of("b"), accepted);
    var stream = stream(first);
    takeCreateRequest(stream);
    takeCreateRequest(stream);
    stream
        .responses()
        .onNext(
            response(-1, 9).setCreated(true).setCanceled(true).setCancelReason("denied").build());
    stream.responses().onNext(created(0, 9));
    stream.responses().onNext(events(0, 10).build());

    assertThat(rejected.next())
        .isInstanceOf(RpcException.class)
        .hasToString("io.kvorum.client.core.RpcException: denied");
    assertThat(
            catchThrowableOfType(CompletionException.class, () -> watcher.created().join())
                .getCause())
        .isInstanceOf(RpcException.class);
    assertThat(accepted.next()).isEqualTo(List.of(10L));
  }

  @Test
  void closedWatcher_isCanceledOnServer_andGetsNoMoreCallbacks() throws Exception {
    RecordingListener closed = new RecordingListener();
    RecordingListener open = new RecordingListener();
    ClientWatcher watcher = client.watch().watch(WatchSpec.of("a"), closed);
    client.watch().watch(WatchSpec.of("b"), open);
    var stream = stream(first);
    takeCreateRequest(stream);
    takeCreateRequest(stream);
    stream.responses().onNext(created(0, 9));
    stream.responses().onNext(created(1, 9));
    assertThat(watcher.created().get()).isEqualTo(9);

    watcher.close();

    assertThat(cancelledId(stream)).isZero();
    stream.responses().onNext(events(0, 10).build());
    stream.responses().onNext(events(1, 11).build());
    assertThat(open.next()).isEqualTo(List.of(11L));
    assertThat(closed.calls).isEmpty();
  }

  @Test
  void progressRequest_isSentOnStream() throws Exception {
    client.watch().watch(WatchSpec.of("a"), new RecordingListener());
    var stream = stream(first);
    takeCreateRequest(stream);

    client.watch().requestProgress();

    assertThat(stream.next().hasProgressRequest()).isTrue();
  }

  @Test
  void slowListener_isPausedAtLimitAndResumed_withoutBlockingOthers() throws Exception {
    CountDownLatch release = new CountDownLatch(1);
    RecordingListener slow =
        new RecordingListener() {
          @Override
          public void onEvents(List<Event> events) {
            try {
              release.await();
            } catch (InterruptedException e) {
              Thread.currentThread().interrupt();
            }
            super.onEvents(events);
          }
        };
    RecordingListener quick = new RecordingListener();
    client.watch().watch(WatchSpec.of("a").from(1), slow);
    client.watch().watch(WatchSpec.of("b").from(1), quick);
    var stream = stream(first);
    takeCreateRequest(stream);
    takeCreateRequest(stream);
    stream.responses().onNext(created(0, 9));
    stream.responses().onNext(created(1, 9));
    int half = ClientWatcher.MAX_BUFFER_BYTES / 2;
    for (long revision : new long[] {2, 3, 4, 5}) {
      stream.responses().onNext(response(0, 9).addEvents(event(revision, half)).build());
    }
    stream.responses().onNext(events(1, 6).build());

    assertThat(quick.next()).isEqualTo(List.of(6L));
    assertThat(cancelledId(stream)).isZero();
    assertThat(stream.requests()).isEmpty();
    release.countDown();

    assertThat(takeCreateRequest(stream).getStartRevision())
        .as("events past the limit were not read")
        .isEqualTo(4);
    stream.responses().onNext(created(2, 9));
    stream.responses().onNext(events(2, 4, 5).build());
    assertThat(IntStream.range(0, 3).mapToObj(i -> nextCallback(slow)).toList())
        .containsExactly(List.of(2L), List.of(3L), List.of(4L, 5L));
  }

  private static Object nextCallback(RecordingListener listener) {
    try {
      return listener.next();
    } catch (InterruptedException e) {
      throw new AssertionError(e);
    }
  }

  @Test
  void listenerThrows_failsItsWatchWithThatException() throws Exception {
    RecordingListener recordingListener =
        new RecordingListener() {
          @Override
          public void onEvents(List<Event> events) {
            throw new IllegalStateException("no");
          }
        };
    client.watch().watch(WatchSpec.of("a").from(1), recordingListener);
    var stream = stream(first);
    takeCreateRequest(stream);
    stream.responses().onNext(created(0, 9));
    stream.responses().onNext(events(0, 2).build());

    assertThat(recordingListener.next())
        .isInstanceOfSatisfying(
            RpcException.class,
            error -> assertThat(error).hasCauseInstanceOf(IllegalStateException.class));
  }

  @Test
  void streamRejectedPermanently_failsAllWatches() throws Exception {
    RecordingListener recordingListener = new RecordingListener();
    client.watch().watch(WatchSpec.of("a"), recordingListener);
    stream(first)
        .responses()
        .onError(
            Status.UNAUTHENTICATED
                .withDescription("etcdserver: invalid auth token")
                .asRuntimeException());

    assertThat(recordingListener.next())
        .isInstanceOfSatisfying(
            RpcException.class,
            error -> assertThat(error.code()).isEqualTo(Status.Code.UNAUTHENTICATED));
    assertThat(second.watches).isEmpty();
  }

  static List<Throwable> uncheckedAndChecked() {
    return List.of(new AssertionError("no"), new IOException("no"));
  }

  @SuppressWarnings("unchecked") // throws a checked exception as Kotlin or Lombok would
  private static <T extends Throwable> void sneakyThrow(Throwable thrown) throws T {
    throw (T) thrown;
  }

  @ParameterizedTest
  @MethodSource("uncheckedAndChecked")
  void listenerThrowsErrorOrCheckedException_failsItsWatch(Throwable thrown) throws Exception {
    RecordingListener listener =
        new RecordingListener() {
          @Override
          public void onEvents(List<Event> events) {
            sneakyThrow(thrown);
          }
        };
    client.watch().watch(WatchSpec.of("a").from(1), listener);
    var stream = stream(first);
    takeCreateRequest(stream);

    stream.responses().onNext(created(0, 9));
    stream.responses().onNext(events(0, 2).build());

    assertThat((RpcException) listener.next()).cause().isSameAs(thrown);
  }

  @Test
  void openWatch_clientCloses_isTold() throws Exception {
    RecordingListener listener = new RecordingListener();
    client.watch().watch(WatchSpec.of("a"), listener);
    takeCreateRequest(stream(first));

    client.close();

    assertThat((RpcException) listener.next()).hasMessage("the client was closed");
  }

  @Test
  void closedClient_watchStarts_isTold() throws Exception {
    RecordingListener listener = new RecordingListener();
    client.close();

    client.watch().watch(WatchSpec.of("a"), listener);

    assertThat((RpcException) listener.next()).hasMessage("the client was closed");
  }

  /// Also records disconnects, as their messages, and reconnects.
  private static final class ConnectionListener extends RecordingListener {
    @Override
    public void onDisconnect(RpcException cause) {
      calls.add(String.valueOf(cause.getMessage()));
    }

    @Override
    public void onReconnect() {
      calls.add("reconnected");
    }
  }

  @Test
  void nothingListens_watchStarts_reportsOneDisconnectAndThenReconnects() throws Exception {
    String endpoint = first.endpoint();
    int port = first.port();
    first.close();
    ConnectionListener listener = new ConnectionListener();
    try (RpcClient single = RpcClient.of(endpoint)) {
      single.watch().watch(WatchSpec.of("a"), listener);

      assertThat((String) listener.next()).contains(endpoint, "Connection refused");
      first = ScriptedServer.startOnPort(port);
      stream(first).responses().onNext(created(0, 9));
      assertThat(listener.next()).isEqualTo("reconnected");
    }
  }

  @Test
  @Tag("slow")
  void endpointAcceptsButNeverResponds_watchStarts_reportsItAndFailsOver() throws Exception {
    ConnectionListener listener = new ConnectionListener();
    try (ServerSocket silent = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
        RpcClient other = RpcClient.of("127.0.0.1:" + silent.getLocalPort(), second.endpoint())) {
      other.watch().watch(WatchSpec.of("a"), listener);

      assertThat(listener.next())
          .isEqualTo("http://127.0.0.1:" + silent.getLocalPort() + ": timed out connecting");
      takeCreateRequest(stream(second));
    }
  }

  /// Returns the next request that is not one of the periodic progress requests.
  private static WatchCreateRequest skipToCreateRequest(
      ScriptedServer.Stream<WatchRequest, WatchResponse> stream) throws InterruptedException {
    WatchRequest request = stream.next();
    return request.hasProgressRequest() ? skipToCreateRequest(stream) : request.getCreateRequest();
  }

  @Test
  void trackedProgress_serverResponds_advancesResumePoint() throws Exception {
    RecordingListener listener = new RecordingListener();
    try (RpcClient tracking = RpcClient.builder(first.endpoint()).trackWatchProgress().build()) {
      tracking.watch().watch(WatchSpec.of("k").from(3), listener);
      var before = stream(first);
      skipToCreateRequest(before);
      before.responses().onNext(created(0, 9));
      assertThat(before.next().hasProgressRequest()).isTrue();

      before.responses().onNext(response(-1, 60).build());
      assertThat(listener.next()).isEqualTo("progress 60");
      before.responses().onError(Status.UNAVAILABLE.asRuntimeException());

      assertThat(skipToCreateRequest(stream(first)).getStartRevision()).isEqualTo(61);
    }
  }

  @Test
  void trackedProgress_oldEtcdRespondsAheadOfEvents_skipsNoEvent() throws Exception {
    RecordingListener listener = new RecordingListener();
    try (RpcClient tracking = RpcClient.builder(first.endpoint()).trackWatchProgress().build()) {
      tracking.watch().watch(WatchSpec.of("k").from(3), listener);
      var before = stream(first);
      assertThat(before.next().hasProgressRequest()).isTrue();
      before.responses().onNext(response(-1, 60).build());
      before.responses().onNext(created(0, 60));

      before.responses().onNext(response(-1, 60).build());
      before.responses().onError(Status.UNAVAILABLE.asRuntimeException());

      assertThat(skipToCreateRequest(stream(first)).getStartRevision()).isEqualTo(3);
      assertThat(listener.calls).isEmpty();
    }
  }

  @Test
  void unorderedProgress_isConfirmedOnlyByLaterNotificationWithNoEventInBetween() throws Exception {
    RecordingListener listener = new RecordingListener();
    ClientWatcher watcher =
        new ClientWatcher(client.watch(), Runnable::run, WatchSpec.of("k").from(3), listener);

    client
        .watch()
        .runInSyncContext(() -> {
          watcher.onUnorderedProgress(response(-1, 50).getHeader(), TimeUnit.SECONDS.toNanos(1));
          watcher.onUnorderedProgress(response(-1, 55).getHeader(), TimeUnit.SECONDS.toNanos(2));
          watcher.onResponse(events(0, 7).build());
          watcher.onUnorderedProgress(response(-1, 60).getHeader(), TimeUnit.SECONDS.toNanos(10));
          watcher.onUnorderedProgress(response(-1, 70).getHeader(), TimeUnit.SECONDS.toNanos(20));
        });

    assertThat(listener.calls).containsExactly(List.of(7L), "progress 60");
  }
}
