package io.kvorum.raft.simulation;

import java.util.Set;

/// A fault type that each seed enables or disables (spec/raft.md §4.1).
enum Fault {
  /// Members' clocks run between half and double speed.
  CLOCK_DRIFT,
  /// A member is paused and receives its backlog on resume.
  PAUSE,
  /// After a pause, a member gets all the ticks that it has missed.
  TICK_BURST,
  LOSS,
  DUPLICATION,
  /// Delays with a heavy tail, so that messages overtake each other.
  REORDERING,
  /// Old messages arrive again, much later.
  REPLAY,
  /// A directed link is blocked for a while, then delivers its backlog.
  CLOG,
  /// A link accepts only a limited number of messages at a time.
  LIMITED_LINK_CAPACITY,
  /// Partitions the network: one isolated member, halves, random groups, one direction, or a
  /// bridge.
  PARTITION,
  /// Connections are reported as broken and processes as down, sometimes falsely.
  UNREACHABLE,
  /// A process dies but its machine stays up.
  KILL,
  /// A machine loses unsynced data, sector by sector.
  POWER_LOSS,
  /// All members stop at the same time.
  BLACKOUT,
  /// A process dies between two effects of one `Ready`.
  EFFECT_CRASH,
  /// A process dies between two operations on its files.
  IO_CRASH,
  /// A process dies while it recovers its log, or between two steps of a repair.
  RECOVERY_CRASH,
  /// The log or the state store makes no progress for a while.
  DISK_STALL,
  SHORT_WRITE,
  FSYNC_FAILURE,
  DISK_FULL,
  /// A bit flips in a durable log. A quorum is always left intact.
  BIT_ROT,
  /// A log directory is lost. Its member must not start again under the same id.
  WIPE,
  /// Members are added, removed, promoted and demoted.
  MEMBERSHIP,
  /// The log's prefix is dropped early, so that followers need snapshots.
  COMPACTION,
  SLOW_STREAM,
  STREAM_ABORT,
  STREAM_CORRUPTION,
  TRANSFER,
  /// Proposals larger than every limit.
  HUGE_ENTRY,
  /// Several inputs are stepped before one drain.
  BATCHING,
  /// A member loses its data directory and asks to be replaced. So does one whose log is rejected.
  DISK_LOSS,
  /// A process asks to replace a member that has not lost anything.
  IMPOSTOR,
  /// A member's state and hash come to differ from everyone else's.
  DIVERGENCE,
  /// A member's stored state becomes unreadable, or changes without a change in its hash.
  STATE_DAMAGE,
  /// Lost disks and damaged states can also strike a majority, which must then change nothing.
  MAJORITY_LOSS;

  /// The faults that exercise replacement and repair.
  static final Set<Fault> SELF_HEALING =
      Set.of(DISK_LOSS, IMPOSTOR, DIVERGENCE, STATE_DAMAGE, MAJORITY_LOSS);
}
