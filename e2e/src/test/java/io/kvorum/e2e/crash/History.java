package io.kvorum.e2e.crash;

import com.google.protobuf.ByteString;
import io.grpc.Channel;
import io.grpc.stub.StreamObserver;
import io.kvorum.e2e.Values;
import io.kvorum.proto.etcd.KVGrpc;
import io.kvorum.proto.etcd.PutRequest;
import io.kvorum.proto.etcd.RangeRequest;
import io.kvorum.proto.etcd.WatchCreateRequest;
import io.kvorum.proto.etcd.WatchGrpc;
import io.kvorum.proto.etcd.WatchRequest;
import io.kvorum.proto.etcd.WatchResponse;
import io.kvorum.proto.mvcc.Event;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;

/// Reads a server's history in two ways that must agree: by watching from the compacted revision,
/// and by reading each changed key at its revision.
final class History {
  private static final ByteString ALL = ByteString.copyFrom(new byte[1]);

  private History() {}

  /// Returns all changes from revision `from` up to the server's current revision.
  static Map<Long, List<WriteJournal.Change>> read(Channel channel, long from)
      throws InterruptedException {
    KVGrpc.KVBlockingStub kv = KVGrpc.newBlockingStub(channel);
    long currentRevision = revision(kv);
    Map<Long, List<WriteJournal.Change>> history = new TreeMap<>();
    BlockingQueue<WatchResponse> responses = new LinkedBlockingQueue<>();
    StreamObserver<WatchRequest> requests =
        WatchGrpc.newStub(channel)
            .withMaxInboundMessageSize(Integer.MAX_VALUE)
            .watch(new Collector(responses));
    requests.onNext(
        WatchRequest.newBuilder()
            .setCreateRequest(
                WatchCreateRequest.newBuilder().setKey(ALL).setRangeEnd(ALL).setStartRevision(from))
            .build());
    long reached = 1;
    while (reached < currentRevision) {
      WatchResponse response = responses.poll(30, TimeUnit.SECONDS);
      if (response == null) {
        throw new IllegalStateException(
            "no event after revision " + reached + " of " + currentRevision);
      }
      for (Event event : response.getEventsList()) {
        reached = event.getKv().getModRevision();
        history.computeIfAbsent(reached, _ -> new ArrayList<>()).add(change(event));
      }
    }
    requests.onCompleted();
    return history;
  }

  /// Reads each changed key at the revision of its change and returns the mismatches.
  static List<String> differencesAtEachRevision(
      Channel channel, Map<Long, List<WriteJournal.Change>> history) {
    KVGrpc.KVBlockingStub kv = KVGrpc.newBlockingStub(channel);
    List<String> mismatches = new ArrayList<>();
    history.forEach((revision, changes) -> {
      for (WriteJournal.Change change : changes) {
        var found =
            kv.range(
                RangeRequest.newBuilder()
                    .setKey(ByteString.copyFromUtf8(change.key()))
                    .setRevision(revision)
                    .setSerializable(true)
                    .build());
        String value = found.getKvsCount() == 0 ? "" : Values.labelOf(found.getKvs(0).getValue());
        if (!value.equals(change.value())) {
          mismatches.add("at revision %d: %s is %s".formatted(revision, change, value));
        }
      }
    });
    return mismatches;
  }

  /// Returns the live keys and their values at a revision.
  static Map<String, String> stateAt(Channel channel, long revision) {
    Map<String, String> state = new TreeMap<>();
    KVGrpc.newBlockingStub(channel)
        .withMaxInboundMessageSize(Integer.MAX_VALUE)
        .range(RangeRequest.newBuilder().setKey(ALL).setRangeEnd(ALL).setRevision(revision).build())
        .getKvsList()
        .forEach(kv -> state.put(kv.getKey().toStringUtf8(), Values.labelOf(kv.getValue())));
    return state;
  }

  static long revision(KVGrpc.KVBlockingStub kv) {
    return kv.range(RangeRequest.newBuilder().setKey(ALL).setCountOnly(true).build())
        .getHeader()
        .getRevision();
  }

  /// Writes a key, to verify that the server accepts writes after a crash.
  static long probe(Channel channel, WriteJournal.Change change) {
    return KVGrpc.newBlockingStub(channel)
        .put(
            PutRequest.newBuilder()
                .setKey(ByteString.copyFromUtf8(change.key()))
                .setValue(Values.of(change.value()))
                .build())
        .getHeader()
        .getRevision();
  }

  private static WriteJournal.Change change(Event event) {
    String key = event.getKv().getKey().toStringUtf8();
    return event.getType() == Event.EventType.DELETE
        ? new WriteJournal.Change(key, "", true)
        : new WriteJournal.Change(key, Values.labelOf(event.getKv().getValue()), false);
  }

  private record Collector(BlockingQueue<WatchResponse> responses)
      implements StreamObserver<WatchResponse> {
    @Override
    public void onNext(WatchResponse response) {
      responses.add(response);
    }

    @Override
    public void onError(Throwable error) {
      // The reader times out and reports how far it got.
    }

    @Override
    public void onCompleted() {
      // The server closes the stream only after the client does.
    }
  }
}
