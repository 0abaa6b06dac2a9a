package io.kvorum.raft.simulation;

import io.kvorum.raft.RoleKind;
import io.kvorum.raft.membership.MemberId;
import io.kvorum.raft.quorum.Quorum;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/// Stalls disks for many election timeouts in an otherwise healthy group, and checks liveness while
/// they are stalled (raft-I26).
final class DiskHangInjector {
  private static final int HANG_TIMEOUTS = 10;
  private static final int TRANSFER_TIMEOUTS = 4;
  private static final int RECOVERY_TIMEOUTS = 5;

  private enum Kind {
    LOG_HANGS,
    LOG_IS_SLOW,
    STATE_STORE_HANGS
  }

  /// @param leader the leader at the start, with its `term` and `lastIndex`
  private record Hang(
      List<MemberId> victims, long startMicros, MemberProcess leader, long term, long lastIndex) {}

  private final World world;
  private final long timeoutMicros;
  // Null before the first hang.
  private @Nullable Hang hang;

  /// Whether the leader received a new entry early in the hang. An idle follower cannot detect a
  /// hung disk.
  private boolean isDetectable;

  DiskHangInjector(World world) {
    this.world = world;
    this.timeoutMicros = world.profile().options().election().timeoutTicks() * Profile.TICK_MICROS;
  }

  /// Stalls the leader's disk, all disks, or some, unless the last hang is too recent.
  void inject(RandomGenerator random) {
    MemberProcess leader = leader().orElse(null);
    if (leader == null
        || leader.state().applied().term() != leader.core.currentRole().term()
        || (hang != null
            && ageMicros(hang) < (HANG_TIMEOUTS + RECOVERY_TIMEOUTS) * timeoutMicros)) {
      return;
    }
    List<Host> victims =
        switch (random.nextInt(4)) {
          case 0 -> List.of(leader.host);
          case 1 -> world.hosts();
          default -> world.hosts().stream().filter(_ -> random.nextBoolean()).toList();
        };
    Kind kind = Kind.values()[random.nextInt(Kind.values().length)];
    long endMicros = world.nowMicros() + HANG_TIMEOUTS * timeoutMicros;
    for (Host victim : victims) {
      switch (kind) {
        case LOG_HANGS -> victim.stalledUntilMicros = endMicros;
        case LOG_IS_SLOW -> victim.slowUntilMicros = endMicros;
        case STATE_STORE_HANGS -> victim.stateBlockedUntilMicros = endMicros;
      }
    }
    isDetectable = false;
    hang =
        new Hang(
            victims.stream().map(victim -> victim.id).toList(),
            world.nowMicros(),
            leader,
            leader.core.currentRole().term(),
            leader.core.lastIndex());
  }

  /// Called after every tick of any member.
  void check() {
    Hang current = hang;
    if (current == null
        || world.isLivenessPhase()
        || ageMicros(current) >= HANG_TIMEOUTS * timeoutMicros) {
      return;
    }
    if (ageMicros(current) < timeoutMicros / 4) {
      isDetectable = current.leader().core.lastIndex() > current.lastIndex();
    }
    boolean hasHealthyQuorum =
        Quorum.of(current.leader().configuration())
            .hasQuorum(id -> !current.victims().contains(id));
    if (hasHealthyQuorum && current.victims().contains(current.leader().id())) {
      requireHealthyLeader(current);
    } else if (isDetectable) {
      requireSameLeader(current);
    }
  }

  private void requireHealthyLeader(Hang current) {
    if (isDetectable && ageMicros(current) >= TRANSFER_TIMEOUTS * timeoutMicros) {
      SimulationFailureException.check(
          leader().filter(leader -> !current.victims().contains(leader.id())).isPresent(),
          "raft-I26",
          "no healthy member leads, although only the disks of %s are stalled",
          current.victims());
    }
  }

  private static void requireSameLeader(Hang current) {
    var role = current.leader().core.currentRole();
    SimulationFailureException.check(
        role.role() == RoleKind.LEADER && role.term() == current.term(),
        "raft-I26",
        "%s has needlessly lost the leadership while the disks of %s are stalled",
        current.leader(),
        current.victims());
  }

  private long ageMicros(Hang current) {
    return world.nowMicros() - current.startMicros();
  }

  private Optional<MemberProcess> leader() {
    return world.running().stream()
        .filter(process -> process.core.currentRole().role() == RoleKind.LEADER)
        .max(Comparator.comparingLong(process -> process.core.currentRole().term()));
  }
}
