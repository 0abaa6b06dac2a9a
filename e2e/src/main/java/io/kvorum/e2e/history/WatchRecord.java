package io.kvorum.e2e.history;

import java.util.ArrayList;
import java.util.List;

/// Everything that one watcher received. It may have used several streams, and resumed after the
/// last event it had seen.
public final class WatchRecord {
  /// One response of the watch. Its fragments must have been joined.
  sealed interface Response {
    record Events(List<Event> events) implements Response {}

    /// A progress notice: all events up to the revision have been sent.
    record Progress(long revision) implements Response {}
  }

  /// One event.
  public record Event(long revision, Change change) {}

  final String from;
  final String to;
  final long startRevision;
  final List<Response> responses = new ArrayList<>();

  /// Begins the record of a watch on the keys in `[from, to)`, from a revision on.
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
