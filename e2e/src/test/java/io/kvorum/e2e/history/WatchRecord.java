package io.kvorum.e2e.history;

import java.util.ArrayList;
import java.util.List;

/// Everything that one watcher received, possibly over several streams, each resuming after the
/// last event seen.
public final class WatchRecord {
  /// A watch response, with any fragments reassembled.
  sealed interface Response {
    record Events(List<Event> events) implements Response {}

    /// A progress notification: all events up to the revision have been sent.
    record Progress(long revision) implements Response {}
  }

  /// A change and the revision in which it was committed.
  public record Event(long revision, Change change) {}

  final String from;
  final String to;
  final long startRevision;
  final List<Response> responses = new ArrayList<>();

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
}
