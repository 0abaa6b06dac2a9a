package io.kvorum.raft.simulation;

import io.kvorum.raft.Envelope;
import io.kvorum.raft.RaftMessage;
import io.kvorum.raft.membership.MemberId;
import java.util.Arrays;
import java.util.random.RandomGenerator;

/// Directed links between all hosts. Messages are randomly lost, delayed, duplicated and blocked,
/// and never cross a partition.
///
/// Forwarded proposals are never duplicated, because the transport delivers them at most once
/// (raft-B2).
final class Network {
  private static final int REPLAY_BUFFER_SIZE = 64;
  private static final long RELIABLE_DELAY_MICROS = 20;

  /// An upper bound on the hosts in any run.
  static final int MAX_HOSTS = 64;

  private final World world;
  private final RandomGenerator random;
  private final boolean[][] isCut = new boolean[MAX_HOSTS][MAX_HOSTS];
  private final long[][] cloggedUntil = new long[MAX_HOSTS][MAX_HOSTS];
  private final long[][] connectedSince = new long[MAX_HOSTS][MAX_HOSTS];
  private final int[][] inFlight = new int[MAX_HOSTS][MAX_HOSTS];
  private final Envelope[] replayBuffer = new Envelope[REPLAY_BUFFER_SIZE];
  private int replayCount;
  private int lossPercent;
  private int duplicatePercent;
  private int capacity = Integer.MAX_VALUE;
  private boolean isHeavyTailed;
  private long reliableSinceMicros;

  Network(World world, RandomGenerator random) {
    this.world = world;
    this.random = random;
    Profile profile = world.profile();
    lossPercent = profile.has(Fault.LOSS) ? random.nextInt(1, random.nextBoolean() ? 10 : 50) : 0;
    duplicatePercent = profile.has(Fault.DUPLICATION) ? random.nextInt(1, 30) : 0;
    capacity = profile.has(Fault.LIMITED_LINK_CAPACITY) ? random.nextInt(1, 40) : Integer.MAX_VALUE;
    isHeavyTailed = profile.has(Fault.REORDERING);
  }

  void send(Envelope envelope) {
    if (random.nextInt(100) < lossPercent) {
      onLost(envelope);
      return;
    }
    int from = slot(envelope.from());
    int to = slot(envelope.to());
    if (inFlight[from][to] >= capacity) {
      onLost(envelope);
      world.onConnectionLost(envelope.from(), envelope.to());
      return;
    }
    schedule(envelope);
    if (canDuplicate(envelope)) {
      if (duplicatePercent > 0 && random.nextInt(100) < duplicatePercent) {
        schedule(envelope);
      }
      if (random.nextInt(16) == 0) {
        replayBuffer[replayCount++ % REPLAY_BUFFER_SIZE] = envelope;
      }
    }
  }

  private void schedule(Envelope envelope) {
    int from = slot(envelope.from());
    int to = slot(envelope.to());
    inFlight[from][to]++;
    long blocked = Math.max(0, cloggedUntil[from][to] - world.nowMicros());
    world.schedule(blocked + delayMicros(), new Event.Deliver(envelope, world.nowMicros()));
  }

  private static boolean canDuplicate(Envelope envelope) {
    return !(envelope.message() instanceof RaftMessage.ForwardedProposal);
  }

  private long delayMicros() {
    if (world.isLivenessPhase()) {
      return RELIABLE_DELAY_MICROS;
    }
    long mean = world.profile().timings().networkMicros();
    if (isHeavyTailed && random.nextInt(20) == 0) {
      return World.exponential(random, mean * 40);
    }
    // Without reordering the spread is small, but messages may still overtake each other.
    return isHeavyTailed ? World.exponential(random, mean) : mean + random.nextLong(mean / 8 + 1);
  }

  /// A message has reached the end of its link. Returns whether it is delivered.
  boolean onArrival(Envelope envelope, long sentMicros) {
    int from = slot(envelope.from());
    int to = slot(envelope.to());
    inFlight[from][to]--;
    if (isCut[from][to] || sentMicros < reliableSinceMicros) {
      onLost(envelope);
      return false;
    }
    return true;
  }

  private void onLost(Envelope envelope) {
    world.checkers().coverageDetector().onMessageLost(envelope);
  }

  boolean isCut(MemberId from, MemberId to) {
    return isCut[slot(from)][slot(to)];
  }

  void cut(MemberId from, MemberId to) {
    isCut[slot(from)][slot(to)] = true;
  }

  /// Returns since when the two members have been continuously connected in both directions, or
  /// `Long.MAX_VALUE` if they are not.
  long connectedSinceMicros(MemberId one, MemberId other) {
    return isCut(one, other) || isCut(other, one)
        ? Long.MAX_VALUE
        : Math.max(connectedSince[slot(one)][slot(other)], connectedSince[slot(other)][slot(one)]);
  }

  void clog(MemberId from, MemberId to, long untilMicros) {
    cloggedUntil[slot(from)][slot(to)] = untilMicros;
  }

  /// Sends an old message again.
  void replayOldMessage() {
    if (replayCount > 0) {
      schedule(replayBuffer[random.nextInt(Math.min(replayCount, REPLAY_BUFFER_SIZE))]);
    }
  }

  void healCuts() {
    for (int from = 0; from < MAX_HOSTS; from++) {
      for (int to = 0; to < MAX_HOSTS; to++) {
        if (isCut[from][to]) {
          isCut[from][to] = false;
          connectedSince[from][to] = world.nowMicros();
        }
      }
    }
  }

  /// Stops all network faults except partitions, which are healed separately.
  void becomeReliable() {
    reliableSinceMicros = world.nowMicros();
    lossPercent = 0;
    duplicatePercent = 0;
    capacity = Integer.MAX_VALUE;
    isHeavyTailed = false;
    for (long[] row : cloggedUntil) {
      Arrays.fill(row, 0);
    }
  }

  private static int slot(MemberId id) {
    return (int) id.value();
  }
}
