package io.kvorum.e2e.history;

import io.kvorum.common.check.WatchChecker;
import java.util.ArrayList;
import java.util.List;

/// Everything that one watcher received, possibly over several streams, each resuming after the
/// last event seen.
public final class WatchRecord {
  /// A watch response, with any fragments reassembled.
  private sealed interface Response {
    record Events(List<Event> events) implements Response {}

    /// A progress notification: all events up to the revision have been sent.
    record Progress(long revision) implements Response {}
  }

  /// A change and the revision in which it was committed.
  public record Event(long revision, Change change) {}

  private final String from;
  private final String to;
  private final long startRevision;
  private final List<Response> responses = new ArrayList<>();

  /// Creates an empty record for a watch on `[from, to)`.
  public WatchRecord(String from, String to, long startRevision) {
    this.from = from;
    this.to = to;
    this.startRevision = startRevision;
  }

  public WatchRecord events(List<Event> events) {
    responses.add(new Response.Events(List.copyOf(events)));
    return this;
  }

  public WatchRecord progress(long revision) {
    responses.add(new Response.Progress(revision));
    return this;
  }

  /// Returns the watcher's first violation, if any.
  ///
  /// @param expectedRevision the revision that the watcher must have caught up to
  public List<String> violations(CommittedHistory committed, long expectedRevision) {
    List<String> violations = new ArrayList<>();
    WatchChecker<Event> checker =
        new WatchChecker<>(watched(committed), startRevision, violations::add);
    for (Response response : responses) {
      switch (response) {
        case Response.Events(var events) -> checker.onEvents(events);
        case Response.Progress(var revision) -> checker.onProgress(revision);
      }
    }
    checker.onProgress(expectedRevision);
    return violations.stream().limit(1).toList();
  }

  private WatchChecker.History<Event> watched(CommittedHistory committed) {
    return new WatchChecker.History<>() {
      @Override
      public List<Event> eventsAt(long revision) {
        return committed.changesAt(revision).stream()
            .filter(change -> change.key().compareTo(from) >= 0 && change.key().compareTo(to) < 0)
            .map(change -> new Event(revision, change))
            .toList();
      }

      @Override
      public long revisionOf(Event event) {
        return event.revision();
      }
    };
  }
}
