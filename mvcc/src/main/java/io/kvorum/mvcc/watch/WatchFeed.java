package io.kvorum.mvcc.watch;

import io.kvorum.mvcc.ChangeSet;
import java.util.List;

/// The state that the applier publishes to the event loops: the ring buffer and the latest
/// revisions.
final class WatchFeed {
  private final WatchRing ring;
  private volatile PublishedState latest;

  /// The store revisions visible to watchers.
  record PublishedState(long currentRevision, long compactedRevision) {}

  WatchFeed(WatchLimits.Ring limits, long currentRevision, long compactedRevision) {
    ring = new WatchRing(limits, currentRevision + 1);
    latest = new PublishedState(currentRevision, compactedRevision);
  }

  /// Appends and publishes the revisions of an applied batch. Must be called on the `apply` thread.
  ///
  /// The ring buffer must hold consecutive revisions, so it is reset after a gap, which occurs when
  /// revisions are skipped because there are no watchers, or when a snapshot is installed. Watchers
  /// read missing revisions from history.
  void publish(List<ChangeSet> changes, PublishedState publishedState, Subscribers subscribers) {
    switch (subscribers) {
      case PRESENT -> {
        for (ChangeSet changeSet : changes) {
          if (changeSet.revision() != ring.next()) {
            ring.restartAt(changeSet.revision());
          }
          ring.append(RevisionBlock.of(changeSet));
        }
      }
      case NONE -> {}
    }
    if (ring.next() != publishedState.currentRevision() + 1) {
      ring.restartAt(publishedState.currentRevision() + 1);
    }
    latest = publishedState;
  }

  /// Whether any stream is open.
  enum Subscribers {
    NONE,
    PRESENT
  }

  /// Returns the latest published state. Its revisions are in the ring buffer unless evicted.
  /// Thread-safe.
  PublishedState latest() {
    return latest;
  }

  WatchRing ring() {
    return ring;
  }
}
