package io.kvorum.mvcc.watch;

import java.util.ArrayList;
import java.util.List;

/// The events sent to one watcher in a single response.
final class WatchEventBatch {
  private final Watcher watcher;
  private final List<EncodedEvent> events;
  private long eventBytes;
  private long firstRevision;
  private long lastRevision;

  WatchEventBatch(Watcher watcher) {
    this(watcher, new ArrayList<>(1), 0);
  }

  /// Creates a batch with all events from one revision.
  WatchEventBatch(Watcher watcher, List<EncodedEvent> events, long revision) {
    this.watcher = watcher;
    this.events = events;
    this.eventBytes = EncodedEvent.totalSize(events, watcher.recipient().withPrevKv());
    this.firstRevision = revision;
    this.lastRevision = revision;
  }

  void add(EncodedEvent event, long revision) {
    EncodedEvent visible = watcher.visiblePart(event, revision);
    firstRevision = events.isEmpty() ? revision : firstRevision;
    events.add(visible);
    eventBytes += visible.elementSize(watcher.recipient().withPrevKv());
    lastRevision = revision;
  }

  Watcher watcher() {
    return watcher;
  }

  List<EncodedEvent> events() {
    return events;
  }

  /// Returns the serialized size of the events in a response.
  long eventBytes() {
    return eventBytes;
  }

  EventCursor.Extent extent() {
    return new EventCursor.Extent(firstRevision, lastRevision, events.size(), eventBytes);
  }

  long lastRevision() {
    return lastRevision;
  }
}
