package io.kvorum.e2e.nemesis;

/// The kinds of faults. Each is healed after some time.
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
  CLOCK_JUMP(Area.CLOCK);

  /// The subsystem a fault affects. Two faults can overlap only if their areas differ.
  enum Area {
    PROCESS,
    NETWORK,
    DISK,
    LEADERSHIP,
    CLOCK
  }

  private final Area area;

  FaultKind(Area area) {
    this.area = area;
  }

  Area area() {
    return area;
  }

  /// Returns whether this fault can cause a member to exit.
  boolean canCauseExit() {
    return switch (this) {
      case FULL_DISK, FAILING_SYNC, REPLACE -> true;
      case KILL_ONE,
          KILL_MAJORITY,
          KILL_ALL,
          POWER_LOSS,
          TERMINATE,
          PAUSE,
          ISOLATE,
          SPLIT,
          ONE_WAY,
          BRIDGE,
          SLOW_LINKS,
          RESETS,
          SLOW_SYNC,
          MOVE_LEADER,
          CLOCK_JUMP ->
          false;
    };
  }
}
