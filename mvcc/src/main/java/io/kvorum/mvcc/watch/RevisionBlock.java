package io.kvorum.mvcc.watch;

import io.kvorum.mvcc.Change;
import io.kvorum.mvcc.ChangeSet;
import java.util.ArrayList;
import java.util.List;

/// The encoded, immutable events of one revision, in sub revision order. A block is published,
/// buffered, read and delivered as a unit. An oversized revision is represented by an empty
/// placeholder, and its events are streamed from history ([LargeRevisionHandler]).
///
/// @param bytes the approximate heap size, counted against limits
record RevisionBlock(long revision, List<EncodedEvent> events, long bytes) {
  private static final long PLACEHOLDER_BYTES = 64;

  RevisionBlock {
    events = List.copyOf(events);
  }

  static RevisionBlock of(ChangeSet changes) {
    List<EncodedEvent> events = new ArrayList<>(changes.changes().size());
    long bytes = 0;
    for (Change change : changes.changes()) {
      EncodedEvent event = EncodedEvent.of(change);
      events.add(event);
      bytes += event.heapBytes();
    }
    return new RevisionBlock(changes.revision(), events, bytes);
  }

  static RevisionBlock placeholder(long revision) {
    return new RevisionBlock(revision, List.of(), PLACEHOLDER_BYTES);
  }

  /// Returns whether this is a placeholder. Every revision has events, so only placeholders are
  /// empty.
  boolean isPlaceholder() {
    return events.isEmpty();
  }
}
