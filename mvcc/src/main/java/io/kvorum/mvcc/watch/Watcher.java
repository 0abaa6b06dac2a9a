package io.kvorum.mvcc.watch;

import io.kvorum.invariant.Invariant;
import io.kvorum.mvcc.Change;
import io.kvorum.mvcc.KeyRange;
import io.kvorum.mvcc.watch.WatchCreate.Option;
import java.util.EnumSet;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/// A watcher's key range, options and progress.
///
/// A watcher has received exactly the matching events below the greater of `next` and its group's
/// position. Most watchers simply advance with their group. `next` is a per-watcher lower bound
/// that matters when the watcher starts at a future revision, joins a group that is further behind,
/// or receives events ahead of its group.
final class Watcher {
  private final WatchStream stream;
  private final WatchMessage.Delivered delivered;
  private final KeyRange range;
  private final Set<Option> options;
  private final long progressFrom;

  private long next;
  private boolean toldSinceTick;

  /// The sizing result for the upcoming large revision, if this watcher's events must be streamed.
  private Optional<Survey.Found.Many> many = Optional.empty();

  // Null once the watcher is canceled. Each link is null while the watcher is not in that index.
  private @Nullable Cohort cohort;
  private WatcherGroup.@Nullable Link cohortLink;
  private WatcherGroup.@Nullable Link syncedLink;

  /// Creates a watcher that starts at revision `next`.
  ///
  /// @param progressFrom the minimum revision for progress notifications
  Watcher(WatchStream stream, long id, WatchCreate create, long next, long progressFrom) {
    this.stream = stream;
    this.range = create.range();
    this.options = create.options().isEmpty() ? Set.of() : EnumSet.copyOf(create.options());
    this.delivered =
        new WatchMessage.Delivered(
            id, options.contains(Option.PREVIOUS_PAIR), options.contains(Option.FRAGMENTS));
    this.next = next;
    this.progressFrom = progressFrom;
  }

  WatchStream stream() {
    return stream;
  }

  long id() {
    return delivered.watchId();
  }

  KeyRange range() {
    return range;
  }

  WatchMessage.Delivered delivered() {
    return delivered;
  }

  /// Returns whether `event` at `revision` should be sent to this watcher.
  boolean wants(WatchEvent event, long revision) {
    return revision >= next && wants(event.kind());
  }

  /// Returns whether this event type passes the watcher's filters. Thread-safe.
  boolean wants(Change.Kind kind) {
    return switch (kind) {
      case PUT -> !options.contains(Option.NO_PUTS);
      case DELETE -> !options.contains(Option.NO_DELETES);
    };
  }

  long next() {
    return next;
  }

  /// Returns the sizing result for `revision`, if this watcher's events must be streamed.
  Optional<Survey.Found.Many> manyAt(long revision) {
    return many.filter(found -> found.revision() == revision);
  }

  void getsMany(Survey.Found.Many found) {
    many = Optional.of(found);
  }

  /// Suppresses all events below `revision`.
  void raiseNext(long revision) {
    next = Math.max(next, revision);
  }

  /// Records that events through `revision` have been sent.
  void told(long revision) {
    Invariant.check(
        revision >= next, "watcher %d at %d got revision %d again", id(), next, revision);
    next = revision + 1;
    toldSinceTick = true;
  }

  /// Returns whether a progress notification at `revision` is consistent with the requested start
  /// revision.
  boolean allowsProgressAt(long revision) {
    return revision >= progressFrom;
  }

  /// Called when the progress timer fires. Returns whether a progress notification is due, which is
  /// never the case if events were sent since the last tick.
  boolean tick() {
    boolean due = options.contains(Option.PROGRESS_NOTICES) && !toldSinceTick;
    toldSinceTick = false;
    return due;
  }

  @Nullable Cohort cohort() {
    return cohort;
  }

  void join(Cohort joined, WatcherGroup.Link link) {
    Invariant.check(cohort == null, "watcher %d is already in a group", id());
    cohort = joined;
    cohortLink = link;
  }

  WatcherGroup.Link leaveCohort() {
    WatcherGroup.Link link = cohortLink;
    if (link == null) {
      throw notThere();
    }
    cohort = null;
    cohortLink = null;
    return link;
  }

  void joinSynced(WatcherGroup.Link link) {
    Invariant.check(syncedLink == null, "watcher %d is already synced", id());
    syncedLink = link;
  }

  WatcherGroup.Link leaveSynced() {
    WatcherGroup.Link link = syncedLink;
    if (link == null) {
      throw notThere();
    }
    syncedLink = null;
    return link;
  }

  private IllegalStateException notThere() {
    return new IllegalStateException("watcher " + id() + " is not in the index");
  }
}
