package io.kvorum.mvcc.watch;

import io.kvorum.invariant.Invariant;
import java.util.ArrayDeque;
import java.util.List;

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
final class Cohort {
  /// Caps the events matched per step, since one revision can fan out to 10,000 watchers of a key.
  private static final int MAX_MATCHED_EVENTS = 16_384;

  /// The scheduling state of an unsynced group in [CatchUp].
  enum Activity {
    IDLE,
    QUEUED,
    WAITING_TO_READ,
    READING,
    RETIRED
  }

  private final WatchStream stream;
  private final WatcherIndex index = new WatcherIndex();
  private final ArrayDeque<Pending> pending = new ArrayDeque<>();
  private long position;
  private long replayFrom;
  private long pendingBytes;
  private int pendingEvents;
  private Activity activity = Activity.IDLE;

  private record Pending(Delivery delivery, long headerRevision) {}

  Cohort(WatchStream stream, long position) {
    this.stream = stream;
    this.position = position;
    this.replayFrom = position;
  }

  WatchStream stream() {
    return stream;
  }

  void add(Watcher watcher) {
    watcher.join(this, index.add(watcher));
  }

  void remove(Watcher watcher) {
    index.remove(watcher.leaveCohort());
  }

  boolean isEmpty() {
    return index.isEmpty();
  }

  int size() {
    return index.size();
  }

  long position() {
    return position;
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
  void lowerTo(long revision) {
    dropPending();
    for (Watcher watcher : stream.watchersOf(this)) {
      watcher.raiseNext(position);
    }
    position = Math.min(position, revision);
  }

  /// Matches blocks until enough events are pending. The first block must be at the group's
  /// position.
  ///
  /// @param headerRevision the store revision for response headers
  void feed(List<RevisionBlock> blocks, long headerRevision) {
    Invariant.check(
        pending.isEmpty(),
        "watcher group at %d received blocks while events are pending",
        position);
    replayFrom = position;
    Matching matching = new Matching(index, watcher -> true);
    for (RevisionBlock block : blocks) {
      Invariant.check(
          block.revision() == position,
          "watcher group at %d received revision %d",
          position,
          block.revision());
      matching.add(block);
      position++;
      pendingBytes += block.bytes();
      if (matching.events() >= MAX_MATCHED_EVENTS) {
        break;
      }
    }
    for (Delivery delivery : matching.deliveries()) {
      enqueue(delivery, Math.max(headerRevision, delivery.lastRevision()));
    }
  }

  /// Queues events from the revision that the event loop just matched, after the stream declined
  /// them.
  void hold(Delivery delivery, RevisionBlock block) {
    if (pending.isEmpty()) {
      replayFrom = block.revision();
      position = block.revision() + 1;
      pendingBytes = block.bytes();
    }
    enqueue(delivery, block.revision());
  }

  /// Queues one watcher's events at the current position. The group does not advance until all its
  /// watchers have received theirs.
  void keep(Delivery delivery, long heapBytes) {
    replayFrom = position;
    pendingBytes += heapBytes;
    enqueue(delivery, delivery.lastRevision());
  }

  private void enqueue(Delivery delivery, long headerRevision) {
    pending.add(new Pending(delivery, headerRevision));
    pendingEvents += delivery.events().size();
  }

  /// Sends pending events while the stream accepts them. Returns whether all were sent.
  boolean sendPending() {
    while (!pending.isEmpty()) {
      Pending first = pending.element();
      boolean isWanted = first.delivery.watcher().cohort() == this;
      if (isWanted && !stream.accepts(first.delivery)) {
        return false;
      }
      pending.remove();
      pendingEvents -= first.delivery.events().size();
      if (isWanted) {
        stream.deliver(first.delivery, first.headerRevision);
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

  Activity activity() {
    return activity;
  }

  void activity(Activity next) {
    activity = next;
  }
}
