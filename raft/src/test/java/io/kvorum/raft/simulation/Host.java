package io.kvorum.raft.simulation;

import io.kvorum.raft.Persist;
import io.kvorum.raft.SnapshotMetadata;
import io.kvorum.raft.log.FaultyFiles;
import io.kvorum.raft.log.LogIdentity;
import io.kvorum.raft.log.LogOptions;
import io.kvorum.raft.log.SegmentedLog;
import io.kvorum.raft.membership.MemberId;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/// A member's machine: its disks, its clock and its process, if running.
final class Host {
  private static final long CLUSTER = 0x5151;

  final MemberId id;

  /// Shared with the members that replace this one.
  final String name;

  final LogIdentity identity;
  final LogOptions logOptions;

  /// The durable log contents, as known to the checkers.
  LogImage durable;

  FaultyFiles files = new FaultyFiles();

  /// The flushed state of the state machine.
  KvState flushed;

  /// Received snapshots that are complete and durable, by index.
  final TreeMap<Long, Snapshot> snapshots = new TreeMap<>();

  long tickMicros = Profile.TICK_MICROS;
  long pausedUntilMicros;

  /// Events that arrived while the member was paused.
  final Deque<Event> deferredEvents = new ArrayDeque<>();

  /// No write to the log completes before this time.
  long stalledUntilMicros;

  /// Until this time, every write to the log takes longer than an election timeout.
  long slowUntilMicros;

  /// Nothing is applied before this time.
  long stateBlockedUntilMicros;

  /// Corrupted, wiped or decommissioned. The member never starts again.
  boolean isLost;

  /// The member was removed and has stopped permanently because the others no longer need it.
  boolean isRetired;

  /// The log was deliberately corrupted, so startup may fail.
  boolean isCorrupted;

  /// The log has provably lost a synced sector, so startup must fail.
  boolean hasLostSector;

  /// The ID was chosen for a replacement, and no process has joined with it yet.
  boolean isVacant;

  /// The durable marker of a damaged state. While it exists, the member repairs instead of
  /// starting.
  boolean needsRepair;

  /// The highest index at which a comparison has confirmed the state.
  long confirmedIndex;

  /// Storage commands of the last process that were not reported as durable.
  List<Persist> abandoned = List.of();

  int incarnations;
  // Null while the machine or the process is down.
  private @Nullable MemberProcess process;

  Host(MemberId id, String name, SnapshotMetadata bootstrapMarker, int segmentBytes) {
    this.id = id;
    this.name = name;
    this.identity = new LogIdentity(CLUSTER, id, new UUID(id.value(), 1));
    this.logOptions =
        LogOptions.defaults(() -> 0)
            .withSegmentBytes(segmentBytes)
            .withBackgroundExecutor(Runnable::run);
    this.durable = new LogImage(bootstrapMarker.id());
    this.flushed = new KvState(bootstrapMarker.id(), bootstrapMarker.configuration());
    try {
      SegmentedLog.create(files, identity, logOptions, bootstrapMarker);
    } catch (IOException e) {
      throw new IllegalStateException("a healthy disk refuses a log", e);
    }
  }

  Optional<MemberProcess> process() {
    return Optional.ofNullable(process);
  }

  /// Whether the member can start and keep running without being replaced or repaired.
  boolean isOperable() {
    return !isUnusable() && !isRetired;
  }

  /// Whether the member has, or may have, lost its log or its state.
  boolean isUnusable() {
    return isLost || isCorrupted || isVacant || needsRepair;
  }

  /// Whether the member is operable and has the correct state.
  boolean isHealthy() {
    return isOperable() && flushed.isCorrect() && (process == null || process.state().isCorrect());
  }

  /// Whether the member has installed a snapshot, and no comparison has confirmed it since.
  boolean isCopy() {
    return confirmedIndex < (process == null ? flushed : process.state()).snapshotIndex();
  }

  void setProcess(MemberProcess started) {
    process = started;
  }

  void clearProcess() {
    if (process != null) {
      abandoned = List.copyOf(process.unsynced);
    }
    process = null;
  }

  boolean isRunning(MemberProcess other) {
    return process != null && process.equals(other);
  }

  @Override
  public String toString() {
    return "host " + id;
  }
}
