package io.kvorum.replica.read;

import io.kvorum.replica.proposal.CallbackBatch;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.OptionalLong;

/// Assigns reads to ReadIndex rounds, each of which is one request to Raft (decision 32).
///
/// Rounds are numbered by their tokens. A round covers every read that arrived before it was
/// requested, and no other (raft-RI2). For example, if round 7 is lost, the response to round 8
/// confirms the reads of both. A retry is therefore just another round.
///
/// When a method returns a token, the caller must send that request after releasing its lock.
///
/// Not thread-safe; guarded by [LinearizableReads].
final class ReadIndexBatcher {
  /// Up to this limit, a read starts a round of its own, so that it does not wait for the round
  /// trip of an earlier one. Further reads share the next round, which bounds the messages under
  /// load.
  static final int MAX_ROUNDS_IN_FLIGHT = 8;

  /// @param round the first round that covers the read
  private record UnconfirmedRead(PendingRead read, long round) {}

  private final Deque<UnconfirmedRead> unconfirmed = new ArrayDeque<>(); // in arrival order
  private long lastStarted;
  private long lastStartNanos;

  /// The rounds up to this one have been confirmed or given up.
  private long lastSettled;

  private boolean isLastAborted;

  ReadIndexBatcher(long firstToken) {
    this.lastStarted = firstToken - 1;
    this.lastSettled = lastStarted;
  }

  OptionalLong add(PendingRead read, long nowNanos) {
    unconfirmed.add(new UnconfirmedRead(read, lastStarted + 1));
    return startRoundIfNeeded(nowNanos);
  }

  /// Removes and returns the reads that the round with this token covers.
  List<PendingRead> confirm(long token) {
    lastSettled = Math.max(lastSettled, token);
    List<PendingRead> reads = new ArrayList<>();
    while (!unconfirmed.isEmpty() && unconfirmed.element().round() <= token) {
      reads.add(unconfirmed.remove().read());
    }
    return reads;
  }

  /// Records that a round will get no response. Its reads wait for a later one.
  void abort(long token) {
    isLastAborted |= token == lastStarted;
  }

  /// Starts a round if a read is not covered by any, and the limit allows it.
  OptionalLong startRoundIfNeeded(long nowNanos) {
    boolean isNeeded = !unconfirmed.isEmpty() && unconfirmed.getLast().round() > lastStarted;
    return isNeeded && lastStarted - lastSettled < MAX_ROUNDS_IN_FLIGHT
        ? startRound(nowNanos)
        : OptionalLong.empty();
  }

  /// Restarts if the last round was aborted, or its response is overdue.
  OptionalLong retry(long retryNanos, long nowNanos) {
    return isLastAborted || nowNanos - lastStartNanos >= retryNanos
        ? restart(nowNanos)
        : OptionalLong.empty();
  }

  /// Gives up on the rounds in flight, and starts one for all reads. A late response still counts.
  OptionalLong restart(long nowNanos) {
    lastSettled = lastStarted;
    return unconfirmed.isEmpty() ? OptionalLong.empty() : startRound(nowNanos);
  }

  void failTimedOut(long timeoutNanos, long nowNanos, CallbackBatch tasks) {
    unconfirmed.removeIf(
        next -> next.read().failIfTimedOut(ReadFailure.TIMED_OUT, timeoutNanos, nowNanos, tasks));
  }

  void failAll(ReadFailure failure, CallbackBatch tasks) {
    unconfirmed.forEach(next -> next.read().fail(failure, tasks));
    unconfirmed.clear();
  }

  private OptionalLong startRound(long nowNanos) {
    lastStartNanos = nowNanos;
    isLastAborted = false;
    return OptionalLong.of(++lastStarted);
  }
}
