package io.kvorum.e2e.history;

import io.kvorum.e2e.history.WatchRecord.Event;
import io.kvorum.e2e.history.WatchRecord.Response;
import java.util.ArrayList;
import java.util.List;

/// Checks that a watcher received every change to its keys exactly once and in order, with all
/// changes of a revision in one response. No event may follow a progress notification for the same
/// or a later revision.
public final class WatchChecker {
  private final WatchRecord record;
  private final List<String> violations = new ArrayList<>();

  private WatchChecker(WatchRecord record) {
    this.record = record;
  }

  /// Returns a description of each violation, if any.
  ///
  /// @param expectedRevision the revision that the watcher is expected to have caught up to
  public static List<String> violations(
      WatchRecord record, CommittedHistory committed, long expectedRevision) {
    WatchChecker checker = new WatchChecker(record);
    List<Event> received = checker.checkOrder();
    checker.checkAgainstHistory(received, committed, expectedRevision);
    return checker.violations;
  }

  @SuppressWarnings("AnnotateFormatMethod") // The annotation would add a dependency.
  private void fail(String format, Object... details) {
    violations.add(format.formatted(details));
  }

  /// Checks what can be verified without the history: ordering, atomic revisions and progress
  /// notifications. Returns all received events.
  private List<Event> checkOrder() {
    List<Event> received = new ArrayList<>();
    long deliveredRevision = record.startRevision - 1;
    for (Response response : record.responses) {
      switch (response) {
        case Response.Progress(var revision) ->
            deliveredRevision = Math.max(deliveredRevision, revision);
        case Response.Events(var events) -> {
          long floor = deliveredRevision;
          for (Event event : events) {
            if (event.revision() <= floor) {
              fail("%s arrived, but everything up to revision %d had been sent", event, floor);
            }
            if (event.revision() < deliveredRevision) {
              fail("%s arrived after revision %d", event, deliveredRevision);
            }
            deliveredRevision = Math.max(deliveredRevision, event.revision());
          }
          received.addAll(events);
        }
      }
    }
    return received;
  }

  /// Checks that the events match the committed changes to the watched keys.
  private void checkAgainstHistory(
      List<Event> received, CommittedHistory committed, long expectedRevision) {
    int next = 0;
    long progress = highestProgress();
    for (var revision : committed.revisions().tailMap(record.startRevision, true).entrySet()) {
      for (Change change : revision.getValue()) {
        if (change.key().compareTo(record.from) < 0 || change.key().compareTo(record.to) >= 0) {
          continue;
        }
        Event expected = new Event(revision.getKey(), change);
        if (next < received.size() && received.get(next).equals(expected)) {
          next++;
        } else if (next < received.size()
            || revision.getKey() <= Math.max(progress, expectedRevision)) {
          String actual = next < received.size() ? received.get(next).toString() : "nothing";
          fail("%s is missing; received %s instead", expected, actual);
          return;
        }
      }
    }
    if (next < received.size()) {
      fail("%s was never committed", received.get(next));
    }
  }

  /// The highest revision in any progress notification.
  private long highestProgress() {
    long highest = 0;
    for (Response response : record.responses) {
      if (response instanceof Response.Progress(var revision)) {
        highest = Math.max(highest, revision);
      }
    }
    return highest;
  }
}
