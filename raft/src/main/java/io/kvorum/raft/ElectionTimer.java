package io.kvorum.raft;

import java.util.random.RandomGenerator;

/// Counts the ticks since a member last heard from a leader or granted a vote (raft-E1). Every role
/// and term gets a new random timeout, so that members do not keep campaigning at the same time.
final class ElectionTimer {
  private static final int HASTENED_HEARTBEATS = 3;

  private final RaftOptions.Election options;
  private final RandomGenerator random;
  private int timeoutTicks;
  private int elapsedTicks;
  private int postponedTicks;
  private boolean isHastened;

  private ElectionTimer(RaftOptions.Election options, RandomGenerator random, int elapsedTicks) {
    this.options = options;
    this.random = random;
    this.elapsedTicks = elapsedTicks;
    redraw();
  }

  void redraw() {
    timeoutTicks = options.timeoutTicks() + random.nextInt(options.timeoutTicks());
  }

  static ElectionTimer started(RaftOptions.Election options, RandomGenerator random) {
    return new ElectionTimer(options, random, 0);
  }

  /// A timer with a new timeout that keeps the elapsed ticks: a message with a new term does not
  /// show that a leader is alive (etcd#17455).
  ElectionTimer redrawn() {
    ElectionTimer next = new ElectionTimer(options, random, elapsedTicks);
    next.postponedTicks = postponedTicks;
    return next;
  }

  void tick() {
    elapsedTicks++;
  }

  /// Delays the campaign by one tick, but not the moment when the leader counts as lost.
  void postpone() {
    postponedTicks++;
  }

  void reset() {
    elapsedTicks = 0;
    postponedTicks = 0;
    if (isHastened) {
      isHastened = false;
      redraw();
    }
  }

  /// Shortens the timeout to a few heartbeats, because there is no leader to wait for. The new
  /// timeout is random as well, since all members notice the end of a leader at the same time. A
  /// reset restores the usual timeout.
  void hasten() {
    if (!isHastened) {
      isHastened = true;
      int drawn = 1 + random.nextInt(HASTENED_HEARTBEATS * options.heartbeatTicks());
      timeoutTicks = Math.min(timeoutTicks, elapsedTicks + drawn);
    }
  }

  boolean isDue() {
    return elapsedTicks - postponedTicks >= timeoutTicks;
  }

  /// Whether a leader was heard from so recently that no other member should campaign (raft-E7).
  boolean isWithinElectionTimeout() {
    return !isHastened && elapsedTicks < options.timeoutTicks();
  }
}
