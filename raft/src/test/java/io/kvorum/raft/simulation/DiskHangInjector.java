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
  private boolean isNoticeable;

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
    isNoticeable = false;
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
    Hang now = hang;
    if (now == null || world.isLivenessPhase() || ageMicros(now) >= HANG_TIMEOUTS * timeoutMicros) {
      return;
    }
    if (ageMicros(now) < timeoutMicros / 4) {
      isNoticeable = now.leader().core.lastIndex() > now.lastIndex();
    }
    boolean hasHealthyQuorum =
        Quorum.of(now.leader().configuration()).hasQuorum(id -> !now.victims().contains(id));
    if (hasHealthyQuorum && now.victims().contains(now.leader().id())) {
      requireHealthyLeader(now);
    } else if (isNoticeable) {
      requireSameLeader(now);
    }
  }

  private void requireHealthyLeader(Hang now) {
    if (isNoticeable && ageMicros(now) >= TRANSFER_TIMEOUTS * timeoutMicros) {
      SimulationFailureException.check(
          leader().filter(leader -> !now.victims().contains(leader.id())).isPresent(),
          "raft-I26",
          "no healthy member leads, although only the disks of %s are stalled",
          now.victims());
    }
  }

  private static void requireSameLeader(Hang now) {
    var role = now.leader().core.currentRole();
    SimulationFailureException.check(
        role.role() == RoleKind.LEADER && role.term() == now.term(),
        "raft-I26",
        "%s has needlessly lost the leadership while the disks of %s are stalled",
        now.leader(),
        now.victims());
  }

  private long ageMicros(Hang now) {
    return world.nowMicros() - now.startMicros();
  }

  private Optional<MemberProcess> leader() {
    return world.running().stream()
        .filter(process -> process.core.currentRole().role() == RoleKind.LEADER)
        .max(Comparator.comparingLong(process -> process.core.currentRole().term()));
  }
}
