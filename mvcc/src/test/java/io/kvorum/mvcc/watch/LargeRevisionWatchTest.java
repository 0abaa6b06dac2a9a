package io.kvorum.mvcc.watch;

import static io.kvorum.mvcc.watch.WatchHubFixture.fromNow;
import static io.kvorum.mvcc.watch.WatchHubFixture.watch;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.mvcc.watch.SimulatedHistory.Op;
import io.kvorum.mvcc.watch.WatchMessage.Canceled;
import io.kvorum.mvcc.watch.WatchMessage.Compacted;
import io.kvorum.mvcc.watch.WatchMessage.Events;
import io.kvorum.mvcc.watch.WatchMessage.StreamProgress;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/// Tests revisions that are too large to fit in memory (decision 9). Each event is about 200 bytes.
class LargeRevisionWatchTest {
  private static final int KEYS = 1_000;
  private static final WatchLimits SMALL =
      new WatchLimits(
          new WatchLimits.Ring(10_000, 16, 5_000),
          new WatchLimits.Slice(100, 5_000),
          new WatchLimits.LargeRevision(20_000, 5_000),
          50_000,
          new WatchLimits.RunBudget(16, 16, 1 << 20));

  private final WatchHubFixture member = new WatchHubFixture(SMALL, 20);
  private final List<RecordingSink> sinks = new ArrayList<>();

  private WatchStream stream(int capacity) {
    return stream(capacity, "");
  }

  private WatchStream stream(int capacity, String tenant) {
    RecordingSink sink = new RecordingSink(capacity);
    sink.setTenant(tenant);
    sinks.add(sink);
    WatchStream stream = member.hub.open(sink, member.loop);
    sink.attach(stream, member.loop);
    return stream;
  }

  private static CreateWatchRequest watchAllKeys() {
    return watch("k", "l", new CreateWatchRequest.Start.Now());
  }

  private void putAll() {
    List<Op> puts = new ArrayList<>();
    for (int key = 0; key < KEYS; key++) {
      puts.add(Op.put("k%04d".formatted(key), "v"));
    }
    member.publish(puts.toArray(Op[]::new));
  }

  private static List<Events> events(RecordingSink sink) {
    return sink.take().stream().filter(Events.class::isInstance).map(Events.class::cast).toList();
  }

  @Test
  void allKeysWatcher_largeRevisionBetweenSmallOnes_getsOneMessageReadInChunks() {
    stream(RecordingSink.UNBOUNDED).create(watchAllKeys());
    member.put("k1");
    putAll();
    member.put("k2");

    member.settle();

    List<Events> messages = events(sinks.getFirst());
    assertThat(messages.stream().map(Events::revision)).containsExactly(2L, 3L, 4L);
    assertThat(messages.get(1).events())
        .isEqualTo(member.history.at(3).changes().stream().map(EncodedEvent::of).toList());
    assertThat(sinks.getFirst().largestChunk()).isLessThan(50);
    assertThat(member.hub.pendingBytes()).isZero();
  }

  @Test
  void tenantWithManyWatchers_sizingPass_defersOnlyItsOwn() {
    SizingPass pass = new SizingPass(2, SMALL.largeRevision());
    WatchStream greedy = stream(0, "greedy");
    for (int id = 0; id < 2_000; id++) {
      pass.add(new Watcher(greedy, id, watchAllKeys(), 2, 2, 0));
    }
    pass.add(new Watcher(stream(0, "modest"), 0, watchAllKeys(), 2, 2, 0));
    putAll();

    member.history.at(2).changes().forEach(change -> pass.add(EncodedEvent.of(change)));

    List<Object> served = new ArrayList<>();
    pass.forEach((watcher, result) -> {
      assertThat(((SizingPass.Result.Streamed) result).eventCount()).isEqualTo(KEYS);
      served.add(watcher.stream().owner().tenant());
    });
    assertThat(served).hasSize(17).startsWith("greedy").endsWith("modest");
  }

  @Test
  void batchInTheRing_sentInChunksWhileWritesContinue_neverReadsTheHistory() {
    WatchHubFixture roomy = WatchHubFixture.withDefaults();
    RecordingSink sink = new RecordingSink(RecordingSink.UNBOUNDED);
    TaskQueue client = new TaskQueue();
    sink.setMaxListBytes(0);
    WatchStream stream = roomy.hub.open(sink, roomy.loop);
    sink.attach(stream, client);
    stream.create(watchAllKeys());
    roomy.publish(Op.put("k1", "v"), Op.put("other", "v"), Op.put("k2", "v"));

    for (int i = 0; i < 3; i++) {
      roomy.settle();
      roomy.publish(Op.put("other", "v".repeat(1 << 20)));
    }
    TaskQueue.runAll(client);

    assertThat(events(sink).getFirst().events()).hasSize(2);
    assertThat(roomy.history.totalOpens()).isZero();
  }

  @Test
  void oneWatcherPerKey_largeRevision_readsAreShared() {
    WatchStream stream = stream(RecordingSink.UNBOUNDED);
    for (int key = 0; key < KEYS; key++) {
      stream.create(fromNow("k%04d".formatted(key)));
    }
    sinks.getFirst().take();

    putAll();
    member.settle();

    assertThat(events(sinks.getFirst())).hasSize(KEYS).allMatch(each -> each.events().size() == 1);
    assertThat(member.history.totalOpens()).isBetween(2, 20);
  }

  @Test
  void streamNotReady_largeRevision_isNotOpened() {
    WatchStream stream = stream(1);
    stream.create(watchAllKeys());
    putAll();
    member.settle();
    assertThat(member.history.totalOpens()).isZero();
    assertThat(member.hub.stats().slowWatchers()).isEqualTo(1);

    sinks.getFirst().allow(RecordingSink.UNBOUNDED);
    stream.onReady();
    member.settle();

    assertThat(events(sinks.getFirst()).getFirst().events()).hasSize(KEYS);
    assertThat(member.hub.stats().slowWatchers()).isZero();
  }

  @Test
  void largeRevisionCompactedBeforeItIsSent_watcher_isCanceled() {
    WatchStream stream = stream(1);
    stream.create(watchAllKeys());
    putAll();
    member.put("k1");
    member.settle();
    member.compact(3);
    sinks.getFirst().take();

    sinks.getFirst().allow(RecordingSink.UNBOUNDED);
    stream.onReady();
    member.settle();

    assertThat(sinks.getFirst().take()).containsExactly(new Compacted(0, 3));
  }

  @Test
  void prevKvsDroppedAfterTheSizingPass_watcher_getsAllEventsWithoutThem() {
    putAll();
    stream(RecordingSink.UNBOUNDED)
        .create(
            watch("k", "l", new CreateWatchRequest.Start.Now(), CreateWatchRequest.Option.PREV_KV));
    putAll();
    while (member.history.totalOpens() == 0) {
      assertThat(TaskQueue.runRound(member.loop, member.workers)).isTrue();
    }

    member.compact(3);
    member.history.stripPrevKvs();
    member.settle();

    assertThat(events(sinks.getFirst()))
        .singleElement()
        .satisfies(message -> assertThat(message.events()).hasSize(KEYS));
  }

  @Test
  void progressAndCancelWhileEventsAreSent_areServedAfterThem() {
    WatchStream stream = stream(RecordingSink.UNBOUNDED);
    stream.create(watchAllKeys());
    stream.create(fromNow("other"));
    sinks.getFirst().take();
    putAll();
    while (!sinks.getFirst().isSending()) {
      assertThat(TaskQueue.runRound(member.loop, member.workers)).isTrue();
    }

    stream.requestProgress();
    stream.cancel(1);
    member.settle();
    stream.requestProgress();

    List<WatchMessage> messages = sinks.getFirst().take();
    assertThat(messages).hasSize(3);
    assertThat(((Events) messages.get(0)).events()).hasSize(KEYS);
    assertThat(messages.subList(1, 3)).containsExactly(new Canceled(1, 2), new StreamProgress(2));
  }

  @Test
  void watcherCanceledWhileItsEventsAreSized_othersContinue() {
    WatchStream stream = stream(RecordingSink.UNBOUNDED);
    stream.create(watchAllKeys());
    stream.create(watchAllKeys());
    sinks.getFirst().take();
    putAll();
    while (member.history.totalOpens() == 0) {
      assertThat(TaskQueue.runRound(member.loop, member.workers)).isTrue();
    }

    stream.cancel(0);
    member.settle();

    List<Events> messages = events(sinks.getFirst());
    assertThat(messages.stream().map(message -> message.recipient().watchId())).containsExactly(1L);
  }

  @Test
  void clientDisconnectsDuringSend_nothingLeaks() {
    WatchStream stream = stream(RecordingSink.UNBOUNDED);
    stream.create(watchAllKeys());
    putAll();
    while (!sinks.getFirst().isSending()) {
      assertThat(TaskQueue.runRound(member.loop, member.workers)).isTrue();
    }

    sinks.getFirst().abandon();
    stream.close();
    member.settle();

    assertThat(member.hub.stats().streams()).isZero();
  }
}
