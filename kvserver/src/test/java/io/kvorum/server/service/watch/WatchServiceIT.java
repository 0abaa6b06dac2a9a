package io.kvorum.server.service.watch;

import static io.kvorum.server.service.watch.WatchTestClient.UNBOUNDED;
import static io.kvorum.server.service.watch.WatchTestClient.key;
import static io.kvorum.server.service.watch.WatchTestClient.range;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.kvorum.mvcc.KeyRange;
import io.kvorum.mvcc.watch.WatchLimits;
import io.kvorum.proto.etcd.ResponseHeader;
import io.kvorum.proto.etcd.WatchCreateRequest;
import io.kvorum.proto.etcd.WatchResponse;
import io.kvorum.proto.mvcc.Event;
import io.kvorum.proto.mvcc.KeyValue;
import io.kvorum.replica.auth.AuthRecords;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests watches over a real connection (spec/api.md §3.3). Case numbers refer to spec/api.md §8.
class WatchServiceIT {
  private static final String LARGE = "x".repeat(1 << 20);
  private static final int FRAGMENT_BYTES = 2 << 20;

  @TempDir private Path directory;
  private WatchTestMember member;
  private ManagedChannel channel;

  @BeforeEach
  void open() throws IOException {
    member = new WatchTestMember(directory, Duration.ofMinutes(10));
    channel = member.connect();
  }

  @AfterEach
  void close() {
    channel.shutdownNow();
    member.close();
  }

  private WatchTestClient stream() {
    return new WatchTestClient(channel, UNBOUNDED);
  }

  private WatchTestClient openWatch(WatchCreateRequest.Builder create) throws InterruptedException {
    WatchTestClient client = stream();
    client.create(create);
    assertThat(client.next().getCreated()).isTrue();
    return client;
  }

  private static ResponseHeader header(long revision) {
    return ResponseHeader.newBuilder()
        .setClusterId(WatchTestMember.CLUSTER_ID)
        .setMemberId(WatchTestMember.MEMBER_ID)
        .setRevision(revision)
        .setRaftTerm(WatchTestMember.TERM)
        .build();
  }

  private static KeyValue.Builder keyValue(
      String key, String value, long create, long mod, long version) {
    return KeyValue.newBuilder()
        .setKey(ByteString.copyFromUtf8(key))
        .setValue(ByteString.copyFromUtf8(value))
        .setCreateRevision(create)
        .setModRevision(mod)
        .setVersion(version);
  }

  private static Event put(KeyValue.Builder keyValue) {
    return Event.newBuilder().setKv(keyValue).build();
  }

  // Cases 1, 25: the responses equal the encoded messages of the API.
  @Test
  void freshStore_putAndDelete_eventsHaveExpectedFields() throws InterruptedException {
    WatchTestClient client = stream();
    client.create(key("k"));
    assertThat(client.next())
        .isEqualTo(WatchResponse.newBuilder().setHeader(header(1)).setCreated(true).build());

    member.put("k", "v");
    member.delete("k");

    assertThat(client.next())
        .isEqualTo(
            WatchResponse.newBuilder()
                .setHeader(header(2))
                .addEvents(put(keyValue("k", "v", 2, 2, 1)))
                .build());
    KeyValue tombstone =
        KeyValue.newBuilder().setKey(ByteString.copyFromUtf8("k")).setModRevision(3).build();
    assertThat(client.next())
        .isEqualTo(
            WatchResponse.newBuilder()
                .setHeader(header(3))
                .addEvents(Event.newBuilder().setType(Event.EventType.DELETE).setKv(tombstone))
                .build());
  }

  /// No reauthorization is triggered here; the event alone closes the stream.
  @Test
  void permissionRevoked_eventWithheld_closesTheStream() throws Exception {
    WatchTestClient client = openWatch(key("k"));

    member.apply(new AuthRecords()::store); // enables auth; the client is anonymous
    member.put("k", "secret");

    Status end = client.awaitClose();
    assertThat(end.getCode()).isEqualTo(Status.Code.UNAVAILABLE);
    assertThat(end.getDescription()).isEqualTo("etcdserver: user name is empty");
  }

  @Test
  void watchFromTheCompactedRevision_prevKvRequested_isOmittedOnlyThere() throws Exception {
    member.put("k", "1");
    long compacted = member.put("k", "2");
    member.put("k", "3");
    member.compact(compacted);

    WatchTestClient client = openWatch(key("k").setPrevKv(true).setStartRevision(compacted));

    assertThat(client.next().getEventsList()).map(Event::hasPrevKv).containsExactly(false, true);
  }

  // Cases 15, 22.
  @Test
  void twoWatchersOfOneKey_onlyOneRequestsPrevKv_onlyThatOneGetsIt() throws InterruptedException {
    member.put("k", "");
    WatchTestClient client = stream();
    client.create(key("k").setPrevKv(true));
    client.create(key("k"));
    client.next();
    client.next();

    member.put("k", "2");

    Event with = client.next().getEvents(0);
    WatchResponse without = client.next();
    assertThat(with.hasPrevKv()).isTrue();
    assertThat(with.getPrevKv()).isEqualTo(keyValue("k", "", 2, 2, 1).build());
    assertThat(without.getWatchId()).isEqualTo(1);
    assertThat(without.getEvents(0).hasPrevKv()).isFalse();
  }

  // Cases 19, 31.
  @Test
  void rejectedCreates_areServedInOrderWithTheirReason() throws InterruptedException {
    WatchTestClient client = stream();
    client.create(key("k").setWatchId(3));
    client.create(key("k").setStartRevision(-1));
    client.create(range("k", "k"));
    client.create(key("k").setWatchId(3));
    client.sendEmptyRequest();
    client.create(key("k"));

    List<WatchResponse> responses = new ArrayList<>();
    for (int i = 0; i < 5; i++) {
      responses.add(client.next());
    }

    assertThat(responses).allMatch(WatchResponse::getCreated);
    assertThat(responses.stream().map(WatchResponse::getWatchId))
        .containsExactly(3L, -1L, -1L, -1L, 0L);
    assertThat(responses.stream().map(WatchResponse::getCanceled))
        .containsExactly(false, true, true, true, false);
    assertThat(responses.stream().map(WatchResponse::getCancelReason))
        .containsExactly(
            "",
            "etcdserver: mvcc: required revision has been compacted",
            "mvcc: watcher range is empty",
            "mvcc: duplicate watch ID provided on the WatchStream",
            "");
    assertThat(responses).allMatch(response -> response.getHeader().getRevision() == 1);
    assertThat(responses).allMatch(response -> response.getCompactRevision() == 0);
  }

  // Case 21.
  @Test
  void emptyKeyAndOpenEnd_watched_seesEverything() throws InterruptedException {
    WatchTestClient client = openWatch(range("", "\0"));

    member.put("\0", "v");
    member.put("\uffff", "v");

    assertThat(client.next().getHeader().getRevision()).isEqualTo(2);
    assertThat(client.next().getHeader().getRevision()).isEqualTo(3);
  }

  // Case 24.
  @Test
  void transaction_watchedLiveAndFromHistory_isOneOrderedResponse() throws InterruptedException {
    WatchTestClient live = openWatch(range("k", "l"));
    member.write(txn -> {
      txn.put(ByteString.copyFromUtf8("k2"), ByteString.EMPTY, 0);
      txn.put(ByteString.copyFromUtf8("k1"), ByteString.EMPTY, 0);
      txn.deleteRange(KeyRange.single(ByteString.copyFromUtf8("k2")));
    });
    WatchTestClient late = openWatch(range("k", "l").setStartRevision(2));

    assertThat(live.next().getEventsList())
        .hasSize(3)
        .isEqualTo(late.next().getEventsList())
        .extracting(event -> event.getKv().getKey().toStringUtf8())
        .containsExactly("k2", "k1", "k2");
  }

  // Case 26.
  @Test
  void knownAndUnknownFilter_eventsOccur_onlyTheKnownOneApplies() throws InterruptedException {
    WatchTestClient client =
        openWatch(key("k").addFilters(WatchCreateRequest.FilterType.NOPUT).addFiltersValue(17));

    member.put("k", "v");
    member.delete("k");

    assertThat(client.next().getEvents(0).getType()).isEqualTo(Event.EventType.DELETE);
  }

  @Test
  void watchFromCompactedRevision_created_isThenCanceledWithTheCompactRevision()
      throws InterruptedException {
    member.put("k", "1");
    member.put("k", "2");
    member.compact(3);
    WatchTestClient client = stream();
    client.create(key("k").setStartRevision(2));

    assertThat(client.next())
        .isEqualTo(WatchResponse.newBuilder().setHeader(header(3)).setCreated(true).build());
    assertThat(client.next())
        .isEqualTo(
            WatchResponse.newBuilder()
                .setHeader(header(0))
                .setCanceled(true)
                .setCompactRevision(3)
                .build());
    client.cancel(0);
    assertThat(client.next())
        .isEqualTo(WatchResponse.newBuilder().setHeader(header(3)).setCanceled(true).build());
  }

  // Cases 27, 28.
  @Test
  void progressRequested_withOrWithoutWatchers_respondsOncePerStream() throws InterruptedException {
    WatchTestClient client = stream();
    client.requestProgress();
    client.create(key("k"));
    assertThat(client.next().getCreated()).isTrue();
    member.put("other", "v");

    client.requestProgress();

    assertThat(client.next())
        .isEqualTo(WatchResponse.newBuilder().setHeader(header(2)).setWatchId(-1).build());
  }

  // Case 29.
  @Test
  void idleWatcher_intervalElapses_getsProgressWithItsId(@TempDir Path other)
      throws InterruptedException, IOException {
    try (WatchTestMember eager = new WatchTestMember(other, Duration.ofMillis(20))) {
      ManagedChannel connection = eager.connect();
      WatchTestClient client = new WatchTestClient(connection, UNBOUNDED);
      client.create(key("k"));
      client.create(key("k").setProgressNotify(true));
      client.next();
      client.next();

      WatchResponse first = client.next();
      WatchResponse second = client.next();

      connection.shutdownNow();
      assertThat(first)
          .isEqualTo(WatchResponse.newBuilder().setHeader(header(1)).setWatchId(1).build())
          .isEqualTo(second);
    }
  }

  @Test
  void clientHalfCloses_keyWritten_eventStillArrives() throws InterruptedException {
    WatchTestClient client = openWatch(key("k"));
    client.halfClose();

    member.put("k", "v");

    assertThat(client.next().getEventsCount()).isEqualTo(1);
  }

  // Case 32. The event loop handles the cancellation before the next call on the same connection.
  @Test
  void clientDisconnects_nextStreamOpens_oldWatchersAreRemoved() throws InterruptedException {
    WatchTestClient first = stream();
    for (int i = 0; i < 100; i++) {
      first.create(key("k").setStartRevision(i % 2));
    }
    first.next();
    first.disconnect();

    openWatch(key("k"));

    assertThat(member.hub().stats().streams()).isEqualTo(1);
    assertThat(member.hub().stats().watchers()).isEqualTo(1);
  }

  // Case 34.
  @Test
  void largeCatchUp_withoutFragments_arrivesInOneResponse() throws InterruptedException {
    for (int i = 0; i < 3; i++) {
      member.put("k" + i, LARGE);
    }
    WatchTestClient client = openWatch(range("k", "l").setStartRevision(2));

    WatchResponse response = client.next();

    assertThat(response.getEventsCount()).isEqualTo(3);
    assertThat(response.getSerializedSize()).isGreaterThan(FRAGMENT_BYTES);
    assertThat(response.getFragment()).isFalse();
  }

  // Case 34.
  @Test
  void largeCatchUp_withFragments_fragmentsAreContiguousAndComplete() throws InterruptedException {
    for (int i = 0; i < 3; i++) {
      member.put("k" + i, LARGE);
    }
    WatchTestClient client = stream();
    client.create(range("k", "l").setStartRevision(2).setFragment(true));
    client.create(key("k1").setStartRevision(2));
    client.next();
    client.next();

    List<WatchResponse> fragments = new ArrayList<>();
    List<Event> events = new ArrayList<>();
    while (events.size() < 3) {
      fragments.add(client.next());
      events.addAll(fragments.getLast().getEventsList());
    }

    assertThat(fragments.stream().map(WatchResponse::getFragment))
        .containsExactly(true, true, false);
    assertThat(fragments).allMatch(piece -> piece.getWatchId() == 0);
    assertThat(fragments).allMatch(piece -> piece.getHeader().equals(header(4)));
    assertThat(fragments).allMatch(piece -> piece.getSerializedSize() < FRAGMENT_BYTES);
    assertThat(events.stream().map(event -> event.getKv().getModRevision()))
        .containsExactly(2L, 3L, 4L);
  }

  // Case 33.
  @Test
  void slowConsumer_writesAndCompactionContinue_catchesUpOrIsCanceled()
      throws InterruptedException {
    WatchTestClient reader = openWatch(range("k", "l"));
    WatchTestClient stalled = new WatchTestClient(channel, 1);
    stalled.create(range("k", "l"));
    stalled.next();
    WatchTestClient lost = new WatchTestClient(channel, 1);
    lost.create(range("k", "l"));
    lost.next();
    String value = "x".repeat(10_000);
    int writes = 4_000;
    for (int i = 0; i < writes; i++) {
      member.put("k" + i % 10, value);
      assertThat(member.hub().ringBytes())
          .isLessThanOrEqualTo(WatchLimits.DEFAULT.ring().maxBytes());
    }
    assertConsecutiveEvents(reader, 2, writes);
    assertThat(member.hub().stats().slowWatchers()).isEqualTo(2);
    assertThat(member.hub().stats().pendingEvents()).isLessThanOrEqualTo(2_000);

    stalled.request(UNBOUNDED);
    assertConsecutiveEvents(stalled, 2, writes);

    member.compact(writes);
    lost.request(UNBOUNDED);
    long next = 2;
    WatchResponse response = lost.next();
    while (!response.getCanceled()) {
      next = assertConsecutiveRevisions(response, next);
      response = lost.next();
    }
    assertThat(response.getCompactRevision()).isEqualTo(writes);
    assertThat(next).isBetween(3L, (long) writes);
    assertThat(member.hub().stats().slowWatchers()).isZero();
  }

  private static void assertConsecutiveEvents(WatchTestClient client, long first, int count)
      throws InterruptedException {
    long next = first;
    while (next < first + count) {
      next = assertConsecutiveRevisions(client.next(), next);
    }
  }

  /// Checks that the events have consecutive revisions, and returns the revision after them.
  private static long assertConsecutiveRevisions(WatchResponse response, long first) {
    long next = first;
    for (Event event : response.getEventsList()) {
      assertThat(event.getKv().getModRevision()).isEqualTo(next);
      next++;
    }
    return next;
  }

  @Test
  void tenThousandWatchersAndManyStreams_keysWritten_eachGetsItsEventsOnce()
      throws InterruptedException {
    int watchers = 10_000;
    WatchTestClient busy = stream();
    for (int i = 0; i < watchers; i++) {
      busy.create(i % 2 == 0 ? key("k" + i % 100) : range("k", "l").setPrevKv(true));
    }
    for (int i = 0; i < watchers; i++) {
      assertThat(busy.next().getWatchId()).isEqualTo(i);
    }
    List<WatchTestClient> others = new ArrayList<>();
    for (int i = 0; i < 500; i++) {
      others.add(openWatch(key("k2")));
    }

    for (int i = 0; i < 10; i++) {
      member.put("k" + i, "v");
    }

    Map<Long, Integer> received = new HashMap<>();
    int expected = 10 * watchers / 2 + 5 * 100;
    for (int events = 0; events < expected; ) {
      WatchResponse response = busy.next();
      received.merge(response.getWatchId(), response.getEventsCount(), Integer::sum);
      events += response.getEventsCount();
    }
    for (WatchTestClient other : others) {
      assertThat(other.next().getEvents(0).getKv().getModRevision()).isEqualTo(4);
    }
    assertThat(received).hasSize(watchers / 2 + 5 * 100);
    assertThat(received.get(1L)).isEqualTo(10);
    assertThat(received.get(2L)).isEqualTo(1);
    assertThat(busy.hasMore()).isFalse();
    assertThat(member.hub().stats().watchers()).isEqualTo(watchers + 500);
  }
}
