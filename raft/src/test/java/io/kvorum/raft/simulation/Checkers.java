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
final class Checkers {
  private final World world;
  private final CheckMode checkMode;
  private final ElectionChecker elections;
  private final LogChecker logs;
  private final CommitChecker commits;
  private final MembershipChecker memberships;
  private final LeaderStabilityChecker reachability;
  private final DiskHangInjector hangs;
  private final CoverageDetector coverageDetector;

  Checkers(World world, CheckMode checkMode) {
    this.world = world;
    this.checkMode = checkMode;
    this.commits = new CommitChecker(world, checkMode);
    this.logs = new LogChecker(world, commits, checkMode);
    this.elections = new ElectionChecker(commits);
    this.memberships = new MembershipChecker(world);
    this.reachability = new LeaderStabilityChecker(world);
    this.hangs = new DiskHangInjector(world);
    this.coverageDetector = new CoverageDetector(world);
  }

  CommitChecker commits() {
    return commits;
  }

  LogChecker logs() {
    return logs;
  }

  MembershipChecker memberships() {
    return memberships;
  }

  DiskHangInjector hangs() {
    return hangs;
  }

  CoverageDetector situations() {
    return coverageDetector;
  }

  void recovered(Host host, RecoveredLog recovered, StartState start) {
    logs.recovered(host, recovered, start);
    coverageDetector.recovered(host, recovered);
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
    if (checkMode == CheckMode.EVERYTHING) {
      elections.sent(process, envelope);
      logs.sent(process, envelope);
    }
    coverageDetector.sent(process, envelope);
  }

  /// A command was submitted to storage.
  void issued(MemberProcess process, Persist command) {
    coverageDetector.issued(process, command);
    logs.issued(process, command);
  }

  /// Storage has reported that everything up to `sequence` is durable.
  void persisted(MemberProcess process, long sequence) {
    logs.persisted(process, sequence);
  }

  /// The core has processed an input, and the resulting work is done.
  void stepped(MemberProcess process, Input input) {
    Ready.RoleChange now = process.core.currentRole();
    if (!now.equals(process.observedState.role)) {
      elections.changed(process, now);
      coverageDetector.changed(process, now, input);
      if (now.role() == RoleKind.LEADER) {
        process.observedState.ledFrom = process.core.lastIndex();
        memberships.checkIntersections();
      }
      process.observedState.role = now;
    }
    if (input instanceof Input.ConfigurationApplied) {
      elections.reconfigured(process, now);
    }
    reachability.stepped(process, input);
    if (input instanceof Input.Tick) {
      hangs.check();
    }
    coverageDetector.stepped(process, input);
    process.observedState.commitIndex = process.core.commitIndex();
  }

  void applied(MemberProcess process, Entry entry) {
    commits.applied(process);
    world.clients().applied(process, entry);
    if (entry.kind() == EntryKind.CONFIGURATION) {
      coverageDetector.reconfigured(process);
      memberships.configured(process);
    }
  }

  /// A snapshot has replaced the state of a process.
  void installed(MemberProcess process) {
    commits.installed(process);
    memberships.configured(process);
  }
}
