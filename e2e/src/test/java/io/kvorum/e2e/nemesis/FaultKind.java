package io.kvorum.e2e.nemesis;

/// The kinds of faults. Each fault ends after some time.
enum FaultKind {
  /// Kills one member with SIGKILL; in half of the cases, the leader.
  KILL_ONE(Area.PROCESS),
  /// Kills so many members with SIGKILL that no quorum is left.
  KILL_MAJORITY(Area.PROCESS),
  KILL_ALL(Area.PROCESS),
  /// Kills one or more members. Some of the data that they had not synced is lost.
  POWER_LOSS(Area.PROCESS),
  /// Stops one member with SIGTERM.
  TERMINATE(Area.PROCESS),
  /// Removes one member, deletes its data, and adds it again; in half of the cases, the leader.
  REPLACE(Area.PROCESS),
  /// Pauses one member with SIGSTOP; in half of the cases, the leader.
  PAUSE(Area.PROCESS),
  /// Cuts one member off from all others; in half of the cases, the leader.
  ISOLATE(Area.NETWORK),
  /// Separates the largest possible minority from the other members.
  SPLIT(Area.NETWORK),
  /// Cuts connections in one direction only: one member cannot send, or cannot receive, or cannot
  /// receive from one other member.
  ONE_WAY(Area.NETWORK),
  /// Separates two halves that can both reach one member.
  BRIDGE(Area.NETWORK),
  /// Delays all messages between members. Each direction has its own delay.
  SLOW_LINKS(Area.NETWORK),
  /// Breaks the connections between members again and again.
  RESETS(Area.NETWORK),
  /// Fills the disk of one member.
  FULL_DISK(Area.DISK),
  /// Delays the syncs of one member; in half of the cases, of the leader.
  SLOW_SYNC(Area.DISK),
  /// Makes the next sync of one member fail.
  FAILING_SYNC(Area.DISK),
  /// Asks the leader to hand the leadership over to another member.
  MOVE_LEADER(Area.LEADERSHIP),
  /// Sets the wall clock of one member forward or back; in half of the cases, of the leader.
  CLOCK_JUMP(Area.CLOCK);

  /// Where a fault takes effect. Two faults may overlap only if their areas differ.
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

  /// Whether a member may end by itself because of this fault.
  boolean mayEndMember() {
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
