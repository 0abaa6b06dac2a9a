package io.kvorum.raft.simulation;

import io.kvorum.raft.CoreProbe;
import io.kvorum.raft.Entry;
import io.kvorum.raft.EntryId;
import io.kvorum.raft.EntryKind;
import io.kvorum.raft.Input;
import io.kvorum.raft.RaftMessage.AppendEntries;
import io.kvorum.raft.Ready;
import io.kvorum.raft.Ready.RoleChange;
import io.kvorum.raft.RoleKind;
import io.kvorum.raft.membership.Configuration;
import io.kvorum.raft.membership.MemberId;
import io.kvorum.raft.quorum.Quorum;
import java.util.Arrays;

/// Tracks the global committed log and checks that every member agrees with it (raft-I4, raft-I5,
/// raft-I6, raft-I8, raft-R12).
final class CommitChecker {
  private final World world;
  private final CheckMode checkMode;
  private long committedIndex = 1;
  // Slot i belongs to index i.
  private long[] terms = new long[1024];
  private long[] hashes = new long[1024];
  private long[] leaderTerms = new long[1024];
  private long[] contents = new long[1024];

  CommitChecker(World world, CheckMode checkMode) {
    this.world = world;
    this.checkMode = checkMode;
    terms[1] = 1;
    hashes[1] = LogImage.bootstrapHash(new EntryId(1, 1));
  }

  long committedIndex() {
    return committedIndex;
  }

  /// The hash of the committed log up to `index`.
  long hashAt(long index) {
    return index <= committedIndex ? hashes[(int) index] : 0;
  }

  /// Checks raft-I6 and raft-R6, and raft-I8 when an entry is committed for the first time.
  void onStepped(MemberProcess process, Input input) {
    long commit = process.core.commitIndex();
    if (commit == process.observedState.commitIndex && commit <= committedIndex) {
      return;
    }
    SimulationFailureException.check(
        commit >= process.observedState.commitIndex && commit <= process.core.lastIndex(),
        "raft-I6",
        "%s commits %d after %d, its log ends at %d",
        process,
        commit,
        process.observedState.commitIndex,
        process.core.lastIndex());
    if (input instanceof Input.Received(var envelope)
        && envelope.message() instanceof AppendEntries(var previous, var entries, _)) {
      SimulationFailureException.check(
          commit <= Math.max(process.observedState.commitIndex, previous.index() + entries.size()),
          "raft-R6",
          "%s commits %d, more than an append has shown to match",
          process,
          commit);
    }
    if (commit > committedIndex) {
      RoleChange leadership = leadership(process);
      SimulationFailureException.check(
          leadership.role() == RoleKind.LEADER || checkMode == CheckMode.CONSEQUENCES,
          "raft-I8",
          "%s commits %d, the leaders only %d",
          process,
          commit,
          committedIndex);
      extend(process, leadership.term(), commit);
    }
  }

  /// A leader that applies its own removal may commit entries in its last step.
  private static RoleChange leadership(MemberProcess process) {
    RoleChange before = process.observedState.role;
    return before.role() == RoleKind.LEADER ? before : process.core.currentRole();
  }

  private void extend(MemberProcess leader, long term, long commit) {
    LogImage holder = null;
    for (Host host : world.hosts()) {
      if (host.durable.covers(commit) && host.durable.termAt(commit) == term) {
        holder = host.durable;
      }
    }
    if (holder == null && checkMode == CheckMode.CONSEQUENCES) {
      if (!leader.issued.covers(commit) || leader.issued.termAt(commit) != term) {
        return; // it will be submitted to storage by the next step
      }
      holder = leader.issued;
    }
    if (holder == null) {
      throw new SimulationFailureException(
          "raft-I8", leader + " commits " + commit + ", which nobody holds in term " + term);
    }
    LogImage model = holder;
    Configuration configuration = leader.configuration();
    SimulationFailureException.check(
        checkMode == CheckMode.CONSEQUENCES
            || Quorum.of(configuration).hasQuorum(member -> containsEntry(member, model, commit)),
        "raft-I8",
        "%s commits %d, which no quorum of %s holds durably",
        leader,
        commit,
        configuration);
    ensureCapacity(commit);
    SimulationFailureException.check(
        model.baseIndex() > committedIndex
            || model.hashAt(committedIndex) == hashAt(committedIndex),
        "raft-I5",
        "%s commits %d in a log that differs from what was committed before",
        leader,
        commit);
    for (long index = committedIndex + 1; index <= commit; index++) {
      terms[(int) index] = model.termAt(index);
      hashes[(int) index] = model.hashAt(index);
      leaderTerms[(int) index] = term;
    }
    committedIndex = commit;
  }

  private boolean containsEntry(MemberId member, LogImage model, long index) {
    LogImage durable = world.host(member).durable;
    return durable.baseIndex() > index
        || (durable.covers(index) && durable.hashAt(index) == model.hashAt(index));
  }

  private void ensureCapacity(long index) {
    if (index >= terms.length) {
      int length = (int) Math.max(index + 1, terms.length * 2L);
      terms = Arrays.copyOf(terms, length);
      hashes = Arrays.copyOf(hashes, length);
      leaderTerms = Arrays.copyOf(leaderTerms, length);
      contents = Arrays.copyOf(contents, length);
    }
  }

  /// raft-I4: a new leader has every entry committed in earlier terms, on disk or in an in-flight
  /// write.
  void requireLeaderCompleteness(MemberProcess leader) {
    long term = leader.core.currentRole().term();
    long required = committedIndex;
    while (leaderTerms[(int) required] >= term) {
      required--;
    }
    EntryId committed = new EntryId(terms[(int) required], required);
    SimulationFailureException.check(
        CoreProbe.containsEntry(leader.core, committed),
        "raft-I4",
        "%s leads term %d with a log to %s, committed before was %s",
        leader,
        term,
        CoreProbe.lastEntryId(leader.core),
        committed);
  }

  /// raft-R12: entries are delivered without gaps, only once locally durable unless raft-H7
  /// applies, and never while a snapshot install is pending.
  void onDrained(MemberProcess process, Ready ready) {
    if (ready.install().isPresent()) {
      process.observedState.lastDelivered = ready.install().get().id().index();
    }
    for (Entry entry : ready.committed()) {
      SimulationFailureException.check(
          entry.index() == process.observedState.lastDelivered + 1,
          "raft-R12",
          "%s hands out %s after %d",
          process,
          entry.id(),
          process.observedState.lastDelivered);
      process.observedState.lastDelivered = entry.index();
      SimulationFailureException.check(
          (world.profile().options().appliesAhead() && entry.kind() == EntryKind.NORMAL)
              || (process.host.durable.covers(entry.index())
                  && process.host.durable.termAt(entry.index()) == entry.term()),
          "raft-I6",
          "%s hands out %s before it is durable",
          process,
          entry.id());
    }
  }

  /// raft-I5: all members apply the same log, and have the same state at the same index.
  void onApplied(MemberProcess process) {
    KvState state = process.state();
    long index = state.appliedIndex();
    SimulationFailureException.check(
        index == process.observedState.nextToApply,
        "raft-I5",
        "%s applies %d, but %d comes next",
        process,
        index,
        process.observedState.nextToApply);
    process.observedState.nextToApply = index + 1;
    SimulationFailureException.check(
        index <= committedIndex && state.prefixHash() == hashAt(index),
        "raft-I5",
        "%s applies %s, but another entry is committed",
        process,
        state.applied());
    requireSameState(process);
  }

  void onInstalled(MemberProcess process) {
    process.observedState.nextToApply = process.state().appliedIndex() + 1;
    requireSameState(process);
  }

  private void requireSameState(MemberProcess process) {
    int index = (int) process.state().appliedIndex();
    long hash = process.state().contentHash();
    SimulationFailureException.check(
        contents[index] == 0 || contents[index] == hash,
        "raft-I5",
        "%s has another state at %d than another member",
        process,
        index);
    contents[index] = hash;
  }
}
