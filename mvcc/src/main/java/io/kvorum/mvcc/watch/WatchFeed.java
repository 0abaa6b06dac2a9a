package io.kvorum.mvcc.watch;

import io.kvorum.mvcc.ChangeSet;
import java.util.List;

/// The state that the applier publishes to the event loops: the ring buffer and the latest
/// revisions.
final class WatchFeed {
  private final WatchRing ring;
  private volatile Published newest;

  /// The store revisions visible to watchers.
  record Published(long head, long compacted) {}

  WatchFeed(WatchLimits.Ring limits, long head, long compacted) {
    ring = new WatchRing(limits, head + 1);
    newest = new Published(head, compacted);
  }

  /// Appends and publishes the revisions of an applied batch. Must be called on the `apply` thread.
  ///
  /// The ring buffer must hold consecutive revisions, so it is reset after a gap, which occurs when
  /// revisions are skipped for lack of watchers or a snapshot is installed. Watchers read missing
  /// revisions from history.
  void publish(List<ChangeSet> changes, Published published, Audience audience) {
    switch (audience) {
      case SOMEBODY -> {
        for (ChangeSet change : changes) {
          if (change.revision() != ring.next()) {
            ring.restartAt(change.revision());
          }
          ring.append(RevisionBlock.of(change));
        }
      }
      case NOBODY -> {}
    }
    if (ring.next() != published.head() + 1) {
      ring.restartAt(published.head() + 1);
    }
    newest = published;
  }

  /// Whether any stream is open.
  enum Audience {
    NOBODY,
    SOMEBODY
  }

  /// Returns the latest published state. Its revisions are in the ring buffer unless evicted.
  /// Thread-safe.
  Published newest() {
    return newest;
  }

  WatchRing ring() {
    return ring;
  }
}
