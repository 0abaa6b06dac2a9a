package io.kvorum.raft.simulation;

import io.kvorum.raft.RaftOptions;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.random.RandomGenerator;

/// The parameters derived from a seed: the group, its limits, and the faults and their rates.
///
/// @param faultIntervalMicros mean time between two faults of an enabled type
/// @param segmentBytes log segment capacity
record Profile(
    Preset preset,
    int voters,
    int learners,
    RaftOptions options,
    Map<Fault, Long> faultIntervalMicros,
    Timings timings,
    int segmentBytes) {
  static final long TICK_MICROS = 1_000;

  /// One in this many swarm profiles has partitions as its only fault.
  private static final int PARTITION_ONLY_ONE_IN = 20;

  Profile {
    faultIntervalMicros = new EnumMap<>(faultIntervalMicros);
  }

  /// A family of profiles.
  enum Preset {
    /// Each fault type is enabled at random.
    SWARM,
    /// Mostly slow disks and crashes that lose unsynced data. Exercises the durability rules
    /// (spec/raft.md §4.4).
    SLOW_DISK,
    /// Partitions only, with PreVote and CheckQuorum: a reachable leader must stay leader
    /// (spec/raft.md §4.2).
    PARTIAL_CONNECTIVITY,
    /// Small groups that repeatedly shrink to one member under crashes and message loss. Exercises
    /// member removal (raft-M10, decision 16).
    SHRINKING,
    /// Disks that lose synced sectors. Such a log must be rejected, because the member would have
    /// lost acknowledged entries (raft-W10).
    LOST_SECTORS,
    /// Only disks that hang or are very slow for many election timeouts. A healthy member must take
    /// over if it can, and otherwise the leader must stay (raft-I26).
    HUNG_DISK,
    /// Like `SWARM`, but always with three or more voters that lose disks and damage their state.
    /// Exercises replacement and repair (raft-M16, raft-S11, raft-S12).
    SELF_HEALING
  }

  /// Mean durations, in microseconds of virtual time.
  record Timings(
      long networkMicros, long diskMicros, long applyMicros, long flushMicros, long clientMicros) {
    /// Lowers the put rate so that an isolated member's log stays current enough to win an
    /// election.
    Timings withQuietClients() {
      return new Timings(networkMicros, diskMicros, applyMicros, flushMicros, clientMicros * 100);
    }
  }

  /// Derives the profile for `seed`, without the faults in `disabledFaults` and with at most
  /// `maxVoters` initial voters.
  static Profile fromSeed(long seed, Preset preset, Set<Fault> disabledFaults, int maxVoters) {
    SplittableRandom random = new SplittableRandom(seed);
    // A separate generator, so that these faults do not change the rest of a seed's profile.
    SplittableRandom healingRandom = new SplittableRandom(LogImage.mix(seed, 5));
    Set<Fault> on = faults(preset, random);
    on.addAll(selfHealingFaults(preset, healingRandom));
    if (preset == Preset.SWARM
        && Math.floorMod(LogImage.mix(seed, 3), PARTITION_ONLY_ONE_IN) == 0) {
      on = EnumSet.of(Fault.PARTITION);
    }
    on.removeAll(disabledFaults);
    Map<Fault, Long> gaps = new EnumMap<>(Fault.class);
    long busiest = logUniform(random, preset == Preset.SELF_HEALING ? 20 : 3, 80);
    for (Fault fault : Fault.values()) {
      long gap =
          Fault.SELF_HEALING.contains(fault)
              ? logUniform(healingRandom, 15, 300)
              : logUniform(random, busiest, busiest * 8);
      if (on.contains(fault)) {
        gaps.put(fault, gap * TICK_MICROS);
      }
    }
    int minVoters = preset == Preset.SELF_HEALING ? 3 : 1;
    int voters = Math.min(maxVoters, random.nextInt(minVoters, preset == Preset.SHRINKING ? 4 : 8));
    int learners = random.nextInt(3) == 0 ? random.nextInt(1, 4) : 0;
    Timings timings = randomTimings(preset, random);
    if (preset == Preset.SHRINKING || EnumSet.of(Fault.PARTITION).containsAll(on)) {
      timings = timings.withQuietClients();
    }
    return new Profile(
        preset,
        voters,
        maxVoters < 7 ? 0 : learners,
        options(preset, random).withAppliesAhead(Math.floorMod(LogImage.mix(seed, 7), 4) > 0),
        gaps,
        timings,
        random.nextInt(8, 33) * 512);
  }

  boolean has(Fault fault) {
    return faultIntervalMicros.containsKey(fault);
  }

  /// Whether members run with `--auto-replace`.
  boolean replacesMembers() {
    return has(Fault.DISK_LOSS) || has(Fault.IMPOSTOR);
  }

  /// Whether members compare their hashes and repair their state.
  boolean repairsMembers() {
    return has(Fault.DIVERGENCE) || has(Fault.STATE_DAMAGE);
  }

  long electionTimeoutMicros() {
    return options.election().timeoutTicks() * TICK_MICROS;
  }

  /// Whether a leader that can reach a quorum must keep its term (spec/raft.md §4.2).
  boolean requiresStableLeader() {
    return EnumSet.of(Fault.PARTITION).containsAll(faultIntervalMicros.keySet())
        && options.election().preVote()
        && options.election().checkQuorum();
  }

  private static Set<Fault> faults(Preset preset, RandomGenerator random) {
    return switch (preset) {
      case SWARM, SELF_HEALING -> {
        Set<Fault> on = EnumSet.noneOf(Fault.class);
        for (Fault fault : Fault.values()) {
          if (!Fault.SELF_HEALING.contains(fault) && random.nextBoolean()) {
            on.add(fault);
          }
        }
        yield on;
      }
      case SLOW_DISK ->
          EnumSet.of(
              Fault.POWER_LOSS,
              Fault.BLACKOUT,
              Fault.EFFECT_CRASH,
              Fault.IO_CRASH,
              Fault.FSYNC_FAILURE,
              Fault.DISK_STALL,
              Fault.PARTITION,
              Fault.COMPACTION,
              Fault.REORDERING);
      case PARTIAL_CONNECTIVITY -> EnumSet.of(Fault.PARTITION);
      case HUNG_DISK -> EnumSet.of(Fault.DISK_STALL);
      case SHRINKING ->
          EnumSet.of(
              Fault.MEMBERSHIP,
              Fault.KILL,
              Fault.POWER_LOSS,
              Fault.LOSS,
              Fault.PARTITION,
              Fault.UNREACHABLE);
      case LOST_SECTORS ->
          EnumSet.of(
              Fault.BIT_ROT, Fault.MEMBERSHIP, Fault.KILL, Fault.POWER_LOSS, Fault.COMPACTION);
    };
  }

  /// Half of the swarm has none of these faults, because they leave fewer members for the others.
  private static Set<Fault> selfHealingFaults(Preset preset, RandomGenerator random) {
    Set<Fault> on = EnumSet.noneOf(Fault.class);
    if (preset == Preset.SELF_HEALING || (preset == Preset.SWARM && random.nextBoolean())) {
      for (Fault fault : EnumSet.copyOf(Fault.SELF_HEALING)) {
        if (random.nextInt(4) < (fault == Fault.MAJORITY_LOSS ? 1 : 3)) {
          on.add(fault);
        }
      }
    }
    return on;
  }

  private static Timings randomTimings(Preset preset, RandomGenerator random) {
    if (preset == Preset.HUNG_DISK) {
      return new Timings(logUniform(random, 20, 200), logUniform(random, 10, 200), 50, 20_000, 500);
    }
    long disk = logUniform(random, 10, 2_000);
    return new Timings(
        logUniform(random, 20, 600),
        preset == Preset.SLOW_DISK ? disk * 4 : disk,
        logUniform(random, 5, 1_000),
        logUniform(random, 2_000, 60_000),
        logUniform(random, 40, 1_500));
  }

  private static RaftOptions options(Preset preset, RandomGenerator random) {
    boolean checksLiveness = preset == Preset.PARTIAL_CONNECTIVITY || preset == Preset.HUNG_DISK;
    boolean isChecked = checksLiveness || random.nextInt(5) > 0;
    boolean preVote = checksLiveness || random.nextInt(5) > 0;
    int timeout = random.nextInt(preset == Preset.HUNG_DISK ? 10 : 3, 21);
    // With tiny appends, followers lag too far behind the clients to take over in time.
    long appendBytes = logUniform(random, preset == Preset.HUNG_DISK ? 1 << 10 : 1, 1 << 20);
    return new RaftOptions(
        new RaftOptions.Election(
            timeout, random.nextInt(1, Math.max(2, timeout / 3)), preVote, isChecked),
        new RaftOptions.Replication(
            appendBytes, (int) logUniform(random, 1, 512), appendBytes * logUniform(random, 1, 64)),
        new RaftOptions.Limits(
            logUniform(random, 100, 1 << 20),
            logUniform(random, 50, 1 << 20),
            (int) logUniform(random, 2, 1_000),
            random.nextInt(1, 9),
            logUniform(random, 100, 1 << 20)),
        new RaftOptions.Retention(
            (int) logUniform(random, 1, 1_000) - 1, logUniform(random, 1, 1 << 16)));
  }

  private static long logUniform(RandomGenerator random, long from, long to) {
    return Math.round(from * Math.pow((double) to / from, random.nextDouble()));
  }
}
