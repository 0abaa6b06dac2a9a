package io.kvorum.replica.read;

import io.kvorum.raft.membership.MemberId;
import io.kvorum.replica.proposal.CallbackBatch;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/// Batches reads into ReadIndex rounds, each of which needs only one request to the leader.
///
/// At most one round is in flight. Reads that arrive in the meantime join the next one, because a
/// round only covers reads that arrived before it was requested (raft-RI2). When a method returns a
/// token, the caller must send that request after releasing its lock.
///
/// Not thread-safe; guarded by [LinearizableReads].
final class ReadIndexBatcher {
  private record Round(
      long token, long sentNanos, Optional<MemberId> leader, List<PendingRead> reads) {}

  private List<PendingRead> queued = new ArrayList<>();
  private Optional<Round> outstanding = Optional.empty();
  private Optional<MemberId> leader = Optional.empty();
  private long nextToken;

  ReadIndexBatcher(long firstToken) {
    this.nextToken = firstToken;
  }

  OptionalLong add(PendingRead read, long nowNanos) {
    queued.add(read);
    return startRoundIfIdle(nowNanos);
  }

  /// Removes and returns the reads of the round with this token, or an empty list if that round is
  /// no longer in flight.
  List<PendingRead> take(long token) {
    if (outstanding.filter(round -> round.token() == token).isEmpty()) {
      return List.of();
    }
    return takeOutstanding();
  }

  /// Aborts a round. If it was sent to a leader, its reads fail. Otherwise they join the next
  /// round, which waits for a leader.
  void abort(long token, CallbackBatch tasks) {
    boolean sentToLeader =
        outstanding
            .filter(round -> round.token() == token)
            .filter(round -> round.leader().isPresent())
            .isPresent();
    List<PendingRead> reads = take(token);
    if (sentToLeader) {
      reads.forEach(read -> read.fail(ReadFailure.LEADER_CHANGED, tasks));
    } else {
      queued.addAll(reads);
    }
  }

  /// Fails reads that were sent to a different leader, and starts a round for reads that were
  /// waiting for a leader.
  OptionalLong onLeaderChanged(Optional<MemberId> newLeader, long nowNanos, CallbackBatch tasks) {
    if (leader.equals(newLeader)) {
      return OptionalLong.empty();
    }
    leader = newLeader;
    if (newLeader.isEmpty()) {
      return OptionalLong.empty();
    }
    boolean sentToOldLeader =
        outstanding
            .flatMap(Round::leader)
            .filter(sentToLeader -> !leader.equals(Optional.of(sentToLeader)))
            .isPresent();
    if (sentToOldLeader) {
      takeOutstanding().forEach(read -> read.fail(ReadFailure.LEADER_CHANGED, tasks));
    } else {
      queued.addAll(takeOutstanding());
    }
    return startRoundIfIdle(nowNanos);
  }

  /// Retries the current round if its response is overdue, or starts one if reads are queued.
  OptionalLong retry(long retryNanos, long nowNanos) {
    if (outstanding.filter(round -> nowNanos - round.sentNanos() >= retryNanos).isPresent()) {
      queued.addAll(takeOutstanding());
    }
    return startRoundIfIdle(nowNanos);
  }

  /// Starts the next round if reads are queued and none is in flight.
  OptionalLong startRoundIfIdle(long nowNanos) {
    if (outstanding.isPresent() || queued.isEmpty()) {
      return OptionalLong.empty();
    }
    Round round = new Round(nextToken++, nowNanos, leader, queued);
    queued = new ArrayList<>();
    outstanding = Optional.of(round);
    return OptionalLong.of(round.token());
  }

  void failTimedOut(long timeoutNanos, long nowNanos, CallbackBatch tasks) {
    queued.removeIf(read -> read.failIfTimedOut(timeoutNanos, nowNanos, tasks));
    outstanding.ifPresent(
        round ->
            round.reads().removeIf(read -> read.failIfTimedOut(timeoutNanos, nowNanos, tasks)));
  }

  void failAll(ReadFailure failure, CallbackBatch tasks) {
    takeOutstanding().forEach(read -> read.fail(failure, tasks));
    queued.forEach(read -> read.fail(failure, tasks));
    queued.clear();
  }

  private List<PendingRead> takeOutstanding() {
    List<PendingRead> reads = outstanding.map(Round::reads).orElse(List.of());
    outstanding = Optional.empty();
    return reads;
  }
}
