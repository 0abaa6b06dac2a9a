package io.kvorum.e2e.badinput;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.kvorum.e2e.ServerProcess;
import io.kvorum.proto.etcd.WatchResponse;
import io.kvorum.proto.mvcc.Event;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Creates thousands of watchers, some of them slow consumers. Each must receive all its events in
/// order without delaying the others.
@Tag("full")
class ManyWatchersIT {
  private static final int WATCHERS = 5_000;
  private static final int STREAMS = 200;
  private static final ByteString ALL_KEYS = ByteString.copyFrom(new byte[1]);

  @TempDir private Path directory;
  private ServerProcess server;
  private TestClient client;

  @BeforeEach
  void start() throws Exception {
    server =
        ServerProcess.kvorum(
            directory,
            "--kvorum-read-memory-bytes=" + (16 << 20),
            "--kvorum-network-memory-bytes=" + (96 << 20));
    client = TestClient.of(server);
  }

  @AfterEach
  void stop() {
    client.close();
    server.close();
  }

  @Test
  void fiveThousandWatchers_onOneStream_eachGetsItsEventsOnly() throws Exception {
    PausableWatch stream = PausableWatch.open(client);
    for (int i = 0; i < WATCHERS; i++) {
      stream.watch(key(i), ByteString.EMPTY);
    }
    stream.watch(ALL_KEYS, ALL_KEYS);
    for (int i = 0; i <= WATCHERS; i++) {
      WatchResponse created = stream.next();
      assertThat(created.getCreated()).isTrue();
      assertThat(created.getWatchId()).isEqualTo(i);
    }

    Map<Integer, Long> revisions = new HashMap<>();
    for (int i = 0; i < WATCHERS; i += 41) {
      revisions.put(i, client.put(key(i).toStringUtf8(), "value " + i));
    }

    Map<Integer, Long> alone = new HashMap<>();
    Map<Integer, Long> together = new HashMap<>();
    while (alone.size() < revisions.size() || together.size() < revisions.size()) {
      WatchResponse response = stream.next();
      for (Event event : response.getEventsList()) {
        int number = Integer.parseInt(event.getKv().getKey().toStringUtf8().substring(4));
        Map<Integer, Long> seen = response.getWatchId() == WATCHERS ? together : alone;
        assertThat(seen.put(number, event.getKv().getModRevision())).as("duplicate event").isNull();
        if (response.getWatchId() != WATCHERS) {
          assertThat(response.getWatchId()).isEqualTo(number);
        }
      }
    }
    assertThat(alone).isEqualTo(revisions);
    assertThat(together).isEqualTo(revisions);
    stream.cancel();
  }

  @Test
  void twoHundredStreams_onOneConnection_eachGetsAllEvents() throws Exception {
    List<PausableWatch> streams = watchAllKeys();

    long last = 0;
    for (int i = 0; i < 50; i++) {
      last = client.put("key/" + i % 5, "value " + i);
    }

    for (PausableWatch stream : streams) {
      assertThat(stream.revisionsUpTo(last)).isEqualTo(last - 1);
      stream.cancel();
    }
  }

  @Test
  void eventForManyStreams_largerThanNetworkMemory_reachesAll() throws Exception {
    List<PausableWatch> streams = watchAllKeys();

    long revision = client.put("large", ByteString.copyFrom(new byte[700_000]));

    for (PausableWatch stream : streams) {
      assertThat(stream.revisionsUpTo(revision)).isEqualTo(1);
      stream.cancel();
    }
  }

  @Test
  void slowConsumers_amongFastOnes_delayNoOthersAndLoseNoEvents() throws Exception {
    List<PausableWatch> slow = new ArrayList<>();
    for (int i = 0; i < 8; i++) {
      PausableWatch stream = PausableWatch.paused(client);
      stream.watch(ALL_KEYS, ALL_KEYS);
      slow.add(stream);
    }
    PausableWatch fast = PausableWatch.open(client);
    fast.watch(ALL_KEYS, ALL_KEYS);
    assertThat(fast.next().getCreated()).isTrue();

    ByteString value = ByteString.copyFrom(new byte[100_000]);
    long last = 0;
    for (int i = 0; i < 300; i++) {
      last = client.put("key/" + i % 50, value);
      WatchResponse response = fast.next();
      assertThat(response.getHeader().getRevision()).isEqualTo(last);
    }

    for (PausableWatch stream : slow) {
      stream.resume();
    }
    for (PausableWatch stream : slow) {
      assertThat(stream.next().getCreated()).isTrue();
      assertThat(stream.revisionsUpTo(last)).isEqualTo(last - 1);
      stream.cancel();
    }
    fast.cancel();
  }

  private List<PausableWatch> watchAllKeys() throws InterruptedException {
    List<PausableWatch> streams = new ArrayList<>();
    for (int i = 0; i < STREAMS; i++) {
      PausableWatch stream = PausableWatch.open(client);
      stream.watch(ALL_KEYS, ALL_KEYS);
      streams.add(stream);
    }
    for (PausableWatch stream : streams) {
      assertThat(stream.next().getCreated()).isTrue();
    }
    return streams;
  }

  private static ByteString key(int number) {
    return ByteString.copyFromUtf8("key/" + number);
  }
}
