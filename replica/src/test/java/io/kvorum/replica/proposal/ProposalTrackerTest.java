package io.kvorum.replica.proposal;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.kvorum.proto.etcd.AuthEnableRequest;
import io.kvorum.proto.etcd.LeaseRevokeRequest;
import io.kvorum.proto.etcd.PutRequest;
import io.kvorum.proto.etcd.PutResponse;
import io.kvorum.raft.EntryKind;
import io.kvorum.raft.ProposalRejection;
import io.kvorum.raft.membership.MemberId;
import io.kvorum.replica.ManualClock;
import io.kvorum.replica.ManualLoop;
import io.kvorum.replica.command.ApplyResult;
import io.kvorum.replica.command.CommandCodec;
import io.kvorum.replica.command.FeatureLevel;
import io.kvorum.replica.command.Principal;
import io.kvorum.replica.command.ProposalId;
import io.kvorum.replica.command.ProposalId.Proposer;
import io.kvorum.replica.limits.RequestSizes;
import io.kvorum.replica.proto.command.AuthChange;
import io.kvorum.replica.proto.command.ExpiredLease;
import io.kvorum.replica.proto.command.LeaseCheckpoints;
import io.kvorum.replica.proto.command.LeaseExpiry;
import io.kvorum.replica.proto.command.LogCommand;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Checks that every proposal completes exactly once, with the right outcome (raft-B3, raft-B4,
/// raft-B7).
class ProposalTrackerTest {
  private static final MemberId MEMBER_5 = new MemberId(5);
  private static final Proposer SELF = new Proposer(MEMBER_5, 3);
  private static final ProposalLimits LIMITS = ProposalLimits.of(Duration.ofSeconds(1));
  private static final int MAP_BUCKETS = 16;
  private static final ApplyResult APPLIED =
      new ApplyResult.Applied(PutResponse.getDefaultInstance(), 17);
  private static final ProposalFailure TIMED_OUT =
      new ProposalFailure.TimedOut(ProposalFailure.TimeoutCause.UNKNOWN);

  private final ManualClock clock = new ManualClock();
  private final ManualLoop loop = new ManualLoop();
  private final ApplyBacklog backlog = new ApplyBacklog();
  private final List<Long> tokens = new ArrayList<>();
  private final List<ByteString> payloads = new ArrayList<>();
  private boolean inboxFull;
  private int reachedLevel = Integer.MAX_VALUE;
  private Runnable onPropose = () -> {};
  private ProposalTracker proposalTracker = trackerWith(LIMITS);

  @Test
  void command_submitted_carriesFormatAndIdentity() {
    submitPut("k");

    LogCommand logged = CommandCodec.decode(payloads.getFirst());
    assertThat(ProposalId.of(logged)).isEqualTo(idOf(0));
  }

  @Test
  void commandOfAUser_submitted_carriesTheUser() {
    Principal alice = new Principal.User("alice", 300);
    LogCommand.Builder revoke =
        LogCommand.newBuilder().setLeaseRevoke(LeaseRevokeRequest.newBuilder().setID(7));

    proposalTracker.submit(alice, revoke, loop, new Outcome());

    assertThat(Principal.of(CommandCodec.decode(payloads.getFirst()))).isEqualTo(alice);
  }

  @Test
  void responsesInOneBatch_completed_reachLoopAsOneTask() {
    Outcome first = submitPut("a");
    Outcome second = submitPut("b");
    loop.runAll(); // ends the burst
    CallbackBatch tasks = new CallbackBatch();

    complete(0, tasks);
    complete(1, tasks);
    tasks.dispatch();

    assertThat(loop.pendingTasks()).isEqualTo(1);
    loop.runAll();
    assertThat(first.events).containsExactly(APPLIED);
    assertThat(second.events).containsExactly(APPLIED);
  }

  @Test
  void resultFromEarlierBoot_arrives_isIgnored() {
    submitPut("a");

    ProposalId earlierIncarnation = new ProposalId(new Proposer(MEMBER_5, 2), idOf(0).sequence());

    assertThat(proposalTracker.isPending(earlierIncarnation)).isFalse();
    assertThat(proposalTracker.take(earlierIncarnation)).isEmpty();
    assertThat(proposalTracker.pendingCount()).isEqualTo(1);
  }

  @Test
  void command_requestTimeoutPasses_outcomeIsUnknown() {
    Outcome outcome = submitPut("a");

    proposalTracker.tick(clock.advance(Duration.ofMillis(6_999)));
    loop.runAll();
    assertThat(outcome.events).isEmpty();
    proposalTracker.tick(clock.advance(Duration.ofMillis(1)));
    loop.runAll();

    assertThat(outcome.events)
        .containsExactly(new ProposalFailure.TimedOut(ProposalFailure.TimeoutCause.UNKNOWN));
    assertThat(proposalTracker.take(idOf(0))).isEmpty();
  }

  @Test
  void command_leaderElectedConcurrently_timeoutIsAttributedToElection() {
    Outcome outcome = submitPut("a");
    clock.advance(Duration.ofSeconds(1));
    proposalTracker.onLeaderChanged(Optional.of(new MemberId(9)));

    proposalTracker.tick(clock.advance(Duration.ofSeconds(7)));
    loop.runAll();

    assertThat(outcome.events)
        .containsExactly(new ProposalFailure.TimedOut(ProposalFailure.TimeoutCause.LEADER_FAILURE));
  }

  @Test
  void commandRejectedWithoutLeader_leaderAppears_isProposedOnceMore() {
    submitPut("a");
    proposalTracker.onRejected(tokens.getFirst(), ProposalRejection.NO_LEADER);

    proposalTracker.onLeaderChanged(Optional.of(MEMBER_5));
    proposalTracker.tick(clock.advance(Duration.ofMillis(250)));

    assertThat(tokens).hasSize(2);
    assertThat(payloads.get(1)).isEqualTo(payloads.get(0));
  }

  @Test
  void commandStillPending_entryOfALaterTermIsApplied_isProposedOnceMore() {
    Outcome outcome = submitPut("a");
    proposalTracker.onProposed(tokens.getFirst(), 4);

    proposalTracker.onLeaderChanged(Optional.of(MEMBER_5));
    proposalTracker.onTermApplied(4);
    assertThat(tokens).as("the new leader may still commit it").hasSize(1);
    proposalTracker.onTermApplied(5);
    proposalTracker.onTermApplied(6);
    loop.runAll();

    assertThat(tokens).as("Raft has not processed the second attempt yet").hasSize(2);
    assertThat(payloads.get(1)).isEqualTo(payloads.get(0));
    assertThat(outcome.events).isEmpty();
  }

  @Test
  void commandAppliedOrNotYetProcessed_entryOfALaterTermIsApplied_isNotProposedAgain() {
    submitPut("applied");
    proposalTracker.onProposed(tokens.getFirst(), 4);
    complete(0, new CallbackBatch());
    submitPut("queued");

    proposalTracker.onTermApplied(5);

    assertThat(tokens).hasSize(2);
  }

  @Test
  void commandRejectedAndResubmitted_entryOfALaterTermIsApplied_isNotProposedAThirdTime() {
    submitPut("a");
    proposalTracker.onProposed(tokens.getFirst(), 4);
    proposalTracker.onRejected(tokens.getFirst(), ProposalRejection.TRANSFERRING);
    proposalTracker.onLeaderChanged(Optional.of(MEMBER_5));

    proposalTracker.onTermApplied(5);

    assertThat(tokens).hasSize(2);
  }

  @Test
  void commandRejectedWithoutLeader_noLeaderElected_isNotApplied() {
    Outcome outcome = submitPut("a");
    proposalTracker.onRejected(tokens.getFirst(), ProposalRejection.NO_LEADER);

    proposalTracker.tick(clock.advance(Duration.ofSeconds(7)));
    loop.runAll();

    assertThat(tokens).hasSize(1);
    assertThat(outcome.events).containsExactly(new ProposalFailure.NoLeader());
  }

  /// The `peer` thread proposes parked commands while the `clock` thread fails them. Here they all
  /// fail while `peer` is proposing the first. The next command's token is in the same map bucket,
  /// so the iterator still returns it after its removal.
  @Test
  void parkedCommandsTimeOut_leaderAppearsConcurrently_failedCommandsAreNotProposed() {
    submitPut("a");
    for (int i = 1; i < MAP_BUCKETS; i++) {
      submitPut("completed");
      complete(i, new CallbackBatch());
    }
    Outcome next = submitPut("b");
    proposalTracker.onRejected(tokens.getFirst(), ProposalRejection.NO_LEADER);
    proposalTracker.onRejected(tokens.getLast(), ProposalRejection.NO_LEADER);
    long nextToken = tokens.getLast();
    tokens.clear();
    long late = clock.advance(Duration.ofSeconds(7));
    onPropose = () -> proposalTracker.tick(late);

    proposalTracker.onLeaderChanged(Optional.of(MEMBER_5));
    loop.runAll();

    assertThat(next.events).containsExactly(new ProposalFailure.NoLeader());
    assertThat(tokens).hasSize(1).doesNotContain(nextToken);
  }

  /// If a lease checkpoint were proposed again, it could follow the command that clears it.
  @Test
  void internalLeaseCommands_rejectedWithoutLeader_failImmediately() {
    Outcome outcome = new Outcome();
    proposalTracker.submit(
        Principal.MEMBER,
        LogCommand.newBuilder().setLeaseCheckpoints(LeaseCheckpoints.getDefaultInstance()),
        loop,
        outcome);

    proposalTracker.onRejected(tokens.getFirst(), ProposalRejection.TRANSFERRING);
    proposalTracker.tick(clock.advance(Duration.ofMillis(250)));
    loop.runAll();

    assertThat(tokens).hasSize(1);
    assertThat(outcome.events).containsExactly(new ProposalFailure.NoLeader());
  }

  @Test
  void uncommittedLimitReached_rejected_tooManyRequests() {
    Outcome outcome = submitPut("a");

    proposalTracker.onRejected(tokens.getFirst(), ProposalRejection.UNCOMMITTED_LIMIT);
    loop.runAll();

    assertThat(outcome.events).containsExactly(new ProposalFailure.TooManyRequests());
  }

  @Test
  void raftInboxFull_submitted_tooManyRequests() {
    inboxFull = true;

    Outcome outcome = submitPut("a");
    loop.runAll();

    assertThat(outcome.events).containsExactly(new ProposalFailure.TooManyRequests());
    assertThat(proposalTracker.pendingCount()).isZero();
  }

  @Test
  void applierBusyForAMinute_putWithALongerDeadline_waitsAndSucceeds() {
    backlog.onBatchStarted(clock.getAsLong());
    Outcome early = submitPutWithDeadline();
    proposalTracker.tick(clock.advance(Duration.ofSeconds(30)));
    Outcome late = submitPutWithDeadline();
    proposalTracker.tick(clock.advance(Duration.ofSeconds(30)));
    backlog.onIdle();
    proposalTracker.tick(clock.advance(Duration.ofMillis(250)));
    loop.runAll();
    assertThat(late.events).isEmpty();
    assertThat(early.events).isEmpty();

    CallbackBatch tasks = new CallbackBatch();
    complete(0, tasks);
    complete(1, tasks);
    tasks.dispatch();
    loop.runAll();

    assertThat(early.events).containsExactly(APPLIED);
    assertThat(late.events).containsExactly(APPLIED);
  }

  @Test
  void applierBusy_deadlinePassesOrThereIsNone_putTimesOut() {
    backlog.onBatchStarted(clock.getAsLong());
    Outcome withoutDeadline = submitPut("a");
    Outcome withDeadline = submitPutWithDeadline();

    proposalTracker.tick(clock.advance(Duration.ofSeconds(7)));
    assertThat(proposalTracker.pendingCount()).isEqualTo(1);
    withDeadline.isWithinDeadline = false;
    proposalTracker.tick(clock.advance(Duration.ofMillis(250)));
    loop.runAll();

    assertThat(withoutDeadline.events).containsExactly(TIMED_OUT);
    assertThat(withDeadline.events).containsExactly(TIMED_OUT);
  }

  @Test
  void applierHasCaughtUp_putWithALongDeadlineIsNotCommitted_timesOut() {
    backlog.onBatchStarted(clock.getAsLong());
    Outcome outcome = submitPutWithDeadline();
    proposalTracker.tick(clock.advance(Duration.ofSeconds(3)));
    backlog.onIdle();

    proposalTracker.tick(clock.advance(Duration.ofSeconds(7)));
    loop.runAll();

    assertThat(outcome.events).containsExactly(TIMED_OUT);
  }

  private Outcome submitPutWithDeadline() {
    Outcome outcome = submitPut("k");
    outcome.isWithinDeadline = true;
    return outcome;
  }

  @Test
  void commandLargerThanTheLimit_submitted_neverReachesTheLog() {
    proposalTracker = trackerWith(LIMITS.withSizes(new RequestSizes(40)));

    Outcome small = submitPut("k");
    Outcome large = submitPut("k".repeat(40));
    loop.runAll();

    assertThat(small.events).isEmpty();
    assertThat(large.events.getFirst()).isInstanceOf(ProposalFailure.RequestTooLarge.class);
    assertThat(tokens).hasSize(1);
  }

  @Test
  void commandUnsupportedByAMember_submitted_waitsForUpgrade() {
    proposalTracker.onLeaderChanged(Optional.of(MEMBER_5));
    reachedLevel = FeatureLevel.INITIAL - 1;

    Outcome enable = submitAuthEnable();
    proposalTracker.tick(clock.advance(Duration.ofSeconds(4)));
    assertThat(tokens).isEmpty();
    reachedLevel = FeatureLevel.INITIAL;
    proposalTracker.tick(clock.getAsLong());

    assertThat(tokens).hasSize(1);
    assertThat(enable.events).isEmpty();
  }

  @Test
  void commandUnsupportedByAMember_neverUpgraded_isRejectedWithReason() {
    proposalTracker.onLeaderChanged(Optional.of(MEMBER_5));
    reachedLevel = FeatureLevel.INITIAL - 1;
    Outcome enable = submitAuthEnable();

    proposalTracker.tick(clock.advance(Duration.ofSeconds(5)));
    loop.runAll();

    assertThat(enable.events).containsExactly(new ProposalFailure.UpgradeRequired());
    assertThat(tokens).isEmpty();
  }

  private Outcome submitAuthEnable() {
    return submit(
        LogCommand.newBuilder()
            .setAuthChange(
                AuthChange.newBuilder().setEnable(AuthEnableRequest.getDefaultInstance())));
  }

  /// The client size limit does not apply to internal commands. Otherwise the member would retry
  /// this one forever.
  @Test
  void expiryOfManyLeases_largerThanTheLimit_reachesTheLog() {
    proposalTracker = trackerWith(LIMITS.withSizes(new RequestSizes(40)));
    LeaseExpiry.Builder expiry = LeaseExpiry.newBuilder();
    for (int i = 0; i < 100; i++) {
      expiry.addLeases(ExpiredLease.newBuilder().setId(1_000_000 + i));
    }
    Outcome outcome = new Outcome();

    proposalTracker.submit(
        Principal.MEMBER, LogCommand.newBuilder().setLeaseExpiry(expiry), loop, outcome);
    loop.runAll();

    assertThat(outcome.events).isEmpty();
    assertThat(tokens).hasSize(1);
  }

  @ParameterizedTest
  @CsvSource({"5, 3", "-1, 9223372036854775807"})
  void largestEtcdValue_submitted_isAcceptedFromAnyProposer(long member, long bootEpoch) {
    proposalTracker = trackerFor(new Proposer(new MemberId(member), bootEpoch), LIMITS);

    Outcome largest = submitValue(1_572_840);
    Outcome larger = submitValue(1_572_841);
    loop.runAll();

    assertThat(largest.events).isEmpty();
    assertThat(larger.events.getFirst()).isInstanceOf(ProposalFailure.RequestTooLarge.class);
  }

  @Test
  void memberStops_inFlightAreIndeterminate_parkedAreNotApplied() {
    Outcome submitted = submitPut("a");
    Outcome parked = submitPut("b");
    proposalTracker.onRejected(tokens.get(1), ProposalRejection.NO_LEADER);

    proposalTracker.close();
    Outcome late = submitPut("c");
    loop.runAll();

    assertThat(submitted.events).containsExactly(new ProposalFailure.StoppedAfterPropose());
    assertThat(parked.events).containsExactly(new ProposalFailure.StoppedBeforePropose());
    assertThat(late.events).containsExactly(new ProposalFailure.StoppedBeforePropose());
  }

  /// A late rejection of a command from an earlier incarnation must not fail a command from this
  /// incarnation.
  @Test
  void memberRestarted_usesDifferentTokens() {
    submitPut("a");

    proposalTracker = trackerFor(new Proposer(MEMBER_5, 4), LIMITS);
    submitPut("b");

    assertThat(tokens.get(1)).isGreaterThan(tokens.get(0));
  }

  /// Returns the ID of the proposal at the given position.
  private ProposalId idOf(int proposal) {
    return new ProposalId(SELF, tokens.get(proposal) - (SELF.bootEpoch() << 32));
  }

  private ProposalTracker trackerWith(ProposalLimits limits) {
    return trackerFor(SELF, limits);
  }

  private ProposalTracker trackerFor(Proposer self, ProposalLimits limits) {
    ProposalTracker.Log log =
        new ProposalTracker.Log() {
          @Override
          public boolean propose(long token, EntryKind kind, ByteString payload) {
            return ProposalTrackerTest.this.propose(token, payload);
          }

          @Override
          public boolean supportsFeatureLevel(int level) {
            return level <= reachedLevel;
          }
        };
    return new ProposalTracker(self, limits, log, backlog, clock, InstantSource.system());
  }

  private boolean propose(long token, ByteString payload) {
    if (!inboxFull) {
      tokens.add(token);
      payloads.add(payload);
      onPropose.run();
    }
    return !inboxFull;
  }

  private void complete(int proposal, CallbackBatch tasks) {
    proposalTracker.take(idOf(proposal)).orElseThrow().complete(APPLIED, tasks);
  }

  private Outcome submitPut(String key) {
    return submit(
        LogCommand.newBuilder()
            .setPut(PutRequest.newBuilder().setKey(ByteString.copyFromUtf8(key))));
  }

  private Outcome submitValue(int bytes) {
    return submit(
        LogCommand.newBuilder()
            .setPut(
                PutRequest.newBuilder()
                    .setKey(ByteString.copyFromUtf8("k"))
                    .setValue(ByteString.copyFrom(new byte[bytes]))));
  }

  private Outcome submit(LogCommand.Builder command) {
    Outcome outcome = new Outcome();
    proposalTracker.submit(Principal.ANONYMOUS, command, loop, outcome);
    return outcome;
  }

  private static final class Outcome implements ProposalTracker.Callback {
    final List<Object> events = new ArrayList<>();
    boolean isWithinDeadline;

    @Override
    public boolean isWithinDeadline() {
      return isWithinDeadline;
    }

    @Override
    public void onApplied(ApplyResult result) {
      events.add(result);
    }

    @Override
    public void onFailed(ProposalFailure failure) {
      events.add(failure);
    }
  }
}
