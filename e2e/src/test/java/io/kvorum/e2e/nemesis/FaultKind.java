package io.kvorum.e2e.nemesis;

import java.util.Arrays;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;

/// The kinds of faults. The harness heals each after some time, except for a [Damage].
enum FaultKind {
  /// Kills one member with SIGKILL, the leader half of the time.
  KILL_ONE(Area.PROCESS),
  /// Kills enough members with SIGKILL to lose quorum.
  KILL_MAJORITY(Area.PROCESS),
  KILL_ALL(Area.PROCESS),
  /// Kills one or more members and discards some of their unsynced data.
  POWER_LOSS(Area.PROCESS),
  /// Stops one member with SIGTERM.
  TERMINATE(Area.PROCESS),
  /// Removes one member, wipes its data, and adds it back. Picks the leader half of the time.
  REPLACE(Area.PROCESS),
  /// Pauses one member with SIGSTOP, the leader half of the time.
  PAUSE(Area.PROCESS),
  /// Isolates one member, the leader half of the time.
  ISOLATE(Area.NETWORK),
  /// Partitions the largest possible minority from the other members.
  SPLIT(Area.NETWORK),
  /// An asymmetric partition: one member cannot send, cannot receive, or cannot receive from one
  /// other member.
  ONE_WAY(Area.NETWORK),
  /// Partitions two halves that can both still reach one member.
  BRIDGE(Area.NETWORK),
  /// Delays all peer messages, with a separate delay for each direction.
  SLOW_LINKS(Area.NETWORK),
  /// Repeatedly resets peer connections.
  RESETS(Area.NETWORK),
  /// Fills the disk of one member.
  FULL_DISK(Area.DISK),
  /// Delays fsync on one member, the leader half of the time.
  SLOW_SYNC(Area.DISK),
  /// Fails the next fsync on one member.
  FAILING_SYNC(Area.DISK),
  /// Transfers leadership to another member.
  MOVE_LEADER(Area.LEADERSHIP),
  /// Moves the wall clock of one member forward or back, on the leader half of the time.
  CLOCK_JUMP(Area.CLOCK),
  /// Kills one member, deletes its data directory, and starts it.
  WIPE_DISK(Area.DAMAGE),
  /// Restores a copy of one member's data directory from an earlier boot.
  ROLL_BACK_BOOTS(Area.DAMAGE),
  /// Restores a copy of one member's data directory from the current boot.
  ROLL_BACK_WRITES(Area.DAMAGE),
  /// Flips a bit in an SST file, a blob file, or the manifest of one member.
  FLIP_DATABASE_BIT(Area.DAMAGE),
  /// Flips a bit in a log segment of one member.
  FLIP_LOG_BIT(Area.DAMAGE),
  /// Changes a value in the database of one member, and leaves all checksums valid.
  ALTER_VALUE(Area.DAMAGE),
  /// Wipes two or three members at once, or corrupts their files.
  DAMAGE_SEVERAL(Area.DAMAGE),
  /// Blocks every fsync on one member.
  HANG_DISK(Area.DAMAGE),
  /// Writes until the NOSPACE alarm is raised. The client later deletes what it wrote.
  FILL_QUOTA(Area.DAMAGE);

  /// The subsystem a fault affects. Two faults can overlap only if their areas differ.
  enum Area {
    PROCESS,
    NETWORK,
    DISK,
    LEADERSHIP,
    CLOCK,
    DAMAGE
  }

  private final Area area;

  FaultKind(Area area) {
    this.area = area;
  }

  /// Parses a comma-separated list of kinds and groups, in any case. The groups are `all`, `damage`
  /// and `transient`, which is the rest.
  static Set<FaultKind> select(String names) {
    Set<FaultKind> selected = EnumSet.noneOf(FaultKind.class);
    for (String name : names.toUpperCase(Locale.ROOT).replace('-', '_').split(",", -1)) {
      List<FaultKind> named = Arrays.stream(values()).filter(kind -> kind.isNamed(name)).toList();
      if (named.isEmpty()) {
        throw new IllegalArgumentException(
            "unknown fault '%s'; the faults are %s".formatted(name, Arrays.toString(values())));
      }
      selected.addAll(named);
    }
    return selected;
  }

  private boolean isNamed(String name) {
    return List.of(name(), "ALL", isDamage() ? "DAMAGE" : "TRANSIENT").contains(name);
  }

  /// Returns whether this is a [Damage], from which the cluster has to recover by itself.
  boolean isDamage() {
    return area == Area.DAMAGE;
  }

  /// Returns whether `other` may be injected while this fault is in effect.
  boolean allows(FaultKind other) {
    if (other.area == area || this == DAMAGE_SEVERAL) {
      return false;
    }
    if (!isDamage()) {
      return !other.isDamage();
    }
    // The sync faults would release a hung disk, and a hung flush outlasts SIGTERM (decision 6).
    if (this == HANG_DISK && (other == SLOW_SYNC || other == FAILING_SYNC || other == TERMINATE)) {
      return false;
    }
    return other != REPLACE; // an operator's action, which also wipes a second member
  }

  /// Returns whether this damage can be done while another fault is in effect. A rollback is unsafe
  /// while a member lags behind, and the rest need a working cluster to prove their effect.
  boolean canStrikeDuringFault() {
    return this == WIPE_DISK || this == FLIP_DATABASE_BIT || this == FLIP_LOG_BIT;
  }

  /// Returns whether this damage calls for a repair rather than a replacement.
  boolean needsRepair() {
    return this == FLIP_DATABASE_BIT || this == ALTER_VALUE;
  }

  /// Returns whether this fault can cause a member to exit.
  boolean canCauseExit() {
    return this == FULL_DISK || this == FAILING_SYNC || this == REPLACE;
  }
}
