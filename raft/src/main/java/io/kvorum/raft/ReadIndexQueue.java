package io.kvorum.raft;

import io.kvorum.raft.membership.MemberId;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.function.Consumer;

/// Linearizable reads waiting for a quorum to confirm leadership (thesis §6.4; raft-RI1 to
/// raft-RI5).
///
/// ```
/// arrival ──▶ parked (no commit in this term yet) ─release─▶ queued ─startRound─▶ sent ─confirm─▶
///        └─────────────── committed in this term ──────────────▲
/// ```
///
/// A read always joins a round that starts after it arrived. Replies are matched by round number, a
/// per-term counter, and never by a client-chosen token (raft-RI4).
final class ReadIndexQueue {
  /// A local or forwarded read that can be served once `index` is applied.
  record Read(MemberId origin, long token, long index, long round) {}

  private final int limit;
  private final List<Read> parked = new ArrayList<>();
  private final Deque<Read> queued = new ArrayDeque<>();
  private long lastRound;

  ReadIndexQueue(int limit) {
    this.limit = limit;
  }

  boolean isFull() {
    return parked.size() + queued.size() >= limit;
  }

  /// Parks a read that arrived before the leader's first commit in this term (raft-RI1).
  void park(MemberId origin, long token) {
    parked.add(new Read(origin, token, 0, 0));
  }

  /// Adds a read to the next round.
  void enqueue(MemberId origin, long token, long commitIndex) {
    queued.addLast(new Read(origin, token, commitIndex, lastRound + 1));
  }

  /// Adds all parked reads to the next round (raft-RI3).
  void release(long commitIndex) {
    for (Read read : parked) {
      enqueue(read.origin(), read.token(), commitIndex);
    }
    parked.clear();
  }

  /// Starts a round covering all reads queued so far, if any of them needs one.
  boolean startRound() {
    if (queued.isEmpty() || queued.getLast().round() <= lastRound) {
      return false;
    }
    lastRound++;
    return true;
  }

  /// The latest round, which is sent in heartbeats.
  long lastRound() {
    return lastRound;
  }

  /// Completes the reads of all rounds up to `round`, in arrival order.
  void confirm(long round, Consumer<Read> consumer) {
    while (!queued.isEmpty() && queued.getFirst().round() <= round) {
      consumer.accept(queued.removeFirst());
    }
  }

  /// Aborts all pending reads when the leader steps down (raft-RI5).
  void abort(Consumer<Read> consumer) {
    parked.forEach(consumer);
    parked.clear();
    queued.forEach(consumer);
    queued.clear();
  }
}
