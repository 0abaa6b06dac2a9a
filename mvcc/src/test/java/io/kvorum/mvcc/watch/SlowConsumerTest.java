package io.kvorum.mvcc.watch;

import static io.kvorum.mvcc.watch.WatchHubFixture.fromNow;
import static io.kvorum.mvcc.watch.WatchHubFixture.fromRevision;
import static io.kvorum.mvcc.watch.WatchHubFixture.watch;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.mvcc.watch.SimulatedHistory.Op;
import io.kvorum.mvcc.watch.WatchMessage.Compacted;
import io.kvorum.mvcc.watch.WatchMessage.Created;
import io.kvorum.mvcc.watch.WatchMessage.Events;
import io.kvorum.mvcc.watch.WatchMessage.StreamProgress;
import io.kvorum.mvcc.watch.WatchStream.WatcherLag;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/// Tests slow consumers (spec/api.md §3.3 "slow consumer", spec/api.md §8 case 33).
class SlowConsumerTest {
  private static final WatchLimits SMALL_RING =
      new WatchLimits(
          new WatchLimits.Ring(4_000, 8, 4_000),
          new WatchLimits.Slice(10, 10_000),
          new WatchLimits.LargeRevision(4_000, 1_000),
          2_000,
          new WatchLimits.RunBudget(4, 4, 1 << 20));

  private static List<Events> events(RecordingSink sink) {
    return sink.take().stream().filter(Events.class::isInstance).map(Events.class::cast).toList();
  }

  private static long count(List<Events> messages) {
    return messages.stream().mapToLong(message -> message.events().size()).sum();
  }

  @Test
  void streamNotReady_writesContinue_resumesFromRing() {
    WatchHubFixture member = WatchHubFixture.withDefaults();
    RecordingSink sink = new RecordingSink(2);
    WatchStream stream = member.hub.open(sink, member.loop);
    stream.create(fromNow("a"));
    for (int i = 0; i < 100; i++) {
      member.put("a");
    }
    member.settle();
    assertThat(count(events(sink))).isEqualTo(1);
    assertThat(member.hub.stats().slowWatchers()).isEqualTo(1);
    assertThat(member.hub.stats().pendingEvents()).isZero();

    sink.allow(RecordingSink.UNBOUNDED);
    stream.onReady();
    member.settle();

    List<Events> rest = events(sink);
    assertThat(count(rest)).isEqualTo(99);
    assertThat(rest.getLast().revision()).isEqualTo(101);
    assertThat(member.history.readCount()).isZero();
    assertThat(member.hub.stats().slowWatchers()).isZero();
  }

  @Test
  void streamNotReady_ringWrapsAround_resumesFromHistory() {
    WatchHubFixture member = new WatchHubFixture(SMALL_RING);
    RecordingSink sink = new RecordingSink(2);
    WatchStream stream = member.hub.open(sink, member.loop);
    stream.create(fromNow("a"));
    for (int i = 0; i < 100; i++) {
      member.put("a");
      member.settle();
    }
    assertThat(count(events(sink))).isEqualTo(1);

    sink.allow(RecordingSink.UNBOUNDED);
    stream.onReady();
    member.settle();

    assertThat(count(events(sink))).isEqualTo(99);
    assertThat(member.history.readCount()).isPositive();
  }

  @Test
  void streamNotReady_writesContinue_reportsLagUntilCaughtUp() {
    WatchHubFixture member = WatchHubFixture.withDefaults();
    RecordingSink sink = new RecordingSink(2);
    WatchStream stream = member.hub.open(sink, member.loop);
    stream.create(fromNow("a"));
    for (int i = 0; i < 100; i++) {
      member.put("a");
    }
    member.settle();
    assertThat(stream.lagRevisions()).isEqualTo(99);
    assertThat(stream.slowestWatchers(5)).containsExactly(lag("a", 99));

    sink.allow(RecordingSink.UNBOUNDED);
    stream.onReady();
    member.settle();

    assertThat(stream.lagRevisions()).isZero();
    assertThat(stream.slowestWatchers(5)).containsExactly(lag("a", 0));
  }

  @Test
  void lastWatcherReadsHistory_slowestWatchersListed_itComesFirst() {
    WatchHubFixture member = WatchHubFixture.withDefaults();
    for (int i = 0; i < 20; i++) {
      member.put("d");
    }
    WatchStream stream = member.hub.open(new RecordingSink(0), member.loop);
    List.of("a", "b", "c").forEach(key -> stream.create(fromNow(key)));
    stream.create(fromRevision(15, "d"));
    member.settle();

    assertThat(stream.slowestWatchers(1)).containsExactly(lag("d", 7));
    assertThat(stream.slowestWatchers(3))
        .extracting(WatcherLag::revisions)
        .containsExactly(7L, 0L, 0L);
  }

  @Test
  void manyRanges_slowestWatchersListed_firstRangesAreReturned() {
    WatchHubFixture member = WatchHubFixture.withDefaults();
    WatchStream stream = member.hub.open(new RecordingSink(0), member.loop);
    for (String start : List.of("e", "b", "a", "d", "c", "a", "c")) {
      stream.create(watch(start, "z", new CreateWatchRequest.Start.Now()));
    }

    assertThat(stream.slowestWatchers(4))
        .extracting(watcher -> watcher.range().start().toStringUtf8())
        .containsExactly("a", "a", "b", "c");
  }

  private static WatcherLag lag(String key, long revisions) {
    return new WatcherLag(fromNow(key).range(), revisions);
  }

  // Case 33.
  @Test
  void slowStream_itsPositionIsCompacted_isCanceled() {
    WatchHubFixture member = new WatchHubFixture(SMALL_RING);
    RecordingSink sink = new RecordingSink(2);
    WatchStream stream = member.hub.open(sink, member.loop);
    stream.create(fromNow("a"));
    stream.create(fromRevision(90, "a"));
    sink.allow(1);
    for (int i = 0; i < 50; i++) {
      member.put("a");
      member.settle();
    }
    member.compact(45);
    assertThat(sink.take()).hasSize(3);

    sink.allow(RecordingSink.UNBOUNDED);
    stream.onReady();
    member.settle();

    assertThat(sink.take()).containsExactly(new Compacted(0, 45));
    assertThat(member.hub.stats().watchers()).isEqualTo(2);
    assertThat(member.hub.stats().slowWatchers()).isZero();
  }

  @Test
  void loopStalled_ringWrapsAround_allStreamsCatchUp() {
    WatchHubFixture member = new WatchHubFixture(SMALL_RING);
    RecordingSink sink = new RecordingSink(RecordingSink.UNBOUNDED);
    WatchStream stream = member.hub.open(sink, member.loop);
    stream.create(fromNow("a"));
    for (int i = 0; i < 100; i++) {
      member.put("a");
    }
    member.settle();
    stream.requestProgress();

    List<WatchMessage> messages = sink.take();

    assertThat(messages.getLast()).isEqualTo(new StreamProgress(101));
    assertThat(
            messages.stream()
                .filter(Events.class::isInstance)
                .mapToInt(m -> ((Events) m).events().size())
                .sum())
        .isEqualTo(100);
  }

  @Test
  void deepHistory_caughtUp_noResponseHasMoreThanAThousandRevisions() {
    WatchHubFixture member = WatchHubFixture.withDefaults();
    for (int i = 0; i < 2_500; i++) {
      member.put("a");
    }
    RecordingSink sink = new RecordingSink(RecordingSink.UNBOUNDED);
    WatchStream stream = member.hub.open(sink, member.loop);
    stream.create(fromRevision(2, "a"));
    member.settle();

    List<Events> messages = events(sink);

    assertThat(messages.stream().map(message -> message.events().size()))
        .containsExactly(1_000, 1_000, 500);
    assertThat(messages).allMatch(message -> message.revision() == 2_501);
  }

  @Test
  void streamsResumeQuietKeys_atDifferentRevisions_eachReadsOnce() {
    WatchHubFixture member = WatchHubFixture.withDefaults();
    for (int i = 0; i < 20_000; i++) {
      member.put("busy");
    }
    member.settle();

    for (int i = 0; i < 50; i++) {
      RecordingSink sink = new RecordingSink(RecordingSink.UNBOUNDED);
      member.hub.open(sink, member.loop).create(fromRevision(2 + 50 * i, "quiet" + i));
    }
    member.settle();

    assertThat(member.hub.stats().slowWatchers()).isZero();
    assertThat(member.history.eventCount()).isZero();
    assertThat(member.history.readCount()).isBetween(1, 50);
  }

  /// etcd's Go client has all its watchers on one stream, and resumes one after another.
  @ParameterizedTest
  @ValueSource(ints = {10, 1_000})
  void quietWatchersResumeOnOneStream_whileItReads_readFewEventsOfOtherKeys(int watchers) {
    WatchHubFixture member = WatchHubFixture.withDefaults();
    for (int i = 0; i < 50_000; i++) {
      member.put("busy");
    }
    member.settle();
    WatchStream stream = member.hub.open(new RecordingSink(RecordingSink.UNBOUNDED), member.loop);

    for (int i = 0; i < watchers; i++) {
      stream.create(fromRevision(2, "quiet" + i));
      TaskQueue.runAll(member.loop);
    }
    member.settle();

    assertThat(member.hub.stats().slowWatchers()).isZero();
    assertThat(member.history.eventCount()).isLessThan(5_000);
  }

  @Test
  void thousandStreamsResumeTogether_shareTheSlices() {
    WatchHubFixture member = WatchHubFixture.withDefaults();
    for (int i = 0; i < 3_000; i++) {
      member.put("k" + i % 10);
    }
    List<RecordingSink> sinks = new ArrayList<>();
    for (int i = 0; i < 1_000; i++) {
      RecordingSink sink = new RecordingSink(RecordingSink.UNBOUNDED);
      sinks.add(sink);
      member.hub.open(sink, member.loop).create(fromRevision(2, "k" + i % 10));
    }
    member.settle();

    assertThat(sinks).allSatisfy(sink -> assertThat(count(events(sink))).isEqualTo(300));
    assertThat(member.history.readCount()).isLessThanOrEqualTo(50);
  }

  @Test
  void farBehindAndNearlySyncedWatchers_onOneStream_nearlySyncedDoesNotWait() {
    WatchHubFixture member = WatchHubFixture.withDefaults();
    for (int i = 0; i < 20_000; i++) {
      member.put("a");
    }
    RecordingSink sink = new RecordingSink(RecordingSink.UNBOUNDED);
    WatchStream stream = member.hub.open(sink, member.loop);
    stream.create(fromRevision(2, "a"));
    stream.create(fromRevision(20_000, "a"));
    member.settle();

    List<Events> messages = events(sink);

    long before =
        messages.stream().takeWhile(message -> message.recipient().watchId() == 0).count();
    assertThat(before).isLessThanOrEqualTo(2);
    assertThat(count(messages)).isEqualTo(20_002);
  }

  @Test
  void watcherGroup_someWatchersCompacted_onlyThoseAreCanceled() {
    WatchHubFixture member = new WatchHubFixture(SMALL_RING);
    for (int i = 0; i < 200; i++) {
      member.put(i < 100 ? "a" : "b");
    }
    RecordingSink sink = new RecordingSink(1);
    WatchStream stream = member.hub.open(sink, member.loop);
    for (long start : List.of(190L, 170L, 150L, 130L, 110L, 90L, 70L)) {
      stream.create(fromRevision(start, "none"));
    }
    sink.take();

    member.compact(110);
    sink.allow(RecordingSink.UNBOUNDED);
    stream.onReady();
    member.settle();

    assertThat(sink.take()).containsExactly(new Compacted(5, 110), new Compacted(6, 110));
    assertThat(member.hub.stats().slowWatchers()).isZero();
  }

  @Test
  void tenThousandWatchersOfOneStream_oneReadsNothing_memoryStaysBounded() {
    WatchHubFixture member = WatchHubFixture.withDefaults();
    RecordingSink reading = new RecordingSink(RecordingSink.UNBOUNDED);
    RecordingSink stalled = new RecordingSink(0);
    WatchStream readingStream = member.hub.open(reading, member.loop);
    WatchStream stalledStream = member.hub.open(stalled, member.loop);
    for (int i = 0; i < 10_000; i++) {
      String key = "k" + i % 100;
      readingStream.create(
          i % 2 == 0 ? fromNow(key) : watch(key, key + "\1", new CreateWatchRequest.Start.Now()));
      stalledStream.create(fromNow(key));
    }
    assertThat(reading.take()).hasSize(10_000).allMatch(Created.class::isInstance);
    stalled.take();

    String value = "x".repeat(10_000);
    for (int i = 0; i < 3_000; i++) {
      member.publish(Op.put("k" + i % 100, value));
      member.settle();
      assertThat(member.hub.ringBytes()).isLessThanOrEqualTo(WatchLimits.DEFAULT.ring().maxBytes());
      assertThat(member.hub.pendingBytes())
          .isLessThanOrEqualTo(WatchLimits.DEFAULT.maxPendingBytes());
    }

    assertThat(count(events(reading))).isEqualTo(3_000 * 100);
    assertThat(stalled.take()).isEmpty();
    assertThat(member.hub.stats().slowWatchers()).isEqualTo(10_000);
    assertThat(member.hub.stats().pendingEvents()).isZero();

    stalled.allow(RecordingSink.UNBOUNDED);
    stalledStream.onReady();
    member.settle();
    assertThat(count(events(stalled))).isEqualTo(3_000 * 100);
    assertThat(member.hub.stats().slowWatchers()).isZero();
  }

  @Test
  void manyStalledStreams_pendingEventsReachLimit_areDroppedAndRematched() {
    WatchHubFixture member = new WatchHubFixture(SMALL_RING);
    List<RecordingSink> sinks = new ArrayList<>();
    List<WatchStream> streams = new ArrayList<>();
    for (int i = 0; i < 50; i++) {
      RecordingSink sink = new RecordingSink(0);
      sinks.add(sink);
      streams.add(member.hub.open(sink, member.loop));
      streams.getLast().create(fromNow("a"));
      streams.getLast().create(fromNow("a"));
      sink.take();
    }
    member.put("a");
    member.settle();
    sinks.forEach(sink -> sink.allow(1));
    streams.forEach(WatchStream::onReady);
    member.settle();

    assertThat(member.hub.pendingBytes()).isLessThanOrEqualTo(SMALL_RING.maxPendingBytes());
    assertThat(member.hub.stats().pendingEvents()).isBetween(1L, 49L);
    for (int i = 0; i < 50; i++) {
      sinks.get(i).allow(RecordingSink.UNBOUNDED);
      streams.get(i).onReady();
    }
    member.settle();
    assertThat(sinks).allSatisfy(sink -> assertThat(count(events(sink))).isEqualTo(2));
  }

  @ParameterizedTest
  @EnumSource(names = {"NO_PUT", "NO_DELETE"})
  void tenantWithManyWatchers_manyKeysChange_isMatchedInSteps(CreateWatchRequest.Option filter) {
    WatchHubFixture member = WatchHubFixture.withDefaults();
    CreateWatchRequest.Start now = new CreateWatchRequest.Start.Now();
    RecordingSink greedy = new RecordingSink(RecordingSink.UNBOUNDED);
    greedy.setTenant("greedy");
    WatchStream stream = member.hub.open(greedy, member.loop);
    for (int i = 0; i < 1_000; i++) {
      stream.create(watch("k", "l", now, filter));
    }
    RecordingSink modest = new RecordingSink(RecordingSink.UNBOUNDED);
    member.hub.open(modest, member.loop).create(watch("k", "l", now));

    member.publish(
        IntStream.range(0, 1_000).mapToObj(i -> Op.put("k" + i, "v")).toArray(Op[]::new));
    member.loop.runOne();

    assertThat(count(events(modest))).isEqualTo(1_000);
    assertThat(member.hub.stats().slowWatchers()).isEqualTo(1_000);
    long sent = count(events(greedy));
    assertThat(sent + member.hub.stats().pendingEvents()).isLessThan(100_000);
    member.settle();
    assertThat(sent + count(events(greedy)))
        .isEqualTo(filter == CreateWatchRequest.Option.NO_PUT ? 0 : 1_000_000);
    assertThat(member.hub.stats().slowWatchers()).isZero();
  }

  @Test
  void thousandsOfRangesAroundOneKey_oneWrite_isMatchedInManyTurns() {
    WatchHubFixture member = WatchHubFixture.withDefaults();
    RecordingSink sink = new RecordingSink(RecordingSink.UNBOUNDED);
    WatchStream stream = member.hub.open(sink, member.loop);
    for (int i = 0; i < 20_000; i++) {
      stream.create(watch("k", "l" + i, new CreateWatchRequest.Start.Now()));
    }

    member.put("k");
    long received = 0;
    while (TaskQueue.runRound(member.loop, member.workers)) {
      long inThisTurn = count(events(sink));
      assertThat(inThisTurn).isLessThan(1_000);
      received += inThisTurn;
    }

    assertThat(received).isEqualTo(20_000);
  }

  @Test
  void manyStreamsReplayARevision_noEventMatches_theLookupsUseUpTheTurn() {
    WatchHubFixture member = WatchHubFixture.withDefaults();
    member.publish(
        IntStream.range(0, 20_000).mapToObj(i -> Op.put("k" + i, "v")).toArray(Op[]::new));
    member.settle();
    int watchers = 1_100; // with fewer, the other keys would not even be read
    for (int i = 0; i < 64; i++) {
      WatchStream stream = member.hub.open(new RecordingSink(RecordingSink.UNBOUNDED), member.loop);
      IntStream.range(0, watchers).forEach(key -> stream.create(fromRevision(2, "other" + key)));
    }

    long behind = 64;
    while (TaskQueue.runRound(member.loop, member.workers)) {
      long stillBehind = member.hub.stats().slowWatchers() / watchers;
      assertThat(behind - stillBehind).as("a turn is 65,536 lookups").isLessThan(8);
      behind = stillBehind;
    }

    assertThat(behind).isZero();
  }

  @Test
  void streamWithThousandsOfWatchers_closed_removesThemInManyTasks() {
    WatchHubFixture member = WatchHubFixture.withDefaults();
    RecordingSink sink = new RecordingSink(RecordingSink.UNBOUNDED);
    WatchStream stream = member.hub.open(sink, member.loop);
    for (int i = 0; i < 5_000; i++) {
      stream.create(fromNow("k"));
    }

    stream.close();
    assertThat(stream.watcherCount()).isBetween(4_000, 4_999);
    member.put("k");
    member.settle();

    assertThat(events(sink)).isEmpty();
    assertThat(member.hub.stats().watchers()).isZero();
  }

  @ParameterizedTest
  @CsvSource({"200, 200, false", "1000, 1000, true", "1000, 1, false", "5000, 1, true"})
  void watchersOfOneKey_exceedTheShare_manyAreMatchedInTurnsFromThenOn(
      int watchers, int ranges, boolean isDetached) {
    WatchHubFixture member = WatchHubFixture.withDefaults();
    RecordingSink sink = new RecordingSink(RecordingSink.UNBOUNDED);
    WatchStream stream = member.hub.open(sink, member.loop);
    for (int i = 0; i < watchers; i++) {
      stream.create(watch("k", "l" + i % ranges, new CreateWatchRequest.Start.Now()));
    }
    member.publish(IntStream.range(0, 400).mapToObj(i -> Op.put("k" + i, "v")).toArray(Op[]::new));
    member.settle();
    assertThat(count(events(sink))).isEqualTo(400L * watchers);

    member.put("k");
    member.put("k");
    stream.tick(); // notifies the synced watchers, but takes no catch-up step

    assertThat(events(sink).isEmpty()).isEqualTo(isDetached);
    member.settle();
    member.put("k");
    member.settle();
    stream.requestProgress();
    assertThat(sink.take()).last().isEqualTo(new WatchMessage.StreamProgress(5));
  }

  @Test
  void manyTenantsWithinTheirShares_manyKeysChange_areMatchedInSteps() {
    WatchHubFixture member = WatchHubFixture.withDefaults();
    CreateWatchRequest.Start now = new CreateWatchRequest.Start.Now();
    for (int tenant = 0; tenant < 22; tenant++) {
      RecordingSink sink = new RecordingSink(RecordingSink.UNBOUNDED);
      sink.setTenant("tenant" + tenant);
      WatchStream stream = member.hub.open(sink, member.loop);
      for (int i = 0; i < 50; i++) {
        stream.create(watch("k", "l", now, CreateWatchRequest.Option.NO_PUT));
      }
    }

    member.publish(
        IntStream.range(0, 1_000).mapToObj(i -> Op.put("k" + i, "v")).toArray(Op[]::new));
    member.loop.runOne();

    assertThat(member.hub.stats().slowWatchers()).isPositive();
    member.settle();
    assertThat(member.hub.stats().slowWatchers()).isZero();
  }

  @Test
  void tenantWithManyStreams_keyChanges_anotherTenantDoesNotWaitForThem() {
    WatchHubFixture member = WatchHubFixture.withDefaults();
    List<String> recipients = new ArrayList<>();
    for (int i = 0; i <= 5_000; i++) {
      String tenant = i < 5_000 ? "greedy" : "modest";
      RecordingSink sink = new RecordingSink(RecordingSink.UNBOUNDED);
      sink.setTenant(tenant);
      member.hub.open(sink, member.loop).create(fromNow("a"));
      sink.observe(_ -> recipients.add(tenant));
    }

    member.put("a");
    member.settle();

    assertThat(recipients).hasSize(5_001);
    assertThat(recipients.indexOf("modest")).isLessThan(600);
    assertThat(member.hub.stats().slowWatchers()).isZero();
  }

  @Test
  void ringBuffer_streamStalls_keepsOnlyWhatItStillNeeds() {
    WatchHubFixture member = WatchHubFixture.withDefaults();
    RecordingSink sink = new RecordingSink(1 + 10_000);
    WatchStream stream = member.hub.open(sink, member.loop);
    stream.create(fromNow("a"));
    for (int i = 0; i < 20_000; i++) {
      member.put("a");
      member.settle();
      if (sink.isReady()) {
        assertThat(member.hub.ringBytes()).isLessThanOrEqualTo(1 << 20);
      }
    }

    sink.allow(RecordingSink.UNBOUNDED);
    stream.onReady();
    member.settle();

    assertThat(count(events(sink))).isEqualTo(20_000);
    assertThat(member.history.readCount()).isZero();
  }
}
