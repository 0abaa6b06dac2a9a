package io.kvorum.mvcc.watch;

import static io.kvorum.mvcc.watch.WatchHubFixture.fromNow;
import static io.kvorum.mvcc.watch.WatchHubFixture.fromRevision;
import static io.kvorum.mvcc.watch.WatchHubFixture.watch;
import static io.kvorum.mvcc.watch.WatchHubFixture.withId;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.kvorum.mvcc.Change;
import io.kvorum.mvcc.KeyRange;
import io.kvorum.mvcc.watch.CreateWatchRequest.Option;
import io.kvorum.mvcc.watch.CreateWatchRequest.Start;
import io.kvorum.mvcc.watch.SimulatedHistory.Op;
import io.kvorum.mvcc.watch.WatchMessage.Canceled;
import io.kvorum.mvcc.watch.WatchMessage.Compacted;
import io.kvorum.mvcc.watch.WatchMessage.Created;
import io.kvorum.mvcc.watch.WatchMessage.Denied;
import io.kvorum.mvcc.watch.WatchMessage.Events;
import io.kvorum.mvcc.watch.WatchMessage.Progress;
import io.kvorum.mvcc.watch.WatchMessage.Rejected;
import io.kvorum.mvcc.watch.WatchMessage.Rejected.Reason;
import io.kvorum.mvcc.watch.WatchMessage.StreamProgress;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/// Tests the behavior of a single stream (spec/api.md §3.3). Case numbers refer to spec/api.md §8.
class WatchStreamTest {
  private final WatchHubFixture member = WatchHubFixture.withDefaults();
  private final RecordingSink sink = new RecordingSink(RecordingSink.UNBOUNDED);
  private WatchStream stream;

  @BeforeEach
  void open() {
    stream = member.hub.open(sink, member.loop);
  }

  private List<WatchMessage> drainMessages() {
    member.settle();
    return sink.take();
  }

  private static String describe(EncodedEvent event) {
    return event.kind() + " " + event.key().toStringUtf8();
  }

  private static List<String> describeEvents(WatchMessage message) {
    return ((Events) message).events().stream().map(WatchStreamTest::describe).toList();
  }

  // Case 1.
  @Test
  void freshStore_watched_createdAtRevisionOneAndFirstEventAtTwo() {
    stream.create(fromNow("a"));
    member.put("a");

    List<WatchMessage> messages = drainMessages();

    assertThat(messages.getFirst()).isEqualTo(new Created(0, 1));
    assertThat(((Events) messages.get(1)).revision()).isEqualTo(2);
  }

  @Test
  void freshStore_watchedFromRevisionOne_hasNoEventsYet() {
    stream.create(fromRevision(1, "a"));
    member.put("a");

    assertThat(drainMessages()).hasSize(2).first().isEqualTo(new Created(0, 1));
  }

  @Test
  void serverAssignedIds_watcherCanceled_areNeverReused() {
    stream.create(fromNow("a"));
    stream.create(fromNow("a"));
    stream.cancel(1);
    stream.create(fromNow("a"));

    assertThat(sink.take())
        .containsExactly(
            new Created(0, 1), new Created(1, 1), new Canceled(1, 1), new Created(2, 1));
  }

  @Test
  void clientChosenIds_inUse_areRejectedAndSkipped() {
    stream.create(withId(1, fromNow("a")));
    stream.create(withId(-7, fromNow("a")));
    stream.create(withId(1, fromNow("b")));
    stream.create(fromNow("a"));
    stream.create(fromNow("a"));

    assertThat(sink.take())
        .containsExactly(
            new Created(1, 1),
            new Created(-7, 1),
            new Rejected(Reason.DUPLICATE_ID, 1),
            new Created(0, 1),
            new Created(2, 1));
  }

  // Cases 19, 31.
  @Test
  void rejectedCreates_reasonsInOrder_leaveNoTrace() {
    stream.create(withId(3, fromNow("a")));
    stream.create(withId(3, watch("b", "b", new Start.At(-1))));
    stream.create(withId(3, watch("b", "b", new Start.At(5))));
    stream.create(withId(3, fromNow("b")));
    stream.create(watch("b", "a", new Start.Now()));

    assertThat(sink.take())
        .containsExactly(
            new Created(3, 1),
            new Rejected(Reason.NEGATIVE_START_REVISION, 1),
            new Rejected(Reason.EMPTY_RANGE, 1),
            new Rejected(Reason.DUPLICATE_ID, 1),
            new Rejected(Reason.EMPTY_RANGE, 1));
    assertThat(member.hub.stats().watchers()).isEqualTo(1);
  }

  @Test
  void create_denied_leavesNoTrace() {
    stream.deny("no");

    assertThat(sink.take()).containsExactly(new Denied(OptionalLong.empty(), "no", 1));
    assertThat(member.hub.stats().watchers()).isZero();
  }

  @Test
  void watchersOfRange_terminated_getNoMoreEvents() {
    stream.create(fromNow("a"));
    stream.create(fromNow("b"));
    member.put("a");
    assertThat(drainMessages()).hasSize(3);

    stream.terminate(range ->
        range.contains(ByteString.copyFromUtf8("a")) ? Optional.of("no more") : Optional.empty());
    member.put("a");
    member.put("b");

    List<WatchMessage> messages = drainMessages();
    assertThat(messages).hasSize(2).first().isEqualTo(new Denied(OptionalLong.of(0), "no more", 2));
    assertThat(describeEvents(messages.getLast())).containsExactly("PUT b");
    assertThat(stream.watcherRange(0)).isEmpty();
    assertThat(stream.watcherRange(1)).contains(KeyRange.single(ByteString.copyFromUtf8("b")));
  }

  @Test
  void oneWatcher_terminated_getsNoMoreEvents() {
    stream.create(fromNow("a"));
    stream.create(fromNow("a"));
    assertThat(drainMessages()).hasSize(2);

    stream.terminate(1, "no more");
    stream.terminate(1, "again");
    member.put("a");

    List<WatchMessage> messages = drainMessages();
    assertThat(messages).hasSize(2).first().isEqualTo(new Denied(OptionalLong.of(1), "no more", 1));
    assertThat(describeEvents(messages.getLast())).containsExactly("PUT a");
  }

  // spec/mvcc.md §12 case 2: a watch that starts at the compacted revision gets all events from
  // there.
  @Test
  void startAtCompactedRevision_created_seesItsEvents() {
    member.put("a");
    member.put("a");
    member.put("a");
    member.compact(3);
    member.settle();

    stream.create(fromRevision(3, "a"));
    stream.create(fromRevision(2, "a"));

    List<WatchMessage> messages = drainMessages();
    assertThat(messages.subList(0, 3))
        .containsExactly(new Created(0, 4), new Created(1, 4), new Compacted(1, 3));
    assertThat(describeEvents(messages.get(3))).containsExactly("PUT a", "PUT a");
  }

  @Test
  void compactedWatcher_canceledByClient_getsCancelResponseAndFreesId() {
    member.put("a");
    member.put("a");
    member.compact(3);
    member.settle();
    stream.create(withId(5, fromRevision(2, "a")));
    stream.create(withId(5, fromNow("a")));
    stream.cancel(5);
    stream.create(withId(5, fromNow("a")));

    assertThat(sink.take())
        .containsExactly(
            new Created(5, 3),
            new Compacted(5, 3),
            new Rejected(Reason.DUPLICATE_ID, 3),
            new Canceled(5, 3),
            new Created(5, 3));
  }

  @Test
  void cancel_unknownId_getsNoResponse() {
    stream.cancel(0);

    assertThat(sink.take()).isEmpty();
  }

  @Test
  void canceledWatcher_eventsPublished_seesNone() {
    stream.create(fromNow("a"));
    member.put("a");
    stream.cancel(0);

    assertThat(drainMessages()).containsExactly(new Created(0, 1), new Canceled(0, 2));
  }

  // Case 35: the watcher gets everything after the revision that was readable at its creation.
  @Test
  void writeReadableButNotPublished_watchFromNow_startsAfterIt() {
    member.history.write(List.of(Op.put("a", "1")));
    stream.create(fromNow("a"));
    member.hub.publish(List.of(member.history.at(2)), 2, -1);
    member.put("a");

    List<WatchMessage> messages = drainMessages();

    assertThat(messages).hasSize(2).first().isEqualTo(new Created(0, 2));
    assertThat(((Events) messages.get(1)).revision()).isEqualTo(3);
  }

  // Case 36.
  @Test
  void startFarInTheFuture_storeJumpsAhead_watcherStaysAndGetsNothing() {
    stream.create(fromRevision(Long.MAX_VALUE, "a"));
    stream.create(fromRevision(4, "a"));
    member.history.write(List.of(Op.put("a", "2")));
    member.history.write(List.of(Op.put("a", "3")));
    member.history.write(List.of(Op.put("a", "4")));
    member.compact(4);

    List<WatchMessage> messages = drainMessages();

    assertThat(messages).hasSize(3);
    assertThat(((Events) messages.get(2)).recipient().watchId()).isEqualTo(1);
    assertThat(member.hub.stats().slowWatchers()).isZero();
    assertThat(member.hub.stats().watchers()).isEqualTo(2);
  }

  // Case 24: a watcher gets all events of a transaction in one response, live or from history.
  @Test
  void multiKeyTransaction_prefixWatched_arrivesInOneOrderedResponse() {
    stream.create(watch("a", "b", new Start.Now()));
    member.put("a2");
    member.publish(Op.put("a1", "1"), Op.put("b", "1"), Op.delete("a2"));
    stream.create(watch("a", "b", new Start.At(3)));

    List<WatchMessage> messages = drainMessages();

    assertThat(
            messages.stream().filter(Events.class::isInstance).map(WatchStreamTest::describeEvents))
        .containsExactly(
            List.of("PUT a2"), List.of("PUT a1", "DELETE a2"), List.of("PUT a1", "DELETE a2"));
  }

  // Case 23.
  @Test
  void overlappingWatchers_oneEvent_eachGetsItWithItsOwnOptions() {
    stream.create(fromNow("a", Option.PREV_KV, Option.FRAGMENT));
    stream.create(watch("", "\0", new Start.Now()));
    stream.create(watch("a", "c", new Start.Now(), Option.NO_PUT));
    member.put("a");

    assertThat(
            drainMessages().subList(3, 5).stream().map(message -> ((Events) message).recipient()))
        .containsExactly(
            new WatchMessage.Recipient(0, true, true), new WatchMessage.Recipient(1, false, false));
  }

  // Case 26.
  @Test
  void filters_everyEventDropped_noEmptyResponseAndProgressStillWorks() {
    stream.create(fromNow("a", Option.NO_PUT));
    stream.create(fromNow("a", Option.NO_DELETE));
    stream.create(fromNow("a", Option.NO_PUT, Option.NO_DELETE));
    member.put("a");
    member.publish(Op.delete("a"));
    member.settle();
    stream.requestProgress();

    List<WatchMessage> messages = sink.take();

    assertThat(describeEvents(messages.get(3))).containsExactly("PUT a");
    assertThat(((Events) messages.get(3)).recipient().watchId()).isEqualTo(1);
    assertThat(describeEvents(messages.get(4))).containsExactly("DELETE a");
    assertThat(messages.subList(5, messages.size())).containsExactly(new StreamProgress(3));
  }

  // Case 28.
  @Test
  void noWatchers_progressRequested_getsNoResponse() {
    stream.requestProgress();

    assertThat(drainMessages()).isEmpty();
  }

  // Case 27.
  @Test
  void unsyncedWatcher_progressRequestedImmediately_isWithheldUntilItsEventsAreSent() {
    member.put("a");
    member.put("b");
    member.settle();
    stream.create(fromRevision(2, "a"));
    stream.requestProgress();

    assertThat(sink.take()).containsExactly(new Created(0, 3));
    assertThat(drainMessages()).hasSize(1).first().isInstanceOf(Events.class);
    stream.requestProgress();
    assertThat(sink.take()).containsExactly(new StreamProgress(3));
  }

  @Test
  void futureWatcher_progressRequested_isWithheldUntilTheStoreReachesIt() {
    stream.create(fromNow("a"));
    stream.create(fromRevision(3, "a"));
    member.put("b");
    stream.requestProgress();
    assertThat(drainMessages()).containsExactly(new Created(0, 1), new Created(1, 1));

    member.put("b");
    stream.requestProgress();

    assertThat(drainMessages()).containsExactly(new StreamProgress(3));
  }

  @Test
  void compactedWatcher_notCanceledYet_blocksProgress() {
    member.put("a");
    member.put("a");
    member.compact(3);
    member.settle();
    stream.create(fromNow("a"));
    stream.create(fromRevision(2, "a"));
    stream.requestProgress();
    assertThat(sink.take()).doesNotHaveAnyElementsOfTypes(StreamProgress.class);

    stream.cancel(1);
    stream.requestProgress();

    assertThat(sink.take()).containsExactly(new Canceled(1, 3), new StreamProgress(3));
  }

  // Published events are sent before the progress notification that covers them.
  @Test
  void publishedButNotMatched_progressRequested_sendsTheEventsFirst() {
    stream.create(fromNow("a"));
    member.put("a");
    stream.requestProgress();

    List<WatchMessage> messages = sink.take();

    assertThat(messages.get(1)).isInstanceOf(Events.class);
    assertThat(messages.get(2)).isEqualTo(new StreamProgress(2));
  }

  // Case 29.
  @Test
  void progressTimer_fires_notifiesOnlyIdleWatchersThatOptedIn() {
    stream.create(fromNow("a", Option.PROGRESS_NOTIFY));
    stream.create(fromNow("b", Option.PROGRESS_NOTIFY));
    stream.create(fromNow("c"));
    member.put("a");
    member.put("z");
    member.settle();
    sink.take();

    stream.tick();
    assertThat(sink.take()).containsExactly(new Progress(1, 3));
    stream.tick();
    assertThat(sink.take()).containsExactly(new Progress(0, 3), new Progress(1, 3));
  }

  @Test
  void progressTimer_watcherUnsyncedFutureOrCompacted_sendsNothing() {
    member.put("a");
    member.put("a");
    member.compact(3);
    member.settle();
    stream.create(fromRevision(3, "a", Option.PROGRESS_NOTIFY));
    stream.create(fromRevision(9, "a", Option.PROGRESS_NOTIFY));
    stream.create(fromRevision(2, "a", Option.PROGRESS_NOTIFY));
    sink.take();

    stream.tick();

    assertThat(sink.take()).isEmpty();
  }

  // spec/mvcc.md §6: an event carries the previous key-value unless it creates the key.
  @Test
  void createUpdateDelete_watched_carryThePreviousKeyValue() {
    stream.create(fromNow("a", Option.PREV_KV));
    member.put("a");
    member.put("a");
    member.publish(Op.delete("a"));

    List<EncodedEvent> events =
        drainMessages().stream()
            .filter(Events.class::isInstance)
            .flatMap(message -> ((Events) message).events().stream())
            .toList();

    assertThat(events.stream().map(event -> event.previous().isEmpty()))
        .containsExactly(true, false, false);
    assertThat(events.getLast().kind()).isEqualTo(Change.Kind.DELETE);
  }

  // Case 32.
  @Test
  void closedStream_lateTasksRun_nothingIsSentAndNothingIsCounted() {
    member.put("a");
    stream.create(fromRevision(2, "a"));
    stream.create(fromNow("a"));
    member.put("a");
    sink.take();

    stream.close();
    stream.close();
    stream.onReady();
    stream.cancel(0);

    assertThat(drainMessages()).isEmpty();
    assertThat(member.hub.stats().streams()).isZero();
    assertThat(member.hub.stats().watchers()).isZero();
    assertThat(member.hub.stats().slowWatchers()).isZero();
  }
}
