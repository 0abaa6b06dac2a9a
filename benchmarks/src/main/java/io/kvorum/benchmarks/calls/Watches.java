package io.kvorum.benchmarks.calls;

import static io.kvorum.benchmarks.calls.Call.Scope.CONCURRENT;
import static io.kvorum.benchmarks.calls.Call.Scope.SERIAL;
import static io.kvorum.benchmarks.calls.Check.EXACT;
import static io.kvorum.benchmarks.calls.Check.UNORDERED;
import static io.kvorum.benchmarks.calls.Check.WITHOUT_REVISIONS;

import com.google.protobuf.ByteString;
import io.kvorum.benchmarks.calls.GrpcClient.Exchange;
import io.kvorum.proto.etcd.KVGrpc;
import io.kvorum.proto.etcd.PutRequest;
import io.kvorum.proto.etcd.WatchCreateRequest;
import io.kvorum.proto.etcd.WatchGrpc;
import io.kvorum.proto.etcd.WatchRequest;
import io.kvorum.proto.etcd.WatchResponse;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.random.RandomGenerator;
import java.util.stream.IntStream;

/// The calls that watch keys.
record Watches(Store store, Store.Revisions revisions) {
  /// Returns those that only read.
  List<Call> resuming() {
    Keys quiet = store.quiet;
    return List.of(
        Call.of(
            "watch, created and canceled",
            CONCURRENT,
            EXACT,
            (client, random) -> watch(client, List.of(one(quiet.anyKey(random))), 0)),
        Call.of(
            "watch resumes, with 200 events",
            CONCURRENT,
            EXACT,
            (client, _) ->
                watch(
                    client,
                    List.of(all(quiet).setStartRevision(revisions.last() - quiet.count() + 1)),
                    quiet.count())),
        Call.of(
            "watch of a quiet prefix resumes behind the large writes",
            SERIAL,
            EXACT,
            (client, _) ->
                watch(
                    client,
                    List.of(all(quiet).setStartRevision(revisions.beforeBusy())),
                    quiet.count())),
        Call.of(
            "watch of a hot key resumes, with previous values",
            SERIAL,
            EXACT,
            (client, random) ->
                watch(
                    client,
                    List.of(
                        one(store.hot.anyKey(random))
                            .setPrevKv(true)
                            .setStartRevision(revisions.midHot() + 1)),
                    Store.HOT_VERSIONS / 2)),
        Call.of(
            "watches of 200 quiet keys resume, each on its stream",
            SERIAL,
            EXACT,
            this::resumeOnOwnStreams),
        Call.of(
            "watches of 200 quiet keys resume on one stream",
            SERIAL,
            UNORDERED,
            (client, random) -> watch(client, quietKeys(random), quiet.count())));
  }

  /// Returns those that write.
  List<Call> live() {
    return List.of(
        Call.of(
            "watch, a put, and its event",
            CONCURRENT,
            WITHOUT_REVISIONS,
            (client, random) -> putAndWatch(client, 1, random)),
        Call.of(
            "100 watches, a put, and its events",
            SERIAL,
            Check.SUCCESS,
            (client, random) -> putAndWatch(client, 100, random)));
  }

  private static WatchCreateRequest.Builder one(ByteString key) {
    return WatchCreateRequest.newBuilder().setKey(key);
  }

  private static WatchCreateRequest.Builder all(Keys keys) {
    return one(keys.first()).setRangeEnd(keys.end());
  }

  private List<WatchCreateRequest.Builder> quietKeys(RandomGenerator random) {
    long lastStart = revisions.last() - store.quiet.count();
    return IntStream.range(0, store.quiet.count())
        .mapToObj(i ->
            one(store.quiet.key(i))
                .setStartRevision(random.nextLong(revisions.beforeBusy(), lastStart)))
        .toList();
  }

  private List<Response<WatchResponse>> resumeOnOwnStreams(
      GrpcClient client, RandomGenerator random) throws InterruptedException {
    var streams = quietKeys(random).stream().map(watch -> open(client, List.of(watch))).toList();
    List<Response<WatchResponse>> responses = new ArrayList<>();
    for (var stream : streams) {
      try (stream) {
        responses.addAll(receive(stream, 1, 1));
      }
    }
    return responses;
  }

  private List<Response<WatchResponse>> putAndWatch(
      GrpcClient client, int watchers, RandomGenerator random) throws InterruptedException {
    PutRequest put = store.objects.put(random.nextInt(store.objects.count())).build();
    try (var stream = open(client, Collections.nCopies(watchers, one(put.getKey())))) {
      receive(stream, watchers, 0);
      client.call(KVGrpc.getPutMethod(), put);
      return receive(stream, 0, watchers);
    }
  }

  private static List<Response<WatchResponse>> watch(
      GrpcClient client, List<WatchCreateRequest.Builder> watches, int events)
      throws InterruptedException {
    try (var stream = open(client, watches)) {
      return receive(stream, watches.size(), events);
    }
  }

  private static Exchange<WatchRequest, WatchResponse> open(
      GrpcClient client, List<WatchCreateRequest.Builder> watches) {
    List<WatchRequest> requests =
        watches.stream()
            .map(watch -> WatchRequest.newBuilder().setCreateRequest(watch).build())
            .toList();
    var stream = client.open(WatchGrpc.getWatchMethod(), requests.getFirst());
    requests.stream().skip(1).forEach(stream::send);
    return stream;
  }

  /// Waits until that many watches have been created, and that many events have arrived.
  private static List<Response<WatchResponse>> receive(
      Exchange<WatchRequest, WatchResponse> stream, int watches, int events)
      throws InterruptedException {
    List<Response<WatchResponse>> responses = new ArrayList<>();
    for (int created = 0, received = 0; created < watches || received < events; ) {
      WatchResponse response = stream.receive().parse();
      if (response.getCanceled()) {
        throw new IllegalStateException("a watch was canceled: " + response);
      }
      created += response.getCreated() ? 1 : 0;
      received += response.getEventsCount();
      responses.add(() -> response);
    }
    return responses;
  }
}
