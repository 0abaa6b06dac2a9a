package io.kvorum.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.kvorum.common.InvariantViolationException;
import io.kvorum.raft.Ready.ReadIndexResult.Aborted;
import io.kvorum.raft.Ready.ReadIndexResult.Confirmed;
import io.kvorum.raft.Ready.RejectedProposal;
import io.kvorum.raft.membership.ConfigChange;
import io.kvorum.raft.membership.ConfigChange.Alter;
import io.kvorum.raft.membership.ConfigChange.Step.AddVoter;
import io.kvorum.raft.membership.ConfigChange.Transition;
import io.kvorum.raft.membership.Configuration;
import io.kvorum.raft.membership.MemberId;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/// Tests a single-voter group, where safety depends entirely on the durability rules.
class SingleVoterTest {
  private static final MemberId SELF = new MemberId(7);
  private static final Configuration SINGLE_VOTER = Configuration.ofVoters(List.of(SELF));
  private static final RaftOptions OPTIONS = RaftOptions.defaults();

  private final SimulatedMember member = new SimulatedMember(SELF, OPTIONS, SINGLE_VOTER);

  /// raft-D1, raft-E4: the only voter campaigns immediately, but counts its own vote only once it
  /// is durable.
  @Test
  void fresh_starts_isCandidateUntilItsOwnVoteIsDurable() {
    assertThat(member.role().role()).isEqualTo(RoleKind.CANDIDATE);
    assertThat(member.unsynced()).hasSize(1);
    assertThat(member.unsynced().getFirst().hardState().orElseThrow())
        .isEqualTo(new HardState(new TermAndVote(2, Optional.of(SELF)), 1));

    member.sync(1);

    assertThat(member.isLeader()).isTrue();
  }

  /// raft-E10, raft-R9, raft-R12: like any entry, the empty entry is committed and applied only
  /// once durable.
  @Test
  void newLeader_emptyEntrySynced_commitsAndDeliversIt() {
    member.sync(1);
    assertThat(member.core().lastIndex()).isEqualTo(2);
    assertThat(member.core().commitIndex()).isEqualTo(1);

    member.sync(1);

    assertThat(member.core().commitIndex()).isEqualTo(2);
    assertThat(member.committed)
        .containsExactly(new Entry(new EntryId(2, 2), EntryKind.NORMAL, ByteString.EMPTY));
  }

  /// raft-R11: all inputs between two drains share one storage command.
  @Test
  void leader_severalProposalsInOneDrain_becomeOneCommand() {
    becomeLeader();

    member.stepBatch(List.of(proposal(1, "a"), proposal(2, "b"), proposal(3, "c")));

    assertThat(member.unsynced()).hasSize(1);
    assertThat(member.unsynced().getFirst().entries())
        .extracting(entry -> entry.payload().toStringUtf8())
        .containsExactly("a", "b", "c");
  }

  /// raft-A1, raft-R9: with several commands outstanding, each completion commits only its own
  /// entries.
  @Test
  void outstandingCommands_completeOneByOne_commitOneByOne() {
    becomeLeader();
    member.propose(1, "a");
    member.propose(2, "b");
    member.propose(3, "c");
    assertThat(member.unsynced()).extracting(Persist::sequence).containsExactly(3L, 4L, 5L);

    member.sync(1);
    long afterFirst = member.core().commitIndex();
    member.sync(2);

    assertThat(afterFirst).isEqualTo(3);
    assertThat(member.core().commitIndex()).isEqualTo(5);
  }

  /// The number of outstanding commands is limited. Later proposals share the next command.
  @Test
  void storageFull_moreProposals_waitAndShareOneCommand() {
    becomeLeader();
    int limit = OPTIONS.limits().outstandingWrites();

    for (int i = 0; i < limit + 5; i++) {
      member.propose(i, "p" + i);
    }
    int inFlight = member.unsynced().size();
    member.sync(1);

    assertThat(inFlight).isEqualTo(limit);
    assertThat(member.unsynced().getLast().entries()).hasSize(5);
  }

  /// A command is split at its byte limit.
  @Test
  void batchBeyondWriteLimit_drained_isSplitIntoCommands() {
    SimulatedMember narrow = new SimulatedMember(SELF, withWriteBytes(10), SINGLE_VOTER);
    narrow.syncAll();

    narrow.stepBatch(List.of(proposal(1, "aaaaaaa"), proposal(2, "bbbbbbb"), proposal(3, "c")));

    assertThat(narrow.unsynced())
        .extracting(command -> command.entries().size())
        .containsExactly(1, 2);
  }

  /// raft-RI1, raft-D2: the commit index found on the disk may be older than the last acknowledged
  /// write.
  @Test
  void readBeforeTheFirstCommitInTerm_waitsForIt() {
    member.sync(1);

    member.step(new Input.ReadIndex(41));
    List<Ready.ReadIndexResult> before = List.copyOf(member.reads);
    member.sync(1);

    assertThat(before).isEmpty();
    assertThat(member.reads).containsExactly(new Confirmed(41, 2));
  }

  /// raft-RI2: a single voter confirms a round immediately.
  @Test
  void leader_readRequested_confirmsAtTheCommitIndex() {
    becomeLeader();
    member.propose(1, "not durable");

    member.step(new Input.ReadIndex(41));

    assertThat(member.reads).containsExactly(new Confirmed(41, 2));
  }

  /// raft-RI6: there is no leader to forward to.
  @Test
  void candidate_readRequested_abortsImmediately() {
    member.step(new Input.ReadIndex(41));

    assertThat(member.reads).containsExactly(new Aborted(41));
  }

  /// raft-RI5: the number of waiting reads is limited.
  @Test
  void parkedReadsAtTheLimit_anotherRead_isAborted() {
    SimulatedMember tight = new SimulatedMember(SELF, withPendingReads(2), SINGLE_VOTER);
    tight.sync(1);

    tight.step(new Input.ReadIndex(1));
    tight.step(new Input.ReadIndex(2));
    tight.step(new Input.ReadIndex(3));

    assertThat(tight.reads).containsExactly(new Aborted(3));
  }

  /// raft-RI5: stopping completes all pending reads.
  @Test
  void parkedRead_memberStops_isAborted() {
    member.sync(1);
    member.step(new Input.ReadIndex(41));

    member.step(new Input.Stop());

    assertThat(member.reads).containsExactly(new Aborted(41));
    assertThat(member.role().leader()).isEmpty();
  }

  /// raft-B1: accepted payload counts toward the limit until applied. If none is outstanding, any
  /// proposal is accepted.
  @Test
  void uncommittedLimitReached_proposalIsRejectedUntilApplied() {
    SimulatedMember tight = new SimulatedMember(SELF, withUncommittedBytes(10), SINGLE_VOTER);
    tight.syncAll();
    tight.applyAll();

    tight.propose(1, "longer than the limit");
    tight.propose(2, "x");
    tight.step(new Input.Propose(3, ByteString.EMPTY));
    tight.syncAll();
    tight.propose(4, "y");
    tight.applyAll();
    tight.propose(5, "z");

    assertThat(tight.rejections)
        .containsExactly(
            new RejectedProposal(2, ProposalRejection.UNCOMMITTED_LIMIT),
            new RejectedProposal(4, ProposalRejection.UNCOMMITTED_LIMIT));
  }

  /// raft-R12: the bytes being applied are limited, but at least one entry is always delivered.
  @Test
  void applyLimitReached_restIsDeliveredAsItIsApplied() {
    SimulatedMember tight = new SimulatedMember(SELF, withApplyBytes(8), SINGLE_VOTER);
    tight.syncAll();
    tight.applyAll();
    tight.committed.clear();

    tight.stepBatch(List.of(proposal(1, "1234567890"), proposal(2, "abcd"), proposal(3, "efg")));
    tight.syncAll();
    int first = tight.committed.size();
    tight.applyAll();

    assertThat(first).isEqualTo(1);
    assertThat(tight.committed).hasSize(3);
  }

  @Test
  void candidate_proposal_isRejected() {
    member.propose(17, "early");

    assertThat(member.rejections)
        .containsExactly(new RejectedProposal(17, ProposalRejection.NO_LEADER));
  }

  /// raft-RC5: applied entries are not redelivered; recovered committed entries are delivered
  /// immediately.
  @Test
  void restart_committedAndUnapplied_areDeliveredAfterTheAppliedIndex() {
    becomeLeader();
    member.applyAll();
    member.flush();
    member.stepBatch(List.of(proposal(1, "a"), proposal(2, "b")));
    member.syncAll();
    member.propose(3, "carries the commit index of b");
    member.syncAll();
    member.committed.clear();

    member.crash();

    assertThat(member.committed).extracting(Entry::index).containsExactly(3L, 4L);
  }

  /// raft-D2: after a restart, a read sees acknowledged writes beyond the recorded commit index.
  @Test
  void restart_readRequested_seesPreviouslyAcknowledgedWrites() {
    becomeLeader();
    member.propose(1, "acknowledged");
    member.syncAll();
    assertThat(member.durableState().commitIndex()).isLessThan(3);

    member.crash();
    member.sync(1);
    member.step(new Input.ReadIndex(41));
    member.syncAll();

    assertThat(member.reads).containsExactly(new Confirmed(41, 4));
  }

  /// raft-D1: a member may forget a vote that was not durable, but never one that was.
  @Test
  void crashedCandidate_restarts_neverLeadsADurableTermAgain() {
    member.crash();
    long afterLostVote = member.role().term();
    member.sync(1);
    member.crash();

    assertThat(afterLostVote).isEqualTo(2);
    assertThat(member.role().term()).isEqualTo(3);
  }

  /// raft-E2: a member always applies a committed configuration before it campaigns.
  @Test
  void restartWithACommittedConfigurationChange_campaignsOnlyWhenItIsApplied() {
    List<Entry> entries =
        List.of(
            new Entry(new EntryId(2, 2), EntryKind.NORMAL, ByteString.EMPTY),
            new Entry(new EntryId(2, 3), EntryKind.CONFIGURATION, ByteString.copyFromUtf8("c")));
    SimulatedMember restarted =
        new SimulatedMember(
            SELF,
            OPTIONS,
            SINGLE_VOTER,
            entries,
            new HardState(new TermAndVote(2, Optional.of(SELF)), 3));
    for (int i = 0; i < 3 * OPTIONS.election().timeoutTicks(); i++) {
      restarted.step(new Input.Tick());
    }
    RoleKind before = restarted.role().role();

    restarted.step(new Input.ConfigurationApplied(3, SINGLE_VOTER));
    restarted.applyAll();

    assertThat(before).isEqualTo(RoleKind.FOLLOWER);
    assertThat(restarted.role().role()).isEqualTo(RoleKind.CANDIDATE);
  }

  /// raft-RC4, raft-M8: the earlier of two configuration entries must have been committed.
  @Test
  void restartWithTwoConfigurationEntries_theFirstIsCommitted() {
    List<Entry> entries =
        List.of(
            new Entry(new EntryId(2, 2), EntryKind.CONFIGURATION, ByteString.copyFromUtf8("a")),
            new Entry(new EntryId(2, 3), EntryKind.CONFIGURATION, ByteString.copyFromUtf8("b")));

    SimulatedMember restarted =
        new SimulatedMember(
            SELF,
            OPTIONS,
            SINGLE_VOTER,
            entries,
            new HardState(new TermAndVote(2, Optional.of(SELF)), 1));

    assertThat(restarted.core().commitIndex()).isEqualTo(2);
  }

  /// raft-M3: only one change can be pending until it is applied. Leaving is valid only in a joint
  /// configuration.
  @Test
  void changePending_anotherChange_isRejectedUntilApplied() {
    becomeLeader();
    ConfigChange learner =
        new Alter(List.of(new ConfigChange.Step.AddLearner(new MemberId(8))), Transition.AUTOMATIC);
    member.applyAll();

    member.step(new Input.ProposeConfigChange(2, learner, ByteString.copyFromUtf8("first")));
    member.step(new Input.ProposeConfigChange(3, learner, ByteString.copyFromUtf8("second")));
    member.syncAll();
    member.step(
        new Input.ConfigurationApplied(
            3, Configuration.of(List.of(SELF), List.of(new MemberId(8)))));
    member.applyAll();
    member.step(new Input.ProposeConfigChange(4, new ConfigChange.LeaveJoint(), ByteString.EMPTY));

    assertThat(member.rejections)
        .containsExactly(
            new RejectedProposal(3, ProposalRejection.CONF_CHANGE_PENDING),
            new RejectedProposal(4, ProposalRejection.INVALID_CONF_CHANGE));
  }

  /// raft-R9: with a second voter in force, the member's own disk is not enough to commit.
  @Test
  void secondVoterApplied_proposal_needsItsAcknowledgement() {
    becomeLeader();
    member.applyAll();
    ConfigChange change = new Alter(List.of(new AddVoter(new MemberId(8))), Transition.AUTOMATIC);
    member.step(new Input.ProposeConfigChange(1, change, ByteString.copyFromUtf8("add")));
    member.syncAll();
    member.step(
        new Input.ConfigurationApplied(3, Configuration.ofVoters(List.of(SELF, new MemberId(8)))));
    member.applyAll();

    member.propose(2, "shared");
    member.syncAll();

    assertThat(member.core().commitIndex()).isEqualTo(3);
  }

  /// raft-S10, spec/raft.md §3.2: the marker is durable before the prefix is dropped, and the tail
  /// is retained.
  @Test
  void stateDurable_markerSynced_compactsLogUpToRetainedTail() {
    SimulatedMember small =
        new SimulatedMember(
            SELF, OPTIONS.withRetention(new RaftOptions.Retention(4, 1 << 20)), SINGLE_VOTER);
    small.syncAll();
    for (int i = 0; i < 20; i++) {
      small.propose(i, "v" + i);
    }
    small.syncAll();
    small.applyAll();

    small.flushAndCompact();
    EntryId beforeTheMarker = small.base();
    small.syncAll();

    assertThat(beforeTheMarker).isEqualTo(new EntryId(1, 1));
    assertThat(small.durableMarker())
        .contains(new SnapshotMetadata(new EntryId(2, 18), SINGLE_VOTER));
    assertThat(small.base()).isEqualTo(new EntryId(2, 18));
  }

  /// raft-S10: neither a later membership change nor a compaction in progress holds the log.
  @Test
  void configurationChangedSince_stateDurableTwice_compactsWithTheEarlierConfiguration() {
    SimulatedMember small =
        new SimulatedMember(
            SELF, OPTIONS.withRetention(new RaftOptions.Retention(4, 1 << 20)), SINGLE_VOTER);
    small.syncAll();
    for (int i = 0; i < 20; i++) {
      small.propose(i, "v" + i);
    }
    small.syncAll();
    small.applyAll();
    ConfigChange change = new Alter(List.of(new AddVoter(new MemberId(8))), Transition.AUTOMATIC);
    small.step(new Input.ProposeConfigChange(20, change, ByteString.copyFromUtf8("add")));
    small.syncAll();
    small.step(
        new Input.ConfigurationApplied(23, Configuration.ofVoters(List.of(SELF, new MemberId(8)))));
    small.applyAll();

    small.step(new Input.StateDurable(10));
    small.step(new Input.StateDurable(15));
    small.syncAll();

    assertThat(small.durableMarker())
        .contains(new SnapshotMetadata(new EntryId(2, 15), SINGLE_VOTER));
    assertThat(small.base()).isEqualTo(new EntryId(2, 15));
  }

  /// raft-S13.
  @Test
  void retainedTail_discarded_isCompactedOnlyAsFarAsItIsApplied() {
    SimulatedMember single = new SimulatedMember(SELF, OPTIONS, SINGLE_VOTER);
    single.syncAll();
    single.propose(1, "applied");
    single.syncAll();
    single.applyAll();
    single.propose(2, "not applied");
    single.syncAll();

    single.step(new Input.DiscardLog(4));
    single.syncAll();

    assertThat(single.base()).isEqualTo(new EntryId(2, 3));
  }

  /// raft-RC2: what was committed or applied must still be there.
  @Test
  void logEndsBeforeCommitIndex_start_isRejected() {
    InitialState lost =
        new InitialState(
            new HardState(new TermAndVote(3, Optional.empty()), 9),
            new EntryId(1, 1),
            List.of(),
            new EntryId(1, 1),
            new EntryId(1, 1),
            List.of(),
            SINGLE_VOTER);

    assertStartFails(lost, "durable entries have been lost");
  }

  @Test
  void logEndsBeforeAppliedIndex_start_isRejected() {
    InitialState lost =
        new InitialState(
            new HardState(new TermAndVote(3, Optional.empty()), 1),
            new EntryId(1, 1),
            List.of(),
            new EntryId(1, 1),
            new EntryId(2, 17),
            List.of(),
            SINGLE_VOTER);

    assertStartFails(lost, "durable entries have been lost");
  }

  @Test
  void stateFromDivergentHistory_start_isRejected() {
    InitialState foreign =
        new InitialState(
            new HardState(new TermAndVote(5, Optional.empty()), 1),
            new EntryId(1, 1),
            List.of(new EntryId(3, 2)),
            new EntryId(3, 2),
            new EntryId(2, 2),
            List.of(),
            SINGLE_VOTER);

    assertStartFails(foreign, "the log has 3/2 at that index");
  }

  @Test
  void logStartsAfterAppliedIndex_start_isRejected() {
    InitialState gap =
        new InitialState(
            new HardState(new TermAndVote(3, Optional.empty()), 1),
            new EntryId(2, 30),
            List.of(),
            new EntryId(2, 30),
            new EntryId(2, 17),
            List.of(),
            SINGLE_VOTER);

    assertStartFails(gap, "the log starts after entry 2/30");
  }

  /// raft-RC3.
  @Test
  void termLowerThanLastLogTerm_start_isRejected() {
    InitialState forgotten =
        new InitialState(
            new HardState(new TermAndVote(2, Optional.empty()), 1),
            new EntryId(1, 1),
            List.of(),
            new EntryId(3, 2),
            new EntryId(1, 1),
            List.of(new Entry(new EntryId(3, 2), EntryKind.NORMAL, ByteString.EMPTY)),
            SINGLE_VOTER);

    assertStartFails(forgotten, "the recorded term is only 2");
  }

  /// raft-I6: reporting an applied index beyond the delivered entries is a bug.
  @Test
  void appliedBeyondDeliveredIndex_reported_isFatal() {
    becomeLeader();

    assertThatThrownBy(() -> member.step(new Input.Applied(17)))
        .isInstanceOf(InvariantViolationException.class);
  }

  /// raft-T3: a message for another member changes nothing.
  @Test
  void messageToAnotherMember_received_isIgnored() {
    becomeLeader();
    Envelope stray =
        new Envelope(new MemberId(8), new MemberId(9), 99, new RaftMessage.Heartbeat(0, 0));

    member.step(new Input.Received(stray));

    assertThat(member.role().term()).isEqualTo(2);
  }

  private void becomeLeader() {
    member.syncAll();
    assertThat(member.isLeader()).isTrue();
  }

  private static void assertStartFails(InitialState start, String reason) {
    assertThatThrownBy(() -> new RaftCore(SELF, OPTIONS, start, new java.util.SplittableRandom(1)))
        .isInstanceOf(RaftRecoveryException.class)
        .hasMessageContaining(reason);
  }

  private static Input proposal(long token, String text) {
    return new Input.Propose(token, ByteString.copyFromUtf8(text));
  }

  private static RaftOptions withWriteBytes(long bytes) {
    return OPTIONS.withLimits(new RaftOptions.Limits(1 << 20, 1 << 20, 100, 8, bytes));
  }

  private static RaftOptions withPendingReads(int reads) {
    return OPTIONS.withLimits(new RaftOptions.Limits(1 << 20, 1 << 20, reads, 8, 1 << 20));
  }

  private static RaftOptions withUncommittedBytes(long bytes) {
    return OPTIONS.withLimits(new RaftOptions.Limits(bytes, 1 << 20, 100, 8, 1 << 20));
  }

  private static RaftOptions withApplyBytes(long bytes) {
    return OPTIONS.withLimits(new RaftOptions.Limits(1 << 20, bytes, 100, 8, 1 << 20));
  }
}
