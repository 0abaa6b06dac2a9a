package io.kvorum.e2e.differential;

import io.kvorum.proto.etcd.WatchResponse;
import io.kvorum.proto.mvcc.Event;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/// Records everything one watcher received from one server. Events are merged into one list, and
/// violations of the stream guarantees are recorded (spec/api.md §3.3 Events).
///
/// Guarded by the lock of its [WatchLog].
final class RecordedWatcher {
  /// `--max-request-bytes` plus 512 KiB (spec/api.md §3.3 Fragment).
  private static final int MAX_FRAGMENT_BYTES = 2 << 20;

  private final Command.WatchCreate command;
  private final WatchedRange range;
  private final List<Event> events = new ArrayList<>();
  private final List<String> violations = new ArrayList<>();
  private Optional<WatchResponse> canceled = Optional.empty();
  private long lastRevision;
  private boolean inFragments;
  private int fragments;

  private int expectedEvents;
  private int baselinePosition;
  private int comparedEvents;

  RecordedWatcher(Command.WatchCreate command, WatchResponse created) {
    this.command = command;
    this.range = WatchedRange.of(command.request(), created.getHeader().getRevision());
  }

  Command.WatchCreate command() {
    return command;
  }

  List<Event> events() {
    return events;
  }

  List<String> violations() {
    return violations;
  }

  /// Returns the response that canceled the watcher because its start revision was compacted.
  Optional<WatchResponse> canceled() {
    return canceled;
  }

  /// Returns the number of non-final fragments.
  int fragments() {
    return fragments;
  }

  /// Records a response with events.
  void events(WatchResponse response) {
    if (response.getEventsCount() == 0) {
      violations.add("response without events: " + response);
    }
    long before = lastRevision;
    for (Event event : response.getEventsList()) {
      long revision = event.getKv().getModRevision();
      if (revision < lastRevision) {
        violations.add("revision " + revision + " after " + lastRevision);
      }
      if (event.hasPrevKv() && !command.request().getPrevKv()) {
        violations.add("a previous pair that was not asked for at revision " + revision);
      }
      lastRevision = revision;
      if (!isAtCompactedRevision(event)) {
        events.add(event);
      }
    }
    if (!inFragments
        && before != 0
        && response.getEventsCount() > 0
        && response.getEvents(0).getKv().getModRevision() == before) {
      violations.add("revision " + before + " split over responses");
    }
    if (response.getHeader().getRevision() < lastRevision) {
      violations.add("header older than the events of revision " + lastRevision);
    }
    if (response.getFragment() && !command.request().getFragment()) {
      violations.add("a fragment that was not asked for");
    }
    if (response.getFragment()) {
      fragments++;
    }
    if (command.request().getFragment()
        && response.getEventsCount() > 1
        && response.getSerializedSize() >= MAX_FRAGMENT_BYTES) {
      violations.add("a fragment of " + response.getSerializedSize() + " bytes");
    }
    inFragments = response.getFragment();
  }

  /// Returns whether the event is at the compacted revision itself. Such events are available only
  /// until the server physically deletes that history, which can happen any time after the
  /// compaction, so neither server has to send them to a later watcher.
  private boolean isAtCompactedRevision(Event event) {
    return event.getKv().getModRevision() == command.compactedRevision();
  }

  void canceled(WatchResponse response) {
    if (canceled.isPresent()) {
      violations.add("ended twice: " + response);
    }
    canceled = Optional.of(response);
  }

  boolean expectsCancel() {
    long start = command.request().getStartRevision();
    return start > 0 && start < command.compactedRevision();
  }

  /// Scans the new baseline events and counts those this watcher must receive.
  void expectFrom(List<Event> baseline) {
    while (baselinePosition < baseline.size()) {
      Event event = baseline.get(baselinePosition++);
      if (!expectsCancel() && range.covers(event) && !isAtCompactedRevision(event)) {
        expectedEvents++;
      }
    }
  }

  boolean isCaughtUp() {
    return events.size() >= expectedEvents && (!expectsCancel() || canceled.isPresent());
  }

  String progress() {
    return events.size()
        + " of "
        + expectedEvents
        + " events"
        + (expectsCancel() ? ", must end as compacted" : "")
        + (canceled.isPresent() ? ", ended" : "")
        + ": "
        + command.line();
  }

  /// Returns the events received since the last call.
  List<Event> takeNewEvents() {
    List<Event> fresh = List.copyOf(events.subList(comparedEvents, events.size()));
    comparedEvents = events.size();
    return fresh;
  }
}
