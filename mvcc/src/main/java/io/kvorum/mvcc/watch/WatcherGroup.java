package io.kvorum.mvcc.watch;

import com.google.protobuf.ByteString;
import io.kvorum.common.Invariant;
import io.kvorum.mvcc.KeyRange;
import io.kvorum.mvcc.RangeSet;
import java.util.ArrayDeque;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/// A group of watchers on one stream that advance through history together.
///
/// ```
///    sent                pending                 not yet matched
///  ───────────┬───────────────────────────────┬──────────────────▶ revisions
///          replayFrom                      position
/// ```
///
/// Matched events are queued in `pending` until the stream accepts them. They can be dropped at any
/// time, which rewinds `position` to `replayFrom` so that they are matched again. Each watcher
/// tracks its own next revision, so no event is delivered twice.
final class WatcherGroup {
  /// The scheduling state of an unsynced group in [CatchUpScheduler].
  enum State {
    IDLE,
    QUEUED,
    WAITING_TO_READ,
    READING,
    REMOVED
  }

  /// A larger group reads the events of all keys, because listing its own would take too long.
  private static final int MAX_LISTED_WATCHERS = 1_024;

  private static final int MAX_LISTED_BYTES = 128 << 10;

  private final WatchStream stream;
  private final WatcherIndex index = new WatcherIndex();
  private final ArrayDeque<PendingBatch> pending = new ArrayDeque<>();
  private ArrayDeque<Watcher> unmatchedWatchers = new ArrayDeque<>(0); // see matchSomeWatchers
  private @Nullable RangeSet keys; // null until it is needed
  private boolean readsAllKeys;
  private long position;
  private long replayFrom;
  private long startPosition; // where the group was created, or last rewound to
  private long pendingBytes;
  private int pendingEvents;
  private State state = State.IDLE;

  private record PendingBatch(WatchEventBatch batch, long headerRevision) {}

  WatcherGroup(WatchStream stream, long position) {
    this.stream = stream;
    this.position = position;
    this.replayFrom = position;
    this.startPosition = position;
  }

  WatchStream stream() {
    return stream;
  }

  void add(Watcher watcher) {
    watcher.joinGroup(this, index.add(watcher));
    keys = null;
  }

  void remove(Watcher watcher) {
    index.remove(watcher.leaveGroup());
    keys = null;
  }

  boolean isEmpty() {
    return index.isEmpty();
  }

  int size() {
    return index.size();
  }

  /// Returns a copy of the group's watchers.
  List<Watcher> watchers() {
    return index.sample(index.size());
  }

  /// Returns up to `limit` of the watchers.
  List<Watcher> sample(int limit) {
    return index.sample(limit);
  }

  /// Returns at least the keys that the group watches.
  RangeSet keys() {
    if (readsAllKeys || size() > MAX_LISTED_WATCHERS) {
      return RangeSet.ALL;
    }
    if (keys == null) {
      stream.shares().chargeMatches(stream.owner().tenant(), size());
      List<KeyRange> ranges = watchers().stream().map(Watcher::range).toList();
      long bytes = 0;
      for (KeyRange range : ranges) {
        bytes += (long) range.start().size() + range.end().map(ByteString::size).orElse(0);
      }
      keys = bytes > MAX_LISTED_BYTES ? RangeSet.ALL : RangeSet.of(ranges);
    }
    return keys;
  }

  /// Sets whether [#keys] returns all keys, for a group that keeps gaining watchers.
  void setReadsAllKeys(boolean value) {
    readsAllKeys = value;
  }

  long position() {
    return position;
  }

  /// Returns the first revision that may have events that were not sent yet.
  long firstUnsentRevision() {
    return pending.isEmpty() ? position : replayFrom;
  }

  /// Skips to `revision`. The intervening revisions were handled elsewhere or are not needed by
  /// this group.
  void skipTo(long revision) {
    Invariant.check(
        pending.isEmpty(), "watcher group at %d would skip its pending events", position);
    Invariant.check(
        revision >= position, "watcher group at %d cannot skip to %d", position, revision);
    position = revision;
  }

  /// Rewinds to `revision` for a watcher that starts there. Existing watchers record their progress
  /// first, so that compacting revisions they have already seen does not cancel them.
  ///
  /// A client can create watchers that each start a little earlier. Unless the group has advanced
  /// in between, there is no progress to record, so they cost one pass per step of the group
  /// instead of one each.
  void rewindTo(long revision) {
    dropPending();
    if (position > startPosition) {
      watchers().forEach(watcher -> watcher.advanceMinRevision(position));
    }
    position = Math.min(position, revision);
    startPosition = position;
  }

  /// Matches blocks until enough events are pending.
  ///
  /// @param blocks include every event of the group's keys from its position up to `end`
  /// @param headerRevision the store revision for response headers
  void match(List<RevisionBlock> blocks, long end, long headerRevision) {
    skipTo(blocks.isEmpty() ? end : blocks.getFirst().revision());
    if (blocks.isEmpty()) {
      return;
    }
    replayFrom = position;
    long maxMatches = stream.shares().maxMatches();
    if (!unmatchedWatchers.isEmpty()) {
      matchSomeWatchers(blocks.getFirst(), maxMatches);
      return;
    }
    EventMatcher matcher = new EventMatcher(index, (watcher, cost) -> true);
    int count = 0;
    boolean isComplete;
    do {
      isComplete = matcher.tryAdd(blocks.get(count), maxMatches);
      // Stopping well before the limit makes it rare that a block is left incomplete.
    } while (isComplete && ++count < blocks.size() && matcher.matchCount() <= maxMatches / 4);
    stream
        .shares()
        .chargeMatches(stream.owner().tenant(), matcher.lookupCount() + matcher.matchCount());
    if (isComplete) {
      position = count < blocks.size() ? blocks.get(count).revision() : end;
      blocks.subList(0, count).forEach(block -> pendingBytes += block.bytes());
      matcher
          .batches()
          .forEach(batch -> enqueue(batch, Math.max(headerRevision, batch.lastRevision())));
    } else if (count > 0) {
      match(blocks.subList(0, count), blocks.get(count).revision(), headerRevision);
    } else {
      matchSomeWatchers(blocks.getFirst(), maxMatches);
    }
  }

  /// Matches a revision that has too many matches for one step against some of the watchers that
  /// still need it. The others are kept for the next steps, so that each need not search for them.
  private void matchSomeWatchers(RevisionBlock block, long maxMatches) {
    if (unmatchedWatchers.isEmpty()) {
      unmatchedWatchers = new ArrayDeque<>(watchersAtPosition());
    }
    if (unmatchedWatchers.isEmpty()) {
      position++;
      return;
    }
    Set<Watcher> unmatched = new LinkedHashSet<>();
    long matches = 0;
    while (matches < maxMatches && !unmatchedWatchers.isEmpty()) {
      Watcher watcher = unmatchedWatchers.remove();
      if (watcher.group() == this && watcher.minRevision() <= position) {
        unmatched.add(watcher);
      }
      matches +=
          watcher.range().isSingleKey()
              ? 1
              : SyncedWatchers.MATCHES_PER_RANGE + (long) block.events().size();
    }
    stream.shares().chargeMatches(stream.owner().tenant(), block.events().size() + matches);
    WatcherIndex subset = new WatcherIndex();
    unmatched.forEach(subset::add);
    EventMatcher matcher = new EventMatcher(subset, (watcher, cost) -> true);
    block.events().forEach(event -> matcher.add(event, position));
    pendingBytes = block.bytes();
    for (WatchEventBatch batch : matcher.batches()) {
      unmatched.remove(batch.watcher());
      enqueue(batch, position);
    }
    unmatched.forEach(watcher -> watcher.advanceMinRevision(position + 1));
  }

  /// Returns the watchers that have yet to receive the revision at the group's position. The search
  /// counts toward the tenant's turn.
  List<Watcher> watchersAtPosition() {
    stream.shares().chargeMatches(stream.owner().tenant(), size());
    List<Watcher> watchers = watchers();
    watchers.removeIf(watcher -> watcher.minRevision() > position);
    return watchers;
  }

  /// Queues one watcher's events at the current position. The group does not advance until all its
  /// watchers have received theirs.
  void enqueueAtPosition(WatchEventBatch batch, long heapBytes) {
    replayFrom = position;
    pendingBytes += heapBytes;
    enqueue(batch, batch.lastRevision());
  }

  private void enqueue(WatchEventBatch batch, long headerRevision) {
    pending.add(new PendingBatch(batch, headerRevision));
    pendingEvents += batch.events().size();
  }

  /// Sends pending events while the stream accepts them. Returns whether all were sent.
  boolean sendPending() {
    while (!pending.isEmpty()) {
      PendingBatch first = pending.element();
      boolean isMember = first.batch.watcher().group() == this;
      if (isMember && !stream.isReady()) {
        return false;
      }
      pending.remove();
      pendingEvents -= first.batch.events().size();
      if (isMember) {
        stream.deliver(first.batch, first.headerRevision);
      }
    }
    pendingBytes = 0;
    return true;
  }

  /// Drops the pending events. They will be matched again.
  void dropPending() {
    if (!pending.isEmpty()) {
      pending.clear();
      position = replayFrom;
    }
    pendingBytes = 0;
    pendingEvents = 0;
  }

  int pendingEvents() {
    return pendingEvents;
  }

  /// Returns an upper bound on the heap used by pending events.
  long pendingBytes() {
    return pendingBytes;
  }

  State state() {
    return state;
  }

  void state(State next) {
    state = next;
  }
}
