package io.kvorum.server.service.watch;

import static io.kvorum.server.service.watch.WatchTestClient.UNBOUNDED;
import static io.kvorum.server.service.watch.WatchTestClient.key;
import static io.kvorum.server.service.watch.WatchTestClient.range;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.kvorum.mvcc.KeyRange;
import io.kvorum.mvcc.WriteTxn;
import io.kvorum.proto.etcd.WatchCreateRequest;
import io.kvorum.proto.etcd.WatchResponse;
import io.kvorum.proto.mvcc.Event;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Sends a large revision over a real connection, bypassing gRPC's buffers (decision 9). Also
/// verifies the assumptions that [io.kvorum.server.transport.net.CallStream] makes about grpc-java
/// and Netty.
@Tag("slow")
class LargeRevisionStreamingIT {
  private static final int KEYS = 20_000;
  private static final int FRAGMENT_BYTES = 2 << 20;
  private static final String VALUE = "v".repeat(200);

  @TempDir private Path directory;
  private WatchTestMember member;
  private ManagedChannel channel;

  @BeforeEach
  void open() throws Exception {
    member = new WatchTestMember(directory, Duration.ofMinutes(10));
    channel = member.connect();
    long _ =
        member.write(txn -> {
          for (int key = 0; key < KEYS; key++) {
            txn.put(bytes(name(key)), bytes(VALUE), 0);
          }
        });
  }

  @AfterEach
  void close() {
    channel.shutdownNow();
    member.close();
  }

  private static String name(int key) {
    return "k%06d".formatted(key);
  }

  private static ByteString bytes(String text) {
    return ByteString.copyFromUtf8(text);
  }

  private long deleteAll() {
    return member.write(txn -> txn.deleteRange(KeyRange.of(bytes("k"), bytes("l"))));
  }

  private WatchTestClient openWatch(WatchCreateRequest.Builder create, int initialDemand)
      throws InterruptedException {
    WatchTestClient client = new WatchTestClient(channel, initialDemand);
    client.create(create);
    assertThat(client.next().getCreated()).isTrue();
    return client;
  }

  private static void assertAllDeleted(List<Event> events, long revision, boolean withPrevKv) {
    assertThat(events).hasSize(KEYS);
    for (int key = 0; key < KEYS; key++) {
      Event event = events.get(key);
      assertThat(event.getType()).isEqualTo(Event.EventType.DELETE);
      assertThat(event.getKv().getKey()).isEqualTo(bytes(name(key)));
      assertThat(event.getKv().getModRevision()).isEqualTo(revision);
      assertThat(event.hasPrevKv()).isEqualTo(withPrevKv);
    }
  }

  @Test
  void allKeysDeleted_watchersOnOneStream_eachGetsOneResponsePerItsOptions() throws Exception {
    WatchTestClient client = openWatch(range("k", "l"), UNBOUNDED);
    client.create(range("k", "l").setPrevKv(true));
    client.create(key(name(7)));
    client.next();
    client.next();

    long revision = deleteAll();
    member.put("k", "after");

    List<WatchResponse> responses = new ArrayList<>();
    for (int i = 0; i < 5; i++) {
      responses.add(client.next());
    }
    assertThat(responses).allMatch(response -> !response.getFragment());
    for (WatchResponse response : responses.subList(0, 3)) {
      assertThat(response.getHeader().getRevision()).isEqualTo(revision);
      if (response.getWatchId() == 2) {
        assertThat(response.getEventsList()).hasSize(1);
      } else {
        assertAllDeleted(response.getEventsList(), revision, response.getWatchId() == 1);
      }
    }
    assertThat(responses.subList(3, 5)).allMatch(response -> response.getEventsCount() == 1);
  }

  @Test
  void allKeysDeleted_fragmentsAllowed_arriveInFragmentsBelowTheLimit() throws Exception {
    WatchTestClient client =
        openWatch(range("k", "l").setPrevKv(true).setFragment(true), UNBOUNDED);

    long revision = deleteAll();

    List<Event> events = new ArrayList<>();
    WatchResponse response = client.next();
    while (response.getFragment()) {
      assertThat(response.getSerializedSize()).isLessThan(FRAGMENT_BYTES);
      events.addAll(response.getEventsList());
      response = client.next();
    }
    assertThat(events).isNotEmpty();
    events.addAll(response.getEventsList());
    assertAllDeleted(events, revision, true);
  }

  @Test
  void requestsDuringLargeRevision_sent_areServedAfterIt() throws Exception {
    WatchTestClient client = openWatch(range("k", "l").setPrevKv(true), 1);
    deleteAll();
    member.awaitSentEvents(KEYS);
    client.create(key("other"));
    client.cancel(0);

    client.request(UNBOUNDED);

    assertThat(client.next().getEventsCount()).isEqualTo(KEYS);
    assertThat(client.next().getCreated()).isTrue();
    assertThat(client.next().getCanceled()).isTrue();
  }

  @Test
  void largeRevisionBeingSent_historyCompacted_isFullyDelivered() throws Exception {
    member.keepUndoWindow(true);
    WatchTestClient client = openWatch(range("k", "l").setPrevKv(true), 1);
    long revision = deleteAll();
    member.awaitSentEvents(KEYS);
    member.put("other", "");
    member.compact(revision + 1);

    client.request(UNBOUNDED);

    assertAllDeleted(client.next().getEventsList(), revision, true);
    member.awaitNoOpenReads();
  }

  @Test
  void upToDateWatchers_largeDeleteIsCompactedAtOnce_noneIsCanceled() throws Exception {
    member.keepUndoWindow(true);
    WatchTestClient deleted = openWatch(range("k", "l").setPrevKv(true), UNBOUNDED);
    WatchTestClient other = openWatch(key("other"), UNBOUNDED);

    member.apply(batch -> {
      WriteTxn delete = batch.beginWrite();
      delete.deleteRange(KeyRange.of(bytes("k"), bytes("l")));
      delete.end();
      WriteTxn put = batch.beginWrite();
      put.put(bytes("other"), bytes("v"), 0);
      batch.compact(put.end());
    });

    assertAllDeleted(deleted.next().getEventsList(), 3, true);
    assertThat(other.next().getEventsCount()).isOne();
    WatchTestClient late = openWatch(key("other").setStartRevision(3), UNBOUNDED);
    assertThat(late.next().getCompactRevision()).isEqualTo(4);
  }

  @Test
  void slowConsumer_previousValuesAreDropped_endsWithARetryableStatusAndCanResume()
      throws Exception {
    for (int key = 0; key < 30; key++) {
      member.put("large" + key, "v".repeat(1 << 20));
    }
    WatchCreateRequest.Builder large = range("large", "largf").setPrevKv(true);
    WatchTestClient stalled = openWatch(large, 1);
    long revision =
        member.write(txn -> txn.deleteRange(KeyRange.of(bytes("large"), bytes("largf"))));
    member.awaitSentEvents(30);

    member.compact(revision);
    stalled.request(UNBOUNDED);

    assertThat(stalled.awaitClose().getCode()).isEqualTo(Status.Code.UNAVAILABLE);
    WatchTestClient resumed = openWatch(large.setStartRevision(revision), UNBOUNDED);
    assertThat(resumed.next().getEventsList()).hasSize(30).noneMatch(Event::hasPrevKv);
  }

  @Test
  void largeRevisionIsTheCompactedOne_watchedFromThere_hasNoPrevKvs() throws Exception {
    long revision = deleteAll();
    member.compact(revision);

    WatchTestClient all =
        openWatch(range("k", "l").setPrevKv(true).setStartRevision(revision), UNBOUNDED);
    WatchTestClient one =
        openWatch(key(name(7)).setPrevKv(true).setStartRevision(revision), UNBOUNDED);

    assertAllDeleted(all.next().getEventsList(), revision, false);
    assertThat(one.next().getEventsList()).map(Event::hasPrevKv).containsExactly(false);
  }

  @Test
  void largeRevisionBeingSent_clientDisconnects_leaksNoReads() throws Exception {
    WatchTestClient client = openWatch(range("k", "l").setPrevKv(true), 1);
    deleteAll();
    member.awaitSentEvents(KEYS);

    client.disconnect();

    member.awaitNoOpenReads();
  }
}
