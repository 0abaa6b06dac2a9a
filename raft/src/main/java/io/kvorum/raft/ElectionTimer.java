package io.kvorum.raft;

import java.util.random.RandomGenerator;

/// Counts the ticks since this member last heard from a leader or granted a vote (raft-E1). The
/// timeout is randomized for each role and term to avoid repeated split votes.
final class ElectionTimer {
  private static final int EXPEDITED_TIMEOUT_HEARTBEATS = 3;

  private final RaftOptions.Election options;
  private final RandomGenerator random;
  private int timeoutTicks;
  private int elapsedTicks;
  private int postponedTicks;
  private boolean isExpedited;

  private ElectionTimer(RaftOptions.Election options, RandomGenerator random, int elapsedTicks) {
    this.options = options;
    this.random = random;
    this.elapsedTicks = elapsedTicks;
    randomizeTimeout();
  }

  void randomizeTimeout() {
    timeoutTicks = options.timeoutTicks() + random.nextInt(options.timeoutTicks());
  }

  static ElectionTimer start(RaftOptions.Election options, RandomGenerator random) {
    return new ElectionTimer(options, random, 0);
  }

  /// Returns a timer with a new random timeout and the same elapsed ticks. A message with a higher
  /// term does not prove that a leader is alive, so it must not reset the timer (etcd#17455).
  ElectionTimer withNewTimeout() {
    ElectionTimer next = new ElectionTimer(options, random, elapsedTicks);
    next.postponedTicks = postponedTicks;
    return next;
  }

  void tick() {
    elapsedTicks++;
  }

  /// Delays the next campaign by one tick without extending the time for which the leader is
  /// considered alive.
  void postpone() {
    postponedTicks++;
  }

  void reset() {
    elapsedTicks = 0;
    postponedTicks = 0;
    if (isExpedited) {
      isExpedited = false;
      randomizeTimeout();
    }
  }

  /// Shortens the timeout to a few heartbeat intervals when there is no leader to wait for. The
  /// shortened timeout is also randomized, because all members detect a leader failure at the same
  /// time. [#reset] restores the normal timeout.
  void expedite() {
    if (!isExpedited) {
      isExpedited = true;
      int delayTicks = 1 + random.nextInt(EXPEDITED_TIMEOUT_HEARTBEATS * options.heartbeatTicks());
      timeoutTicks = Math.min(timeoutTicks, elapsedTicks + delayTicks);
    }
  }

  boolean isExpired() {
    return elapsedTicks - postponedTicks >= timeoutTicks;
  }

  /// Whether the leader was heard from recently enough that no other member should campaign
  /// (raft-E7).
  boolean isWithinElectionTimeout() {
    return !isExpedited && elapsedTicks < options.timeoutTicks();
  }
}
