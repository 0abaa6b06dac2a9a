package io.kvorum.raft.simulation;

import io.kvorum.raft.Entry;
import io.kvorum.raft.EntryKind;
import io.kvorum.raft.Envelope;
import io.kvorum.raft.Input;
import io.kvorum.raft.Persist;
import io.kvorum.raft.Ready;
import io.kvorum.raft.RoleKind;
import io.kvorum.raft.StartState;
import io.kvorum.raft.log.RecoveredLog;

/// Dispatches simulation events to all invariant checkers.
final class Witnesses {
  private final World world;
  private final Judgement judgement;
  private final ElectionWitness elections;
  private final LogWitness logs;
  private final CommitWitness commits;
  private final MembershipWitness memberships;
  private final ReachabilityWitness reachability;
  private final DiskHangs hangs;
  private final Situations situations;

  Witnesses(World world, Judgement judgement) {
    this.world = world;
    this.judgement = judgement;
    this.commits = new CommitWitness(world, judgement);
    this.logs = new LogWitness(world, commits, judgement);
    this.elections = new ElectionWitness(commits);
    this.memberships = new MembershipWitness(world);
    this.reachability = new ReachabilityWitness(world);
    this.hangs = new DiskHangs(world);
    this.situations = new Situations(world);
  }

  CommitWitness commits() {
    return commits;
  }

  LogWitness logs() {
    return logs;
  }

  MembershipWitness memberships() {
    return memberships;
  }

  DiskHangs hangs() {
    return hangs;
  }

  Situations situations() {
    return situations;
  }

  void recovered(Host host, RecoveredLog recovered, StartState start) {
    logs.recovered(host, recovered, start);
    situations.recovered(host, recovered);
  }

  void started(MemberProcess process) {
    memberships.configured(process);
    stepped(process, new Input.Tick());
  }

  void drained(MemberProcess process, Ready ready) {
    commits.drained(process, ready);
  }

  /// A message is being sent.
  void sent(MemberProcess process, Envelope envelope) {
    if (judgement == Judgement.EVERYTHING) {
      elections.sent(process, envelope);
      logs.sent(process, envelope);
    }
    situations.sent(process, envelope);
  }

  /// A command was submitted to storage.
  void issued(MemberProcess process, Persist command) {
    situations.issued(process, command);
    logs.issued(process, command);
  }

  /// Storage has reported that everything up to `sequence` is durable.
  void persisted(MemberProcess process, long sequence) {
    logs.persisted(process, sequence);
  }

  /// The core has processed an input, and the resulting work is done.
  void stepped(MemberProcess process, Input input) {
    Ready.RoleChange now = process.core.roleNow();
    if (!now.equals(process.seen.role)) {
      elections.changed(process, now);
      situations.changed(process, now, input);
      if (now.role() == RoleKind.LEADER) {
        process.seen.ledFrom = process.core.lastIndex();
        memberships.checkIntersections();
      }
      process.seen.role = now;
    }
    if (input instanceof Input.ConfigurationApplied) {
      elections.reconfigured(process, now);
    }
    reachability.stepped(process, input);
    if (input instanceof Input.Tick) {
      hangs.check();
    }
    situations.stepped(process, input);
    process.seen.commitIndex = process.core.commitIndex();
  }

  void applied(MemberProcess process, Entry entry) {
    commits.applied(process);
    world.clients().applied(process, entry);
    if (entry.kind() == EntryKind.CONFIGURATION) {
      situations.reconfigured(process);
      memberships.configured(process);
    }
  }

  /// A snapshot has replaced the state of a process.
  void installed(MemberProcess process) {
    commits.installed(process);
    memberships.configured(process);
  }
}
