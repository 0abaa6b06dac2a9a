package io.kvorum.mvcc.watch;

import io.kvorum.invariant.Invariant;
import java.util.ArrayDeque;
import java.util.List;

/// Watchers of one stream that move through history together.
///
/// ```
///    sent                pending                 not yet matched
///  ───────────┬───────────────────────────────┬──────────────────▶ revisions
///          replayFrom                      position
/// ```
///
/// Matched events wait in `pending` until the stream accepts them. They can be dropped at any time:
/// `position` then returns to `replayFrom`, and they are matched again. Watchers that got their
/// events in the meantime do not get them twice, because each remembers its own next revision.
final class Cohort {
  /// The most events that are matched at a time: 10,000 watchers of one key may get each revision.
  private static final int MAX_MATCHED_EVENTS = 16_384;

  /// The state of a cohort that is behind, in the queues of [CatchUp].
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

  /// Continues at `revision`. Other code has handled the revisions in between, or no watcher here
  /// needs them.
  void skipTo(long revision) {
    Invariant.check(pending.isEmpty(), "the cohort at %d skips its pending events", position);
    Invariant.check(revision >= position, "the cohort at %d cannot skip to %d", position, revision);
    position = revision;
  }

  /// Returns to `revision`, for a watcher that starts there. The other watchers remember how far
  /// they have got, so that a compaction up to there does not end them.
  void lowerTo(long revision) {
    dropPending();
    for (Watcher watcher : stream.watchersOf(this)) {
      watcher.raiseNext(position);
    }
    position = Math.min(position, revision);
  }

  /// Matches blocks until enough events are pending. The first block must be the one at the
  /// position.
  ///
  /// @param headerRevision revision of the store, for the headers of responses
  void feed(List<RevisionBlock> blocks, long headerRevision) {
    Invariant.check(
        pending.isEmpty(), "the cohort at %d got blocks while events are pending", position);
    replayFrom = position;
    Matching matching = new Matching(index, watcher -> true);
    for (RevisionBlock block : blocks) {
      Invariant.check(
          block.revision() == position,
          "the cohort at %d got revision %d",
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

  /// Keeps events of the revision that the event loop has just matched, because the stream did not
  /// accept them.
  void hold(Delivery delivery, RevisionBlock block) {
    if (pending.isEmpty()) {
      replayFrom = block.revision();
      position = block.revision() + 1;
      pendingBytes = block.bytes();
    }
    enqueue(delivery, block.revision());
  }

  /// Keeps the events that one watcher gets at the position. The cohort stays there until all its
  /// watchers have got theirs.
  void keep(Delivery delivery, long heapBytes) {
    replayFrom = position;
    pendingBytes += heapBytes;
    enqueue(delivery, delivery.lastRevision());
  }

  private void enqueue(Delivery delivery, long headerRevision) {
    pending.add(new Pending(delivery, headerRevision));
    pendingEvents += delivery.events().size();
  }

  /// Sends pending events while the stream accepts them. Returns whether none are left.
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

  /// The most heap that the pending events can occupy.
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
