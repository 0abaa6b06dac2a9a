package io.kvorum.raft.simulation;

import io.kvorum.raft.Envelope;
import io.kvorum.raft.Ready.LogRead;
import io.kvorum.raft.Ready.SnapshotWanted;
import io.kvorum.raft.membership.MemberId;

/// A simulation event. Events for a process that has exited are ignored.
sealed interface Event {
  /// An event for a running process, deferred while the process is paused.
  sealed interface OfProcess extends Event {
    MemberProcess process();
  }

  record Tick(MemberProcess process) implements OfProcess {}

  /// The in-flight disk write has completed.
  record DiskDone(MemberProcess process) implements OfProcess {}

  record Apply(MemberProcess process) implements OfProcess {}

  /// The state machine flushes its memory to its files.
  record Flush(MemberProcess process) implements OfProcess {}

  record ReadLog(MemberProcess process, LogRead read) implements OfProcess {}

  record TakeCheckpoint(MemberProcess process, SnapshotWanted wanted) implements OfProcess {}

  /// Nothing is listening at the address of `peer` anymore.
  record PeerGone(MemberProcess process, MemberId peer) implements OfProcess {}

  /// The process is connected to `peer` in both directions.
  record PeerReached(MemberProcess process, MemberId peer) implements OfProcess {}

  record Deliver(Envelope envelope, long sentMicros) implements Event {}

  record StreamEnd(SnapshotStream stream) implements Event {}

  record Restart(Host host) implements Event {}

  /// Ends a pause and delivers the deferred events.
  record Resume(Host host) implements Event {}

  record ClientTurn() implements Event {}

  record FaultTurn(Fault fault) implements Event {}

  /// Heals partition number `cut`.
  record Heal(long cut) implements Event {}
}
