package io.kvorum.mvcc.watch;

import io.kvorum.common.Invariant;
import io.kvorum.mvcc.Change;
import io.kvorum.mvcc.KeyRange;
import io.kvorum.mvcc.watch.CreateWatchRequest.Option;
import java.util.EnumSet;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/// A watcher's key range, options and progress.
///
/// A watcher has received exactly the matching events below the greater of `minRevision` and its
/// group's position. Most watchers simply advance with their group. `minRevision` is a per-watcher
/// lower bound that matters when the watcher starts at a future revision, joins a group that is
/// further behind, or receives events ahead of its group.
final class Watcher {
  private final WatchStream stream;
  private final WatchMessage.Recipient recipient;
  private final KeyRange range;
  private final Set<Option> options;

  private long progressFloor;
  private long minRevision;
  private boolean notifiedSinceTick;

  /// The compacted revision whose events are sent without previous key-values, or 0.
  private volatile long revisionWithoutPrevKvs;

  /// The sizing result for the upcoming large revision, if this watcher's events must be streamed.
  private Optional<SizingPass.Result.Streamed> streamedMatch = Optional.empty();

  // Null once the watcher is canceled. Each link is null while the watcher is not in that index.
  private @Nullable WatcherGroup group;
  private WatcherList.@Nullable Link groupLink;
  private WatcherList.@Nullable Link syncedLink;

  /// Creates a watcher that starts at revision `minRevision`.
  ///
  /// @param progressFloor see [#progressFloor()]
  /// @param compactedRevision the store's compacted revision
  Watcher(
      WatchStream stream,
      long id,
      CreateWatchRequest request,
      long minRevision,
      long progressFloor,
      long compactedRevision) {
    this.stream = stream;
    this.range = request.range();
    this.options = request.options().isEmpty() ? Set.of() : EnumSet.copyOf(request.options());
    this.recipient =
        new WatchMessage.Recipient(
            id, options.contains(Option.PREV_KV), options.contains(Option.FRAGMENT));
    this.minRevision = minRevision;
    this.progressFloor = progressFloor;
    this.revisionWithoutPrevKvs = minRevision == compactedRevision ? minRevision : 0;
  }

  WatchStream stream() {
    return stream;
  }

  long id() {
    return recipient.watchId();
  }

  KeyRange range() {
    return range;
  }

  WatchMessage.Recipient recipient() {
    return recipient;
  }

  /// Returns the delivery options for the events at `revision`. As in etcd, those at the compacted
  /// revision have no previous key-values. Thread-safe.
  WatchMessage.Recipient recipientAt(long revision) {
    return revision == revisionWithoutPrevKvs
        ? new WatchMessage.Recipient(id(), false, recipient.allowFragments())
        : recipient;
  }

  /// Returns `event` as this watcher receives it; see [#recipientAt]. Thread-safe.
  EncodedEvent visiblePart(EncodedEvent event, long revision) {
    return revision == revisionWithoutPrevKvs && recipient.withPrevKv()
        ? event.withoutPrevious()
        : event;
  }

  /// Returns whether `event` at `revision` should be sent to this watcher.
  boolean matches(EncodedEvent event, long revision) {
    return revision >= minRevision && matches(event.kind());
  }

  /// Returns whether this event type passes the watcher's filters. Thread-safe.
  boolean matches(Change.Kind kind) {
    return switch (kind) {
      case PUT -> !options.contains(Option.NO_PUT);
      case DELETE -> !options.contains(Option.NO_DELETE);
    };
  }

  long minRevision() {
    return minRevision;
  }

  /// Returns the sizing result for `revision`, if this watcher's events must be streamed.
  Optional<SizingPass.Result.Streamed> streamedMatchAt(long revision) {
    return streamedMatch.filter(match -> match.revision() == revision);
  }

  void setStreamedMatch(SizingPass.Result.Streamed match) {
    streamedMatch = Optional.of(match);
  }

  /// Omits the previous key-values at `revision`, which therefore has to be sized again.
  void omitPrevKvsAt(long revision) {
    revisionWithoutPrevKvs = revision;
    streamedMatch = Optional.empty();
  }

  /// Suppresses all events below `revision`.
  void advanceMinRevision(long revision) {
    minRevision = Math.max(minRevision, revision);
  }

  /// Records that events through `revision` have been sent.
  void onEventsSent(long revision) {
    Invariant.check(
        revision >= minRevision,
        "watcher %d at revision %d received duplicate revision %d",
        id(),
        minRevision,
        revision);
    minRevision = revision + 1;
    notifiedSinceTick = true;
  }

  /// Returns the lowest revision for a progress notification. An earlier one would contradict the
  /// requested start revision.
  long progressFloor() {
    return progressFloor;
  }

  /// Rules out all further progress notifications, because this watcher has missed events.
  void onCompacted() {
    progressFloor = Long.MAX_VALUE;
  }

  /// Called when the progress timer fires. Returns whether a progress notification is due, which is
  /// never the case if events were sent since the last tick.
  boolean tick() {
    boolean due = options.contains(Option.PROGRESS_NOTIFY) && !notifiedSinceTick;
    notifiedSinceTick = false;
    return due;
  }

  @Nullable WatcherGroup group() {
    return group;
  }

  void joinGroup(WatcherGroup newGroup, WatcherList.Link link) {
    Invariant.check(group == null, "watcher %d is already in a group", id());
    group = newGroup;
    groupLink = link;
  }

  WatcherList.Link leaveGroup() {
    WatcherList.Link link = groupLink;
    if (link == null) {
      throw notInIndex();
    }
    group = null;
    groupLink = null;
    return link;
  }

  void addToSyncedIndex(WatcherList.Link link) {
    Invariant.check(syncedLink == null, "watcher %d is already synced", id());
    syncedLink = link;
  }

  WatcherList.Link removeFromSyncedIndex() {
    WatcherList.Link link = syncedLink;
    if (link == null) {
      throw notInIndex();
    }
    syncedLink = null;
    return link;
  }

  private IllegalStateException notInIndex() {
    return new IllegalStateException("watcher " + id() + " is not in the index");
  }
}
