package io.kvorum.raft;

import io.kvorum.common.Invariant;
import io.kvorum.raft.membership.Configuration;
import io.kvorum.raft.membership.MemberId;
import io.kvorum.raft.quorum.Quorum;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;

/// The Raft state shared by all roles: term and vote, log, configuration, and the written,
/// committed and applied indexes. Roles mutate this state and record the resulting work in its
/// [Effects].
final class MemberState {
  private final MemberId self;
  private final RaftOptions options;
  private final LogView log;
  private final WriteTracker writes;
  private final DiskLatencyTracker disk;
  private final CommitTracker commits;
  private final HeldMessages heldMessages = new HeldMessages();
  private final Effects effects = new Effects();

  /// The configurations since the start of the log, or of this process, by their first index.
  private final NavigableMap<Long, Configuration> configurations = new TreeMap<>();

  private TermAndVote termAndVote;
  private Configuration configuration;
  private Quorum quorum;

  MemberState(MemberId self, RaftOptions options, InitialState initialState, LogView log) {
    this.self = self;
    this.options = options;
    this.log = log;
    long committed = initialState.commitIndex(log);
    this.termAndVote = initialState.hardState().termAndVote();
    this.writes = new WriteTracker(log, termAndVote, committed, options.limits());
    this.disk = new DiskLatencyTracker(options.election(), writes);
    this.commits =
        new CommitTracker(log, options.limits(), committed, initialState.applied().index());
    this.configuration = initialState.configuration();
    configurations.put(initialState.applied().index(), configuration);
    this.quorum = Quorum.of(configuration);
  }

  MemberId self() {
    return self;
  }

  RaftOptions options() {
    return options;
  }

  LogView log() {
    return log;
  }

  WriteTracker writes() {
    return writes;
  }

  DiskLatencyTracker disk() {
    return disk;
  }

  CommitTracker commits() {
    return commits;
  }

  /// The last index that is both applied and durable.
  long durableApplied() {
    return Math.min(commits.applied(), writes.durableIndex());
  }

  /// The last index that may be applied, once it is committed. Until this process has written to
  /// the log, a crash would pass for the clean stop of the previous one (raft-H7).
  long maxApplyIndex() {
    return options.appliesAhead() && writes.completedSequence() > 0
        ? log.lastIndex()
        : writes.durableIndex();
  }

  HeldMessages heldMessages() {
    return heldMessages;
  }

  Effects effects() {
    return effects;
  }

  long term() {
    return termAndVote.term();
  }

  TermAndVote termAndVote() {
    return termAndVote;
  }

  /// Advances to a higher term and clears the vote. A vote never changes within a term (raft-T4).
  void advanceTerm(long term) {
    Invariant.check(
        term > termAndVote.term(),
        "term %d is not higher than the current term %d",
        term,
        termAndVote.term());
    termAndVote = new TermAndVote(term, Optional.empty());
  }

  void voteFor(MemberId candidate) {
    Invariant.check(
        termAndVote.vote().isEmpty() || termAndVote.vote().get().equals(candidate),
        "already voted for another candidate in term %d",
        termAndVote.term());
    termAndVote = new TermAndVote(termAndVote.term(), Optional.of(candidate));
  }

  Configuration configuration() {
    return configuration;
  }

  /// The configuration that was in effect at an applied index. It is unknown for those that were
  /// applied before this process started.
  Optional<Configuration> configurationAt(long index) {
    return Optional.ofNullable(configurations.floorEntry(index)).map(Map.Entry::getValue);
  }

  Quorum quorum() {
    return quorum;
  }

  /// Whether this member and `other` together form a quorum.
  boolean isQuorumWith(MemberId other) {
    return quorum.hasQuorum(member -> member.equals(other) || member.equals(self));
  }

  void setConfiguration(long index, Configuration newConfiguration) {
    Invariant.check(
        index > configurations.lastKey(),
        "configuration at index %d is not newer than the current one at index %d",
        index,
        configurations.lastKey());
    configuration = newConfiguration;
    configurations.put(index, newConfiguration);
    Long atBase = configurations.floorKey(log.base().index());
    if (atBase != null) {
      configurations.headMap(atBase).clear();
    }
    quorum = Quorum.of(newConfiguration);
  }

  /// Replaces the entire log with a snapshot and returns the sequence number of the storage command
  /// that will persist the change. The snapshot's configuration takes effect immediately, but no
  /// entries are delivered until the state machine has installed the snapshot (raft-S5, raft-A5).
  long replaceLog(SnapshotMetadata snapshot) {
    long index = snapshot.id().index();
    log.resetTo(snapshot.id());
    heldMessages.onTruncated(index);
    commits.install(index);
    setConfiguration(index, snapshot.configuration());
    return writes.onLogReplaced(snapshot);
  }

  /// Sends a message that does not depend on durable local state.
  void send(MemberId to, RaftMessage message) {
    effects.send(new Envelope(self, to, term(), message));
  }

  /// Sends a message once the current log, term and vote are durable (spec/raft.md §3.2).
  void sendWhenDurable(MemberId to, RaftMessage message) {
    sendWhenDurable(new Envelope(self, to, term(), message));
  }

  void sendWhenDurable(Envelope envelope) {
    if (writes.isDirty(termAndVote)) {
      heldMessages.holdUntilWritten(envelope, log.lastIndex());
    } else if (writes.completedSequence() < writes.lastSequence()) {
      heldMessages.holdUntilCompleted(envelope, writes.lastSequence());
    } else {
      effects.send(envelope);
    }
  }
}
