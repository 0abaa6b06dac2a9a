package io.kvorum.mvcc.watch;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.mvcc.Change;
import io.kvorum.mvcc.watch.CreateWatchRequest.Option;
import java.util.List;

/// Computes the messages that a watcher is allowed to receive from the full list of revisions.
final class WatcherModel {
  private final SimulatedHistory history;
  private final CreateWatchRequest create;
  private final long start;
  private final long compactedAtCreation;
  private long cursor;
  private long lastProgress;

  WatcherModel(SimulatedHistory history, CreateWatchRequest create, long createdRevision) {
    this.history = history;
    this.create = create;
    this.start =
        switch (create.start()) {
          case CreateWatchRequest.Start.Now() -> createdRevision + 1;
          case CreateWatchRequest.Start.At(long revision) -> revision;
        };
    this.compactedAtCreation = history.compactedRevision();
    this.cursor = Math.max(start, 2);
  }

  /// Checks that the message has exactly the next events, in whole revisions.
  void onEvents(WatchMessage.Events message) {
    List<EncodedEvent> events = message.events();
    assertThat(events).isNotEmpty();
    boolean withPrevKv = create.options().contains(Option.PREV_KV);
    int received = 0;
    while (received < events.size()) {
      assertThat(cursor)
          .as("revisions remaining for %s", message)
          .isLessThanOrEqualTo(history.currentRevision());
      for (EncodedEvent expected : expectedAt(cursor)) {
        assertThat(received).as("revision %s is not split", cursor).isLessThan(events.size());
        EncodedEvent event = events.get(received);
        assertThat(message.recipient().withPrevKv() ? event : event.withoutPrevious())
            .isEqualTo(
                message.recipient().withPrevKv() && cursor != compactedAtCreation
                    ? expected
                    : expected.withoutPrevious());
        received++;
      }
      cursor++;
    }
    assertThat(message.revision()).isGreaterThanOrEqualTo(cursor - 1);
    if (cursor - 1 > history.compactedRevision()) { // as in etcd, a compaction can take them away
      assertThat(message.recipient().withPrevKv()).isEqualTo(withPrevKv);
    }
  }

  /// Checks that the watcher got everything up to `revision` and that progress is monotonic.
  void onProgress(long revision) {
    assertThat(nextExpected()).as("events delivered before progress").isGreaterThan(revision);
    assertThat(revision).isGreaterThanOrEqualTo(lastProgress);
    assertThat(allowsProgressAt(revision)).isTrue();
    lastProgress = revision;
  }

  /// Progress must not be reported below the watcher's creation or start revision.
  boolean allowsProgressAt(long revision) {
    return switch (create.start()) {
      case CreateWatchRequest.Start.Now() -> revision >= start - 1;
      case CreateWatchRequest.Start.At(long wanted) -> revision >= wanted;
    };
  }

  /// Checks the revision of a cancellation. Another compaction may have followed since.
  void onCompacted(long revision) {
    assertThat(revision).isLessThanOrEqualTo(history.compactedRevision());
    assertThat(Math.min(start, cursor)).isLessThan(revision);
  }

  boolean isComplete() {
    return nextExpected() > history.currentRevision();
  }

  private long nextExpected() {
    long revision = cursor;
    while (revision <= history.currentRevision() && expectedAt(revision).isEmpty()) {
      revision++;
    }
    return revision;
  }

  private List<EncodedEvent> expectedAt(long revision) {
    return history.at(revision).changes().stream()
        .filter(change -> create.range().contains(change.keyValue().key()))
        .filter(change -> !create.options().contains(filterFor(change.kind())))
        .map(EncodedEvent::of)
        .toList();
  }

  private static Option filterFor(Change.Kind kind) {
    return switch (kind) {
      case PUT -> Option.NO_PUT;
      case DELETE -> Option.NO_DELETE;
    };
  }
}
