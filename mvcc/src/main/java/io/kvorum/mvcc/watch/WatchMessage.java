package io.kvorum.mvcc.watch;

import java.util.List;
import java.util.OptionalLong;

/// A message from a watch stream to its client. Messages are delivered in order.
public sealed interface WatchMessage {

  /// A watcher was created. If no start revision was given, it starts after `revision`.
  record Created(long watchId, long revision) implements WatchMessage {}

  /// A create request was rejected.
  record Rejected(Reason reason, long revision) implements WatchMessage {
    /// Rejection reasons, in the order they are checked.
    public enum Reason {
      NEGATIVE_START_REVISION,
      EMPTY_RANGE,
      DUPLICATE_ID
    }
  }

  /// The stream's owner denied a create request or canceled an existing watcher.
  ///
  /// @param watchId the canceled watcher; empty if none was created
  record Denied(OptionalLong watchId, String reason, long revision) implements WatchMessage {}

  /// A batch of events for one watcher. A revision is never split across batches.
  ///
  /// @param revision the response header revision, at least that of the last event
  record Events(Recipient recipient, long revision, List<EncodedEvent> events)
      implements WatchMessage {}

  /// Like [Events], for a batch that the sink reads in chunks as it sends them. Until it closes the
  /// cursor, the sink is not ready and queues other messages.
  ///
  /// @param revision the response header revision
  record ChunkedEvents(Recipient recipient, long revision, EventCursor events)
      implements WatchMessage {}

  /// The target watcher and its delivery options.
  ///
  /// @param withPrevKv whether events include the previous key-value
  /// @param allowFragments whether a large response can be fragmented
  record Recipient(long watchId, boolean withPrevKv, boolean allowFragments) {}

  /// A progress notification: all of the watcher's events through `revision` have been sent.
  record Progress(long watchId, long revision) implements WatchMessage {}

  /// A stream-wide progress notification: all events through `revision` have been sent to all
  /// watchers.
  record StreamProgress(long revision) implements WatchMessage {}

  /// The watcher's next revision has been compacted. Its ID stays in use until the client cancels
  /// it.
  record Compacted(long watchId, long compactRevision) implements WatchMessage {}

  /// The watcher was canceled at the client's request.
  record Canceled(long watchId, long revision) implements WatchMessage {}
}
