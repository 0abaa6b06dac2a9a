package io.kvorum.replica.read;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.replica.ManualClock;
import io.kvorum.replica.ManualLoop;
import io.kvorum.replica.proposal.ApplyBacklog;
import io.kvorum.replica.proposal.CallbackBatch;
import io.kvorum.replica.read.LinearizableReads.Requirement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class LinearizableReadsTest {
  private final ManualClock clock = new ManualClock();
  private final ManualLoop loop = new ManualLoop();
  private final AppliedIndex applied = new AppliedIndex(10);
  private final ApplyBacklog backlog = new ApplyBacklog();
  private final List<Long> sentTokens = new ArrayList<>();
  private final LinearizableReads reads =
      new LinearizableReads(
          sentTokens::add, applied, backlog, ReadLimits.of(Duration.ofSeconds(7)), clock, 1_000);

  @Test
  void roundConfirmedAtAnAppliedIndex_readIsReady() {
    Outcome read = read();

    reads.onReadIndex(1_000, 10);
    loop.runAll();

    assertThat(read.events).containsExactly("ready");
  }

  @Test
  void roundConfirmedAheadOfApplied_readWaitsUntilItIsReached() {
    Outcome read = read();

    reads.onReadIndex(1_000, 12);
    advanceTo(11);
    assertThat(read.events).isEmpty();
    advanceTo(12);

    assertThat(read.events).containsExactly("ready");
  }

  @Test
  void entriesScannedButNotApplied_roundConfirmed_onlyCoveredLeaseRequestsAreReady() {
    advanceLookaheadTo(12);
    Outcome covered = read(Requirement.LEASES);
    reads.onReadIndex(1_000, 12);
    Outcome range = read(Requirement.APPLIED);
    reads.onReadIndex(1_001, 12);
    Outcome beyond = read(Requirement.LEASES);
    reads.onReadIndex(1_002, 13);
    loop.runAll();

    assertThat(covered.events).containsExactly("ready");
    assertThat(range.events).isEmpty();
    assertThat(beyond.events).isEmpty();
    advanceTo(13);
    assertThat(range.events).containsExactly("ready");
    assertThat(beyond.events).containsExactly("ready");
  }

  @Test
  void waitingReads_lookaheadAdvances_onlyCoveredLeaseRequestsAreReady() {
    Outcome range = read(Requirement.APPLIED);
    reads.onReadIndex(1_000, 11);
    Outcome covered = read(Requirement.LEASES);
    reads.onReadIndex(1_001, 12);
    Outcome beyond = read(Requirement.LEASES);
    reads.onReadIndex(1_002, 13);

    advanceLookaheadTo(12);

    assertThat(range.events).isEmpty();
    assertThat(covered.events).containsExactly("ready");
    assertThat(beyond.events).isEmpty();
  }

  @Test
  void readArrivesDuringARound_startsItsOwn() {
    Outcome first = read();
    Outcome second = read();
    assertThat(sentTokens).containsExactly(1_000L, 1_001L);

    reads.onReadIndex(1_000, 10);
    loop.runAll();

    assertThat(first.events).containsExactly("ready");
    assertThat(second.events).isEmpty();
  }

  @Test
  void tooManyRoundsInFlight_furtherReadsShareTheNextOne() {
    for (int i = 0; i < ReadIndexBatcher.MAX_ROUNDS_IN_FLIGHT; i++) {
      read();
    }
    long last = sentTokens.getLast();
    Outcome first = read();
    Outcome second = read();
    assertThat(sentTokens).hasSize(ReadIndexBatcher.MAX_ROUNDS_IN_FLIGHT);

    reads.onReadIndex(last, 10);
    loop.runAll();
    assertThat(first.events).isEmpty();
    assertThat(sentTokens).endsWith(last, last + 1);
    reads.onReadIndex(last + 1, 10);

    assertThat(loop.pendingTasks()).isEqualTo(1);
    loop.runAll();
    assertThat(List.of(first.events, second.events)).containsOnly(List.of("ready"));
  }

  @Test
  void responseLost_laterRoundConfirmed_coversTheEarlierRead() {
    Outcome first = read();
    read();

    reads.onReadIndex(1_001, 10);
    loop.runAll();

    assertThat(first.events).containsExactly("ready");
  }

  @Test
  void responseFromBeforeARestart_confirmsNothing() {
    Outcome read = read();

    reads.onReadIndex(999, 10);
    loop.runAll();

    assertThat(read.events).isEmpty();
  }

  @Test
  void onlyTheConfirmationIsRequired_memberIsBehind_doesNotWaitForEntries() {
    Outcome read = read(Requirement.CONFIRMED);
    loop.runAll();
    assertThat(read.events).isEmpty();

    reads.onReadIndex(1_000, 99);
    loop.runAll();

    assertThat(read.events).containsExactly("ready");
  }

  @Test
  void whenLeasesKnown_waitsForTheScanWithoutARound() {
    Outcome outcome = new Outcome();
    reads.whenLeasesKnown(12, loop, outcome);

    advanceLookaheadTo(11);
    assertThat(outcome.events).isEmpty();
    advanceLookaheadTo(12);

    assertThat(outcome.events).containsExactly("ready");
    assertThat(sentTokens).isEmpty();
  }

  @Test
  void singleMember_afterFirstConfirmedRead_skipsReadIndex() {
    reads.setClusterSize(1);
    Outcome first = read();
    reads.onReadIndex(1_000, 12);
    Outcome second = read();
    advanceTo(12);
    reads.onReadIndex(1_001, 12);
    loop.runAll();
    assertThat(List.of(first.events, second.events)).containsOnly(List.of("ready"));

    Outcome third = read();
    loop.runAll();

    assertThat(third.events).containsExactly("ready");
    assertThat(sentTokens).containsExactly(1_000L, 1_001L);
  }

  @Test
  void singleMember_previouslyHadPeers_usesReadIndexForEveryRead() {
    reads.setClusterSize(1);
    reads.setClusterSize(2);
    reads.setClusterSize(1);
    read();
    reads.onReadIndex(1_000, 10);

    Outcome second = read();
    loop.runAll();

    assertThat(second.events).isEmpty();
    assertThat(sentTokens).containsExactly(1_000L, 1_001L);
  }

  @Test
  void responseOverdue_roundIsRetriedWithNewToken_lateResponseStillCounts() {
    Outcome read = read();

    reads.tick(clock.advance(Duration.ofMillis(499)));
    assertThat(sentTokens).containsExactly(1_000L);
    reads.tick(clock.advance(Duration.ofMillis(1)));
    reads.onReadIndex(1_000, 10);
    loop.runAll();

    assertThat(sentTokens).containsExactly(1_000L, 1_001L);
    assertThat(read.events).containsExactly("ready");
  }

  @Test
  void leaderChanges_readSentToTheOldOne_isConfirmedByTheNewOne() {
    Outcome read = read();
    reads.onReadIndexAborted(1_000);

    reads.onNewLeader();
    reads.onReadIndex(1_001, 10);
    loop.runAll();

    assertThat(sentTokens).containsExactly(1_000L, 1_001L);
    assertThat(read.events).containsExactly("ready");
  }

  @Test
  void roundAborted_isRetriedAtTheNextTick() {
    read();
    reads.onReadIndexAborted(1_000);

    reads.tick(clock.advance(Duration.ofMillis(100)));
    reads.tick(clock.advance(Duration.ofMillis(100)));

    assertThat(sentTokens).containsExactly(1_000L, 1_001L);
  }

  @Test
  void noLeader_requestTimeoutPasses_readTimesOut() {
    Outcome read = read();
    reads.onReadIndexAborted(1_000);

    reads.tick(clock.advance(Duration.ofMillis(6_999)));
    loop.runAll();
    assertThat(read.events).isEmpty();
    reads.tick(clock.advance(Duration.ofMillis(1)));
    loop.runAll();

    assertThat(read.events).containsExactly(ReadFailure.TIMED_OUT);
  }

  @Test
  void appliedIndexDoesNotAdvance_requestTimeoutPasses_readTimesOutOnce() {
    Outcome read = read();
    reads.onReadIndex(1_000, 12);

    reads.tick(clock.advance(Duration.ofSeconds(7)));
    advanceTo(12);

    assertThat(read.events).containsExactly(ReadFailure.TIMED_OUT);
  }

  @Test
  void applierStalled_requestTimeoutPasses_onlyTheConfirmedReadBlamesTheApplier() {
    backlog.onBatchStarted(clock.getAsLong());
    Outcome confirmed = read();
    reads.onReadIndex(1_000, 12);
    Outcome unconfirmed = read();

    reads.tick(clock.advance(Duration.ofSeconds(7)));
    loop.runAll();

    assertThat(confirmed.events).containsExactly(ReadFailure.APPLIER_STALLED);
    assertThat(unconfirmed.events).containsExactly(ReadFailure.TIMED_OUT);
  }

  @Test
  void pendingReadLimitReached_nextIsRejectedUntilOneCompletes() {
    LinearizableReads one =
        new LinearizableReads(
            sentTokens::add,
            applied,
            backlog,
            new ReadLimits(1, Duration.ofSeconds(7), Duration.ofMillis(500)),
            clock,
            1_000);
    one.whenReady(loop, new Outcome());
    Outcome rejected = new Outcome();
    Outcome admitted = new Outcome();

    one.whenReady(loop, rejected);
    one.onReadIndex(1_000, 10);
    one.whenReady(loop, admitted);
    one.onReadIndex(1_001, 10);
    loop.runAll();

    assertThat(rejected.events).containsExactly(ReadFailure.TOO_MANY_REQUESTS);
    assertThat(admitted.events).containsExactly("ready");
  }

  @Test
  void memberStops_everyWaitingReadFails() {
    Outcome requesting = read();
    Outcome joining = read();

    reads.close();
    Outcome late = read();
    loop.runAll();

    assertThat(requesting.events).containsExactly(ReadFailure.STOPPED);
    assertThat(joining.events).containsExactly(ReadFailure.STOPPED);
    assertThat(late.events).containsExactly(ReadFailure.STOPPED);
  }

  private Outcome read() {
    return read(Requirement.APPLIED);
  }

  private Outcome read(Requirement requirement) {
    Outcome outcome = new Outcome();
    reads.whenReady(loop, requirement, outcome);
    return outcome;
  }

  private void advanceLookaheadTo(long index) {
    CallbackBatch tasks = new CallbackBatch();
    applied.advanceLookaheadTo(index, tasks);
    tasks.dispatch();
    loop.runAll();
  }

  private void advanceTo(long index) {
    CallbackBatch tasks = new CallbackBatch();
    applied.advanceTo(index, tasks);
    tasks.dispatch();
    loop.runAll();
  }

  private static final class Outcome implements LinearizableReads.Callback {
    final List<Object> events = new ArrayList<>();

    @Override
    public void onReadReady() {
      events.add("ready");
    }

    @Override
    public void onFailure(ReadFailure failure) {
      events.add(failure);
    }
  }
}
