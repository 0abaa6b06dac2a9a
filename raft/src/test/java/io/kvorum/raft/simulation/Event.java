package io.kvorum.raft.simulation;

import io.kvorum.raft.Envelope;
import io.kvorum.raft.Ready.LogRead;
import io.kvorum.raft.Ready.SnapshotRequest;
import io.kvorum.raft.membership.MemberId;

/// A simulation event. Events for a process that has exited are ignored.
sealed interface Event {
  /// An event for a running process, deferred while the process is paused.
  sealed interface ProcessEvent extends Event {
    MemberProcess process();
  }

  record Tick(MemberProcess process) implements ProcessEvent {}

  /// The in-flight disk write has completed.
  record WriteCompleted(MemberProcess process) implements ProcessEvent {}

  record Apply(MemberProcess process) implements ProcessEvent {}

  /// The state machine flushes its memory to its files.
  record Flush(MemberProcess process) implements ProcessEvent {}

  record ReadLog(MemberProcess process, LogRead read) implements ProcessEvent {}

  record TakeCheckpoint(MemberProcess process, SnapshotRequest request) implements ProcessEvent {}

  /// Nothing is listening at the address of `peer` anymore.
  record PeerDown(MemberProcess process, MemberId peer) implements ProcessEvent {}

  /// The process is connected to `peer` in both directions.
  record PeerConnected(MemberProcess process, MemberId peer) implements ProcessEvent {}

  /// The process compares its state hash with those of its peers, and sometimes scrubs its files.
  record VerifyState(MemberProcess process) implements ProcessEvent {}

  /// If the process is the leader, it checks whether a replacement can be promoted.
  record CheckPromotion(MemberProcess process) implements ProcessEvent {}

  /// The core receives a replacement that the process has allowed a moment ago.
  record ProposeReplacement(MemberProcess process, MemberId target) implements ProcessEvent {}

  /// A process without data tries to join under the name of a member.
  record Join(String name) implements Event {}

  /// A request to replace `target` reaches the cluster.
  record RequestReplacement(MemberId target) implements Event {}

  record ContinueRepair(Repair repair) implements Event {}

  record Deliver(Envelope envelope, long sentMicros) implements Event {}

  record StreamEnd(SnapshotStream stream) implements Event {}

  record Restart(Host host) implements Event {}

  /// Ends a pause and delivers the deferred events.
  record Resume(Host host) implements Event {}

  record ClientAction() implements Event {}

  record InjectFault(Fault fault) implements Event {}

  /// Heals the partition with this ID.
  record Heal(long partitionId) implements Event {}
}
