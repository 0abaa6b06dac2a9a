package io.kvorum.server.service.watch;

import static io.kvorum.server.service.watch.WatchTestClient.UNBOUNDED;
import static io.kvorum.server.service.watch.WatchTestClient.range;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.grpc.ManagedChannel;
import io.kvorum.mvcc.KeyRange;
import io.kvorum.proto.etcd.WatchCreateRequest;
import io.kvorum.proto.etcd.WatchCreateRequest.FilterType;
import io.kvorum.proto.etcd.WatchResponse;
import io.kvorum.proto.mvcc.Event;
import io.kvorum.proto.mvcc.KeyValue;
import io.kvorum.server.admission.HeldMemory;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Sends generated revisions of all sizes to watchers with all options, live and from the history,
/// and compares what arrives with a model. Without spare memory, pieces end anywhere.
class EventSourceIT {
  private static final int REVISIONS = 25;
  private static final int KEYS = 40;

  private final Map<String, KeyValue> live = new TreeMap<>();
  private final List<Event> history = new ArrayList<>();

  @ParameterizedTest
  @ValueSource(ints = {0, 1, 2, 3, 20, 21})
  void generatedRevisions_watchedWithAndWithoutSpareMemory_arriveWhole(
      int seed, @TempDir Path directory) throws Exception {
    SplittableRandom random = new SplittableRandom(seed);
    try (WatchTestMember member = new WatchTestMember(directory, Duration.ofMinutes(10));
        HeldMemory _ = HeldMemory.leaving(member.ledger(), seed * 200_000L)) {
      ManagedChannel channel = member.connect();
      List<WatchCreateRequest> requests = new ArrayList<>();
      List<WatchTestClient> clients = new ArrayList<>();
      for (int revision = 0; revision < REVISIONS; revision++) {
        if (revision % 4 == 0) {
          requests.add(randomWatch(random));
          clients.add(new WatchTestClient(channel, random.nextBoolean() ? UNBOUNDED : 1));
          clients.getLast().create(requests.getLast().toBuilder());
          assertThat(clients.getLast().next().getCreated()).isTrue();
        }
        write(member, random);
      }

      for (int i = 0; i < clients.size(); i++) {
        List<Event> expected = expected(requests.get(i));
        assertThat(receive(clients.get(i), expected.size()).equals(expected))
            .as("seed %d: %s", seed, requests.get(i))
            .isTrue();
      }
      channel.shutdownNow();
    }
  }

  @Test
  void largeValue_watchersThatDoNotRead_shareOneCopyUntilTheLastHasIt(@TempDir Path directory)
      throws Exception {
    try (WatchTestMember member = new WatchTestMember(directory, Duration.ofMinutes(10))) {
      ManagedChannel channel = member.connectWithSmallWindow();
      List<WatchTestClient> clients = new ArrayList<>();
      for (int i = 0; i < 4; i++) {
        clients.add(new WatchTestClient(channel, 1));
        clients.getLast().create(WatchTestClient.key("k"));
        assertThat(clients.getLast().next().getCreated()).isTrue();
      }
      String value = "v".repeat(1_000_000);

      var _ = member.put("k", value);
      member.awaitSentEvents(clients.size());
      clients.removeFirst().disconnect();

      for (WatchTestClient client : clients) {
        member.awaitResponseMemory(value.length(), value.length() + 100_000);
        assertThat(receive(client, 1).getFirst().getKv().getValue().toStringUtf8().equals(value))
            .isTrue();
      }
      member.awaitResponseMemory(0, 0);
      channel.shutdownNow();
    }
  }

  private static WatchCreateRequest randomWatch(SplittableRandom random) {
    WatchCreateRequest.Builder request =
        range(key(random.nextInt(KEYS / 2)), key(random.nextInt(KEYS / 2, KEYS + 1)))
            .setStartRevision(1)
            .setPrevKv(random.nextBoolean())
            .setFragment(random.nextBoolean());
    if (random.nextInt(3) == 0) {
      request.addFilters(random.nextBoolean() ? FilterType.NOPUT : FilterType.NODELETE);
    }
    return request.build();
  }

  /// Changes a few keys, or most of them, so that some revisions are too large for the ring buffer.
  private void write(WatchTestMember member, SplittableRandom random) {
    int step = random.nextInt(4) == 0 ? 1 : random.nextInt(5, KEYS);
    int maxValueBytes = 1 << random.nextInt(6, 19);
    long revision = history.isEmpty() ? 2 : history.getLast().getKv().getModRevision() + 1;
    member.write(txn -> {
      for (int number = random.nextInt(step); number < KEYS; number += step) {
        ByteString key = ByteString.copyFromUtf8(key(number));
        KeyValue previous = live.remove(key(number));
        Event.Builder event = Event.newBuilder();
        KeyValue.Builder kv = event.getKvBuilder().setKey(key).setModRevision(revision);
        if (previous != null && random.nextInt(4) == 0) {
          txn.deleteRange(KeyRange.single(key));
          event.setType(Event.EventType.DELETE);
        } else {
          byte[] value = new byte[random.nextInt(maxValueBytes)];
          random.nextBytes(value);
          kv.setValue(ByteString.copyFrom(value))
              .setCreateRevision(previous == null ? revision : previous.getCreateRevision())
              .setVersion(previous == null ? 1 : previous.getVersion() + 1);
          txn.put(key, kv.getValue(), 0);
          live.put(key(number), kv.build());
        }
        history.add((previous == null ? event : event.setPrevKv(previous)).build());
      }
    });
  }

  private List<Event> expected(WatchCreateRequest request) {
    KeyRange keys = KeyRange.of(request.getKey(), request.getRangeEnd());
    return history.stream()
        .filter(event -> keys.contains(event.getKv().getKey()))
        .filter(event ->
            !request
                .getFiltersList()
                .contains(
                    event.getType() == Event.EventType.PUT
                        ? FilterType.NOPUT
                        : FilterType.NODELETE))
        .map(event -> request.getPrevKv() ? event : event.toBuilder().clearPrevKv().build())
        .toList();
  }

  private static List<Event> receive(WatchTestClient client, int count)
      throws InterruptedException {
    client.request(1_000_000);
    List<Event> events = new ArrayList<>();
    boolean isFragment = false;
    while (events.size() < count || isFragment) {
      WatchResponse response = client.next();
      events.addAll(response.getEventsList());
      isFragment = response.getFragment();
    }
    return events;
  }

  private static String key(int number) {
    return "k%02d".formatted(number);
  }
}
