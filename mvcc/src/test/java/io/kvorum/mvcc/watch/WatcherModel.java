package io.kvorum.mvcc.watch;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.mvcc.Change;
import io.kvorum.mvcc.watch.WatchCreate.Option;
import java.util.List;

/// Computes the messages that a watcher is allowed to receive from the full list of revisions.
final class WatcherModel {
  private final SimulatedHistory history;
  private final WatchCreate create;
  private final long start;
  private long cursor;
  private long lastProgress;

  WatcherModel(SimulatedHistory history, WatchCreate create, long createdRevision) {
    this.history = history;
    this.create = create;
    this.start =
        switch (create.start()) {
          case WatchCreate.Start.Now() -> createdRevision + 1;
          case WatchCreate.Start.At(long revision) -> revision;
        };
    this.cursor = Math.max(start, 2);
  }

  /// Checks that the message has exactly the next events, in whole revisions.
  void told(WatchMessage.Events message) {
    List<WatchEvent> events = message.events();
    assertThat(events).isNotEmpty();
    int told = 0;
    while (told < events.size()) {
      assertThat(cursor).as("revisions left for %s", message).isLessThanOrEqualTo(history.head());
      for (WatchEvent expected : expectedAt(cursor)) {
        assertThat(told).as("revision %s is whole", cursor).isLessThan(events.size());
        assertThat(events.get(told)).isEqualTo(expected);
        told++;
      }
      cursor++;
    }
    assertThat(message.revision()).isGreaterThanOrEqualTo(cursor - 1);
    assertThat(message.to().withPrevious())
        .isEqualTo(create.options().contains(Option.PREVIOUS_PAIR));
  }

  /// Checks that the watcher got everything up to `revision` and that progress is monotonic.
  void progressed(long revision) {
    assertThat(nextExpected()).as("events delivered before progress").isGreaterThan(revision);
    assertThat(revision).isGreaterThanOrEqualTo(lastProgress);
    assertThat(allowsProgressAt(revision)).isTrue();
    lastProgress = revision;
  }

  /// Progress must not be reported below the watcher's creation or start revision.
  boolean allowsProgressAt(long revision) {
    return switch (create.start()) {
      case WatchCreate.Start.Now() -> revision >= start - 1;
      case WatchCreate.Start.At(long wanted) -> revision >= wanted;
    };
  }

  /// Checks the revision of a cancellation. Another compaction may have followed since.
  void compacted(long revision) {
    assertThat(revision).isLessThanOrEqualTo(history.compactedRevision());
    assertThat(Math.min(start, cursor)).isLessThan(revision);
  }

  boolean isComplete() {
    return nextExpected() > history.head();
  }

  private long nextExpected() {
    long revision = cursor;
    while (revision <= history.head() && expectedAt(revision).isEmpty()) {
      revision++;
    }
    return revision;
  }

  private List<WatchEvent> expectedAt(long revision) {
    return history.at(revision).changes().stream()
        .filter(change -> create.range().contains(change.keyValue().key()))
        .filter(change -> !create.options().contains(dropping(change.kind())))
        .map(WatchEvent::of)
        .toList();
  }

  private static Option dropping(Change.Kind kind) {
    return switch (kind) {
      case PUT -> Option.NO_PUTS;
      case DELETE -> Option.NO_DELETES;
    };
  }
}
