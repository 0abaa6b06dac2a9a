package io.kvorum.raft.simulation;

import io.kvorum.raft.CoreProbe;
import io.kvorum.raft.Entry;
import io.kvorum.raft.EntryId;
import io.kvorum.raft.Envelope;
import io.kvorum.raft.InitialState;
import io.kvorum.raft.Persist;
import io.kvorum.raft.RaftMessage.AppendReply;
import io.kvorum.raft.RoleKind;
import io.kvorum.raft.TermAndVote;
import io.kvorum.raft.log.RecoveredLog;
import io.kvorum.raft.membership.MemberId;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/// Cross-checks submitted writes, writes reported as durable, and recovered state (raft-I2,
/// raft-I3, raft-I7, raft-I9, raft-I11, raft-I13, raft-I17, raft-I22, raft-I25).
final class LogChecker {
  private final World world;
  private final CommitChecker commits;
  private final CheckMode checkMode;

  /// The hash of the prefix that ends with an id. It is the same in every log.
  private final Map<EntryId, Long> prefixes = new HashMap<>();

  /// How often each follower has made a leader probe further back.
  private final Map<ProbeKey, ProbeStats> probes = new HashMap<>();

  private record ProbeKey(MemberId follower, long term) {}

  private static final class ProbeStats {
    int count;
    long lowest = Long.MAX_VALUE;
  }

  LogChecker(World world, CommitChecker commits, CheckMode checkMode) {
    this.world = world;
    this.checkMode = checkMode;
    this.commits = commits;
  }

  void onIssued(MemberProcess process, Persist command) {
    LogImage issued = process.issued;
    long oldLast = issued.lastIndex();
    if (!command.entries().isEmpty()) {
      requireLegalTruncation(process, command.entries().getFirst().index());
    }
    TermAndVote before = issued.termAndVote();
    issued.apply(command, commits::hashAt);
    requireMonotonicTermAndVote(process, before, issued.termAndVote());
    for (Entry entry : command.entries()) {
      requireMatch(process, entry);
    }
    requireOneUncommittedChange(process, Math.min(oldLast, issued.lastIndex()));
  }

  private static void requireLegalTruncation(MemberProcess process, long first) {
    if (first > process.issued.lastIndex()) {
      return;
    }
    SimulationFailureException.check(
        first > process.issued.commitIndex(),
        "raft-I25",
        "%s truncates at %d, but has recorded that %d is committed",
        process,
        first,
        process.issued.commitIndex());
    SimulationFailureException.check(
        process.core.currentRole().role() != RoleKind.LEADER,
        "raft-I2",
        "%s truncates at %d while it leads",
        process,
        first);
  }

  private static void requireMonotonicTermAndVote(
      MemberProcess process, TermAndVote before, TermAndVote after) {
    boolean isKept =
        after.term() > before.term()
            || (after.term() == before.term()
                && (before.vote().isEmpty() || before.vote().equals(after.vote())));
    SimulationFailureException.check(
        isKept, "raft-I10", "%s goes from %s to %s", process, before, after);
  }

  private void requireMatch(MemberProcess process, Entry entry) {
    if (!process.issued.covers(entry.index())) {
      return;
    }
    long hash = process.issued.hashAt(entry.index());
    Long known = prefixes.putIfAbsent(entry.id(), hash);
    SimulationFailureException.check(
        known == null || known == hash,
        "raft-I3",
        "%s has another prefix up to %s than another member",
        process,
        entry.id());
  }

  /// Only new entries can add a change. All changes before them must be committed.
  private void requireOneUncommittedChange(MemberProcess process, long oldLast) {
    LogImage issued = process.issued;
    boolean isChangeNew = false;
    for (long index = oldLast + 1; index <= issued.lastIndex(); index++) {
      isChangeNew |= index > issued.baseIndex() && issued.isConfigurationAt(index);
    }
    if (!isChangeNew) {
      return;
    }
    int changes = 0;
    long first = Math.max(commits.committedIndex(), issued.baseIndex()) + 1;
    for (long index = first; index <= issued.lastIndex(); index++) {
      changes += issued.isConfigurationAt(index) ? 1 : 0;
    }
    SimulationFailureException.check(
        changes <= 1, "raft-I17", "%s has %d uncommitted changes", process, changes);
  }

  void onPersisted(MemberProcess process, long sequence) {
    LogImage durable = process.host.durable;
    while (!process.unsynced.isEmpty() && process.unsynced.getFirst().sequence() <= sequence) {
      durable.apply(process.unsynced.removeFirst(), commits::hashAt);
    }
  }

  /// raft-R7: each rejection that makes the leader probe further back skips a whole term that only
  /// one of the two logs contains.
  private void onAppendRejected(MemberProcess follower, Envelope envelope, long rejectedIndex) {
    if (envelope.term() <= world.lastFaultPhaseTerm()) {
      return; // appends that were late, repeated or lost prove nothing
    }
    ProbeStats probed =
        probes.computeIfAbsent(new ProbeKey(follower.id(), envelope.term()), _ -> new ProbeStats());
    if (rejectedIndex < probed.lowest) {
      probed.lowest = rejectedIndex;
      probed.count++;
    }
    int terms = follower.issued.countTerms();
    Optional<MemberProcess> leader = world.host(envelope.to()).process();
    if (leader.isPresent()) {
      terms += leader.get().issued.countTerms();
    }
    SimulationFailureException.check(
        probed.count <= terms + 1,
        "raft-R7",
        "%s has refused %d appends of term %d, and %d terms are in its log and the leader's",
        follower,
        probed.count,
        envelope.term(),
        terms);
  }

  /// raft-I11, raft-I13: acknowledged entries are on the disk, and equal to those of the term's
  /// leader.
  void onSent(MemberProcess process, Envelope envelope) {
    if (envelope.message() instanceof AppendReply.Conflict(var rejectedIndex, _)) {
      onAppendRejected(process, envelope, rejectedIndex);
      return;
    }
    if (!(envelope.message() instanceof AppendReply.Matched(var index))) {
      return;
    }
    LogImage durable = process.host.durable;
    if (durable.termAndVote().term() != envelope.term()) {
      return; // a reply to a stale leader
    }
    SimulationFailureException.check(
        index <= durable.lastIndex(),
        "raft-I11",
        "%s acknowledges %d, but durable is %d",
        process,
        index,
        durable.lastIndex());
    for (MemberProcess leader : world.running()) {
      if (leader.id().equals(envelope.to())
          && leader.observedState.role.role() == RoleKind.LEADER
          && leader.observedState.role.term() == envelope.term()
          && index <= leader.core.lastIndex()
          && durable.covers(index)) {
        EntryId acknowledged = new EntryId(durable.termAt(index), index);
        SimulationFailureException.check(
            CoreProbe.containsEntry(leader.core, acknowledged),
            "raft-I13",
            "%s acknowledges %s, which %s does not have",
            process,
            acknowledged,
            leader);
      }
    }
  }

  void onRecovered(Host host, RecoveredLog recovered, InitialState start) {
    onReopened(host, recovered);
    if (checkMode == CheckMode.EVERYTHING) {
      requireEntries(host, start);
    }
  }

  /// raft-I9, raft-I22: recovery finds everything that was durable, plus possibly some complete
  /// later commands.
  void onReopened(Host host, RecoveredLog recovered) {
    LogImage image = host.durable;
    long durableCommit = image.commitIndex();
    List<Persist> inFlight = host.abandoned;
    int taken = 0;
    while (!image.matchesRecovered(recovered.last(), recovered.hardState().termAndVote())) {
      SimulationFailureException.check(
          taken < inFlight.size() || checkMode == CheckMode.CONSEQUENCES,
          "raft-I22",
          "%s recovers %s and %s, but durable were %s and %s",
          host,
          recovered.last(),
          recovered.hardState().termAndVote(),
          host.durable.last(),
          host.durable.termAndVote());
      if (taken == inFlight.size()) {
        break; // the rule is violated; later checks catch the consequences
      }
      if (taken == 0) {
        image = new LogImage(image);
      }
      image.apply(inFlight.get(taken), commits::hashAt);
      taken++;
    }
    SimulationFailureException.check(
        recovered.hardState().commitIndex() >= durableCommit || checkMode == CheckMode.CONSEQUENCES,
        "raft-I22",
        "%s forgets the commit index %d",
        host,
        durableCommit);
    host.durable = image;
    host.abandoned = List.of();
  }

  private static void requireEntries(Host host, InitialState start) {
    LogImage image = host.durable;
    long index = start.applied().index();
    long hash = host.flushed.prefixHash();
    SimulationFailureException.check(
        !image.covers(index) || image.hashAt(index) == hash,
        "raft-I22",
        "the log and the state of %s differ at %d",
        host,
        index);
    for (Entry entry : start.unappliedEntries()) {
      hash = LogImage.hashAfter(hash, entry);
    }
    SimulationFailureException.check(
        hash == image.hashAt(image.lastIndex()),
        "raft-I22",
        "%s recovers other entries up to %d than were durable",
        host,
        image.lastIndex());
  }
}
