package io.kvorum.mvcc.watch;

import static io.kvorum.mvcc.watch.EagerProgress.MAX_TURNS;
import static io.kvorum.mvcc.watch.EagerProgress.PERIOD_NANOS;
import static io.kvorum.mvcc.watch.WatchHubFixture.fromNow;
import static io.kvorum.mvcc.watch.WatchHubFixture.fromRevision;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.mvcc.watch.WatchMessage.Created;
import io.kvorum.mvcc.watch.WatchMessage.Events;
import io.kvorum.mvcc.watch.WatchMessage.StreamProgress;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/// Tests the notifications that follow a progress request (decision 37).
class EagerProgressTest {
  private static final long WRITE_INTERVAL_NANOS = 2_000_000;

  private final WatchHubFixture member = WatchHubFixture.withDefaults();

  private record Client(WatchStream stream, RecordingSink sink) {
    /// Requests progress, and discards the messages so far.
    Client askOnce() {
      stream.requestProgress();
      var _ = sink.take();
      return this;
    }

    /// Starts a period of eager progress.
    Client ask() {
      return askOnce().askOnce();
    }
  }

  private Client watch(String tenant, String... keys) {
    RecordingSink sink = new RecordingSink(RecordingSink.UNBOUNDED);
    sink.setTenant(tenant);
    WatchStream stream = member.hub.open(sink, member.loop);
    Stream.of(keys).forEach(key -> stream.create(fromNow(key)));
    var _ = sink.take();
    return new Client(stream, sink);
  }

  private List<Client> askingClients(String tenant, int count) {
    return Stream.generate(() -> watch(tenant, "quiet").ask()).limit(count).toList();
  }

  private void write(String key) {
    member.nanos += WRITE_INTERVAL_NANOS;
    member.put(key);
    member.settle();
  }

  private void writeOtherKey(int times) {
    for (int i = 0; i < times; i++) {
      write("other");
    }
  }

  private static List<Integer> messageCounts(List<Client> clients) {
    return clients.stream().map(client -> client.sink().take().size()).toList();
  }

  @Test
  void oneOfTwoStreamsAsked_otherKeysChange_onlyThatOneIsToldOfEachRevision() {
    Client asking = watch("api", "quiet").ask();
    Client silent = watch("api", "quiet");

    writeOtherKey(2);

    assertThat(asking.sink().take()).containsExactly(new StreamProgress(2), new StreamProgress(3));
    assertThat(silent.sink().take()).isEmpty();
  }

  @Test
  void streamAsksOncePerPeriod_otherKeysChange_getsOnlyResponses() {
    Client sporadic = watch("api", "quiet").askOnce();
    writeOtherKey(2);
    assertThat(sporadic.sink().take()).isEmpty();

    member.nanos += PERIOD_NANOS;
    sporadic.askOnce();
    writeOtherKey(2);

    assertThat(sporadic.sink().take()).isEmpty();
  }

  @Test
  void streamAsked_loopRunsWithoutNewRevision_getsNothing() {
    writeOtherKey(2);
    Client client = watch("api", "quiet").ask();

    member.compact(2);
    member.settle();

    assertThat(client.sink().take()).isEmpty();
  }

  @Test
  void twoStreamsAsked_periodEnds_onlyTheOneThatAskedAgainContinues() {
    Client once = watch("api", "quiet").ask();
    Client twice = watch("api", "quiet").ask();
    member.nanos += PERIOD_NANOS / 2;
    twice.askOnce();
    member.nanos += PERIOD_NANOS / 2;

    write("other");

    assertThat(once.sink().take()).isEmpty();
    assertThat(twice.sink().take()).containsExactly(new StreamProgress(2));
  }

  @Test
  void onlyWatcher_getsAnEvent_needsNoNotification() {
    Client client = watch("api", "busy").ask();

    write("busy");

    assertThat(client.sink().take()).hasExactlyElementsOfTypes(Events.class);
  }

  @Test
  void twoWatchers_oneGetsAnEvent_notificationFollowsIt() {
    Client client = watch("api", "busy", "quiet").ask();

    write("busy");

    assertThat(client.sink().take())
        .hasExactlyElementsOfTypes(Events.class, StreamProgress.class)
        .endsWith(new StreamProgress(2));
  }

  @Test
  void watcherReadsHistory_revisionMoves_notificationWaitsForItsEvents() {
    write("old");
    Client client = watch("api", "quiet").ask();
    client.stream().create(fromRevision(2, "old"));

    member.put("other");
    TaskQueue.runAll(member.loop);
    assertThat(client.sink().take()).hasExactlyElementsOfTypes(Created.class);
    member.settle();
    write("other");

    assertThat(client.sink().take())
        .endsWith(new StreamProgress(4))
        .first()
        .isInstanceOf(Events.class);
  }

  @Test
  void clientStopsReading_revisionsMove_nothingIsQueuedForIt() {
    Client client = watch("api", "quiet").ask();
    client.sink().allow(0);

    writeOtherKey(3);
    client.sink().allow(RecordingSink.UNBOUNDED);
    write("other");

    assertThat(client.sink().take()).containsExactly(new StreamProgress(5));
  }

  @Test
  void closedStreams_revisionMoves_takeNoTurns() {
    askingClients("api", MAX_TURNS).forEach(client -> client.stream().close());
    Client open = watch("api", "quiet").ask();

    write("other");

    assertThat(open.sink().take()).containsExactly(new StreamProgress(2));
  }

  @Test
  void streamsPastTheirPeriod_revisionMoves_takeNoTurns() {
    var _ = askingClients("api", MAX_TURNS);
    member.nanos += PERIOD_NANOS;
    Client recent = watch("api", "quiet").ask();

    write("other");

    assertThat(recent.sink().take()).containsExactly(new StreamProgress(2));
  }

  // The 50 writes take 100 ms. They have the full bucket, and four turns for each but the first.
  @Test
  void everyResourceOfThreeApiServersAsked_writesContinue_theyShareTheTurnsEvenly() {
    List<Client> clients = askingClients("api", 3 * 54);

    writeOtherKey(50);

    List<Integer> counts = messageCounts(clients);
    assertThat(counts).containsOnly(2, 3);
    assertThat(counts.stream().mapToInt(count -> count).sum()).isEqualTo(MAX_TURNS + 49 * 4);
  }

  @Test
  void thousandsOfStreamsAsked_writesContinue_costIsTheSameAndAnotherTenantMissesNothing() {
    List<Client> crowd = askingClients("crowd", 5_000);
    Client other = watch("api", "quiet").ask();

    writeOtherKey(50);

    assertThat(other.sink().take()).hasSize(50);
    assertThat(messageCounts(crowd).stream().mapToInt(count -> count).sum())
        .isBetween(MAX_TURNS, MAX_TURNS + 49 * 4 - 50);
  }
}
