package io.kvorum.mvcc.watch;

import io.kvorum.mvcc.KeyRange;
import java.util.Set;

/// A request to create a watcher.
///
/// @param start the first revision to watch
public record CreateWatchRequest(WatcherId id, KeyRange range, Start start, Set<Option> options) {
  public CreateWatchRequest {
    options = Set.copyOf(options);
  }

  /// The watcher's ID within its stream.
  public sealed interface WatcherId {
    /// Assigns the next available ID, starting from 0. Assigned IDs are never reused.
    record Auto() implements WatcherId {}

    /// A client-specified ID, which must not be in use on the stream.
    record Explicit(long id) implements WatcherId {}
  }

  /// A watcher's start revision.
  public sealed interface Start {
    /// Starts after the current revision at creation time.
    record Now() implements Start {}

    /// Starts at the given revision, which can be in the past or the future.
    record At(long revision) implements Start {}
  }

  /// Watch options.
  public enum Option {
    NO_PUT,
    NO_DELETE,
    PREV_KV,
    PROGRESS_NOTIFY,
    FRAGMENT
  }
}
