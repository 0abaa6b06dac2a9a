package io.kvorum.raft.simulation;

import io.kvorum.raft.Entry;
import io.kvorum.raft.EntryKind;
import io.kvorum.raft.Envelope;
import io.kvorum.raft.InitialState;
import io.kvorum.raft.Input;
import io.kvorum.raft.Persist;
import io.kvorum.raft.Ready;
import io.kvorum.raft.RoleKind;
import io.kvorum.raft.log.RecoveredLog;

/// Dispatches simulation events to all invariant checkers.
final class Checkers {
  private final World world;
  private final CheckMode checkMode;
  private final ElectionChecker elections;
  private final LogChecker logs;
  private final CommitChecker commits;
  private final MembershipChecker memberships;
  private final ReplacementChecker replacements;
  private final RepairChecker repairs;
  private final LeaderStabilityChecker leaderStability;
  private final DiskHangInjector hangs;
  private final CoverageDetector coverageDetector;

  Checkers(World world, CheckMode checkMode) {
    this.world = world;
    this.checkMode = checkMode;
    this.commits = new CommitChecker(world, checkMode);
    this.logs = new LogChecker(world, commits, checkMode);
    this.elections = new ElectionChecker(commits);
    this.memberships = new MembershipChecker(world);
    this.replacements = new ReplacementChecker(world);
    this.repairs = new RepairChecker(world);
    this.leaderStability = new LeaderStabilityChecker(world);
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

  ReplacementChecker replacements() {
    return replacements;
  }

  RepairChecker repairs() {
    return repairs;
  }

  DiskHangInjector hangs() {
    return hangs;
  }

  CoverageDetector coverageDetector() {
    return coverageDetector;
  }

  void onRecovered(Host host, RecoveredLog recovered, InitialState start) {
    logs.onRecovered(host, recovered, start);
    coverageDetector.onRecovered(host, recovered);
  }

  void onStarted(MemberProcess process) {
    memberships.onConfigured(process);
    repairs.onStateChanged(process);
    onStepped(process, new Input.Tick());
  }

  void onDrained(MemberProcess process, Ready ready) {
    commits.onDrained(process, ready);
  }

  /// A message is being sent.
  void onSent(MemberProcess process, Envelope envelope) {
    if (checkMode == CheckMode.EVERYTHING) {
      elections.onSent(process, envelope);
      logs.onSent(process, envelope);
    }
    coverageDetector.onSent(process, envelope);
  }

  /// A command was submitted to storage.
  void onIssued(MemberProcess process, Persist command) {
    coverageDetector.onIssued(process, command);
    logs.onIssued(process, command);
  }

  /// Storage has reported that everything up to `sequence` is durable.
  void onPersisted(MemberProcess process, long sequence) {
    logs.onPersisted(process, sequence);
  }

  /// The core has processed an input, and the resulting work is done.
  void onStepped(MemberProcess process, Input input) {
    Ready.RoleChange now = process.core.currentRole();
    if (!now.equals(process.observedState.role)) {
      elections.onRoleChanged(process, now);
      coverageDetector.onRoleChanged(process, now, input);
      if (now.role() == RoleKind.LEADER) {
        process.observedState.leadershipStartIndex = process.core.lastIndex();
        memberships.checkIntersections();
      }
      process.observedState.role = now;
    }
    if (input instanceof Input.ConfigurationApplied) {
      elections.onReconfigured(process, now);
    }
    if (input instanceof Input.Received(var envelope)) {
      replacements.onReceived(envelope);
    }
    leaderStability.onStepped(process, input);
    if (input instanceof Input.Tick) {
      hangs.check();
    }
    coverageDetector.onStepped(process, input);
    process.observedState.commitIndex = process.core.commitIndex();
  }

  void onApplied(MemberProcess process, Entry entry) {
    commits.onApplied(process);
    world.clients().onApplied(process, entry);
    if (entry.kind() == EntryKind.CONFIGURATION) {
      coverageDetector.onReconfigured(process);
      replacements.onReconfigured(process, entry);
      memberships.onConfigured(process);
    }
  }

  /// A snapshot has replaced the state of a process.
  void onInstalled(MemberProcess process) {
    commits.onInstalled(process);
    repairs.onStateChanged(process);
    memberships.onConfigured(process);
  }
}
