package io.kvorum.raft.node;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.kvorum.raft.Entry;
import io.kvorum.raft.EntryId;
import io.kvorum.raft.EntryKind;
import io.kvorum.raft.Envelope;
import io.kvorum.raft.HardState;
import io.kvorum.raft.RaftMessage;
import io.kvorum.raft.RaftOptions;
import io.kvorum.raft.RoleKind;
import io.kvorum.raft.TermAndVote;
import io.kvorum.raft.membership.Configuration;
import io.kvorum.raft.membership.MemberId;
import io.kvorum.raft.node.RecordingListener.Event;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class RaftNodeTest {
  private static final MemberId SELF = new MemberId(7);
  private static final EntryId BOOTSTRAP = new EntryId(1, 1);
  private static final HardState BOOTSTRAP_STATE =
      new HardState(new TermAndVote(1, Optional.empty()), 1);
  private static final AppliedState BOOTSTRAPPED =
      new AppliedState(BOOTSTRAP, Configuration.ofVoters(List.of(SELF)));

  private final InMemoryLog log = new InMemoryLog(BOOTSTRAP_STATE, BOOTSTRAP);
  private final RecordingListener listener = new RecordingListener();
  private final ScheduledExecutorService eventLoop = Executors.newSingleThreadScheduledExecutor();
  private RaftNode node = startDefaultNode();

  @AfterEach
  void closeNode() {
    log.releaseAllSyncs();
    node.close();
    eventLoop.shutdownNow();
  }

  @Test
  void singleVoter_starts_leadsOnceItsVoteIsDurableAndCommitsAnEmptyEntry() throws Exception {
    Entry first = listener.next(Event.Committed.class).entry();

    assertThat(first).isEqualTo(new Entry(new EntryId(2, 2), EntryKind.NORMAL, ByteString.EMPTY));
    assertThat(node.status())
        .isEqualTo(new RaftStatus(SELF, RoleKind.LEADER, 2, Optional.of(SELF), 2, 2, 1));
    assertThat(log.syncs().getFirst().getFirst().hardState().orElseThrow().termAndVote())
        .isEqualTo(new TermAndVote(2, Optional.of(SELF)));
  }

  @Test
  void notStarted_requestSubmitted_completesAfterStart() throws Exception {
    node.close();
    InMemoryLog slowLog = new InMemoryLog(BOOTSTRAP_STATE, BOOTSTRAP);
    slowLog.blockSyncs(); // otherwise it might already be leader
    RecordingListener recorded = new RecordingListener();
    node = unstarted(RaftNodeOptions.defaults(SELF), slowLog);

    assertThat(node.status().leader()).isEmpty();
    assertThat(node.readIndex(41)).isTrue();
    node.start(eventLoop, recorded, RaftMessageSender.NONE);

    assertThat(recorded.next(Event.ReadAborted.class)).isEqualTo(new Event.ReadAborted(41));
    slowLog.releaseAllSyncs();
  }

  @Test
  void notStarted_closed_leavesTheLogOpen() {
    node.close();
    InMemoryLog own = new InMemoryLog(BOOTSTRAP_STATE, BOOTSTRAP);
    node = unstarted(RaftNodeOptions.defaults(SELF), own);

    node.close();

    assertThat(own.isClosed()).isFalse();
    assertThat(node.propose(1, payload("too late"))).isFalse();
  }

  @Test
  void syncInProgress_proposalsArrive_shareTheNextCommand() throws Exception {
    listener.next(Event.Committed.class);
    blockSyncOfOneProposal();

    for (int i = 0; i < 100; i++) {
      assertThat(node.propose(i, payload("x" + i))).isTrue();
    }
    log.releaseAllSyncs();
    for (int i = 0; i < 100; i++) {
      assertThat(listener.next(Event.Committed.class).entry().index()).isEqualTo(4 + i);
    }

    assertThat(log.syncs().size()).as("syncs").isLessThan(20);
  }

  @Test
  void proposalsWithoutWakeup_wokenLater_areProcessedBeforeNextTick() throws Exception {
    node.close();
    RaftNodeOptions slowTicks =
        new RaftNodeOptions(SELF, RaftOptions.defaults(), Duration.ofHours(1), 100, 1 << 20);
    RecordingListener recorded = new RecordingListener();
    node = start(slowTicks, new InMemoryLog(BOOTSTRAP_STATE, BOOTSTRAP), recorded);
    recorded.next(Event.Committed.class);

    assertThat(node.proposeWithoutWakeup(1, payload("a"))).isTrue();
    assertThat(node.proposeWithoutWakeup(2, payload("b"))).isTrue();
    node.wake();

    assertThat(recorded.next(Event.Committed.class).entry().payload()).isEqualTo(payload("a"));
    assertThat(recorded.next(Event.Committed.class).entry().payload()).isEqualTo(payload("b"));
  }

  @Test
  void proposalWithoutWakeup_otherInputArrives_isProcessedWithIt() throws Exception {
    node.close();
    RaftNodeOptions slowTicks =
        new RaftNodeOptions(SELF, RaftOptions.defaults(), Duration.ofHours(1), 100, 1 << 20);
    RecordingListener recorded = new RecordingListener();
    node = start(slowTicks, new InMemoryLog(BOOTSTRAP_STATE, BOOTSTRAP), recorded);
    recorded.next(Event.Committed.class);

    node.proposeWithoutWakeup(1, payload("a"));
    node.readIndex(5);

    assertThat(recorded.next(Event.Committed.class).entry().payload()).isEqualTo(payload("a"));
  }

  @Test
  void applied_nothingWaitsForIt_isInTheStatusAtOnce() throws Exception {
    listener.next(Event.Committed.class);

    node.reportApplied(2);

    assertThat(node.status().appliedIndex()).isEqualTo(2);
  }

  /// The node never ticks, so a lost wakeup stalls it for good.
  @Test
  void applierHoldsBackEntries_manyThreadsPropose_everyEntryIsDelivered() throws Exception {
    node.close();
    RaftOptions.Limits limits = RaftOptions.defaults().limits();
    RaftOptions oneEntryAtATime =
        RaftOptions.defaults()
            .withLimits(
                new RaftOptions.Limits(
                    limits.uncommittedBytes(),
                    1,
                    limits.pendingReads(),
                    limits.outstandingWrites(),
                    limits.writeBytes()));
    RecordingListener recorded = new RecordingListener();
    node =
        start(
            new RaftNodeOptions(SELF, oneEntryAtATime, Duration.ofHours(1), 1 << 20, 1 << 20),
            new InMemoryLog(BOOTSTRAP_STATE, BOOTSTRAP),
            recorded);
    node.reportApplied(recorded.next(Event.Committed.class).entry().index());
    int threads = 4;
    int proposals = 5_000;

    for (int i = 0; i < threads; i++) {
      new Thread(() -> IntStream.range(0, proposals).forEach(_ -> node.propose(0, payload("x"))))
          .start();
    }

    for (int index = 3; index < 3 + threads * proposals; index++) {
      assertThat(recorded.next(Event.Committed.class).entry().index()).isEqualTo(index);
      node.reportApplied(index);
    }
  }

  @Test
  void eventLoopStopped_inputArrives_failsAndCanBeClosed() throws Exception {
    listener.next(Event.Committed.class);
    eventLoop.shutdown();

    node.propose(1, payload("a"));

    assertThat(listener.next(Event.Failed.class).cause())
        .isInstanceOf(RejectedExecutionException.class);
  }

  /// Scripts promote a learner as soon as it serves.
  @Test
  void learner_acknowledgesBetweenTicks_isKnownToHaveCaughtUp() throws Exception {
    MemberId learner = new MemberId(8);
    listener.next(Event.Committed.class);
    node.reportConfigurationApplied(2, Configuration.of(List.of(SELF), List.of(learner)));

    node.receive(new Envelope(learner, SELF, 2, new RaftMessage.AppendReply.Matched(2)));
    node.propose(1, payload("after the acknowledgment"));
    listener.next(Event.Committed.class);

    assertThat(node.matchIndexes()).containsEntry(learner, 2L);
  }

  @Test
  void proposal_notYetSynced_isNotCommitted() throws Exception {
    listener.next(Event.Committed.class);

    log.blockSyncs();
    node.propose(17, payload("held"));
    awaitSyncOf(3);

    assertThat(node.status().commitIndex()).isEqualTo(2);
    assertThat(listener.remaining()).noneMatch(Event.Committed.class::isInstance);
  }

  @Test
  void readBeforeTheFirstCommitInTerm_isServedAfterIt() throws Exception {
    node.close();
    InMemoryLog slowLog = new InMemoryLog(BOOTSTRAP_STATE, BOOTSTRAP);
    slowLog.blockSyncs();
    RecordingListener recorded = new RecordingListener();
    node = start(RaftNodeOptions.defaults(SELF), slowLog, recorded);
    slowLog.releaseSync();
    while (recorded.next(Event.StatusChanged.class).status().role() != RoleKind.LEADER) {}

    node.readIndex(41);
    slowLog.awaitSync();
    slowLog.awaitSync();
    List<Event> beforeTheCommit = recorded.remaining();
    slowLog.releaseAllSyncs();

    assertThat(beforeTheCommit).isEmpty();
    assertThat(recorded.next(Event.ReadReady.class)).isEqualTo(new Event.ReadReady(41, 2));
  }

  @Test
  void fullInbox_anotherProposal_isRejectedImmediately() throws Exception {
    node.close();
    RaftNodeOptions tight =
        new RaftNodeOptions(SELF, RaftOptions.defaults(), Duration.ofMillis(100), 4, 1 << 20);
    InMemoryLog busyLog = new InMemoryLog(BOOTSTRAP_STATE, BOOTSTRAP);
    StallingListener stalled = new StallingListener();
    node = start(tight, busyLog, stalled);
    stalled.awaitStall();

    boolean[] accepted = new boolean[6];
    for (int i = 0; i < accepted.length; i++) {
      accepted[i] = node.propose(i, payload("p" + i));
    }
    stalled.resume();

    assertThat(accepted).containsExactly(true, true, true, true, false, false);
  }

  @Test
  void failedSync_reported_memberFailsOnceAndCommitsNothing() throws Exception {
    listener.next(Event.Committed.class);

    log.failSyncs();
    node.propose(17, payload("lost"));
    Event.Failed failed = listener.next(Event.Failed.class);

    assertThat(failed.cause()).hasMessage("disk is gone");
    node.close();
    assertThat(listener.remaining()).isEmpty();
  }

  @Test
  void leader_halted_stopsAcknowledgingAndStepsDown() throws Exception {
    listener.next(Event.Committed.class);

    node.halt();

    assertThat(node.propose(17, payload("too late"))).isFalse();
    node.close();
    assertThat(node.status().role()).isEqualTo(RoleKind.FOLLOWER);
    assertThat(node.status().leader()).isEmpty();
    assertThat(listener.remaining()).isEmpty();
    assertThat(log.isClosed()).isTrue();
  }

  @Test
  void acceptedProposals_closed_areDurableAndDeliveredFirst() throws Exception {
    listener.next(Event.Committed.class);
    node.propose(17, payload("last words"));

    node.close();

    assertThat(listener.next(Event.Committed.class).entry().payload())
        .isEqualTo(payload("last words"));
    assertThat(log.isClosed()).isTrue();
    assertThat(node.propose(18, payload("too late"))).isFalse();
    assertThat(node.status().role()).isEqualTo(RoleKind.FOLLOWER);
  }

  @Test
  void restartWithUnappliedEntries_committedOnesAreDeliveredAfterTheAppliedIndex()
      throws Exception {
    listener.next(Event.Committed.class);
    node.propose(17, payload("a"));
    node.propose(18, payload("b"));
    listener.next(Event.Committed.class);
    listener.next(Event.Committed.class);
    node.close();

    RecordingListener second = new RecordingListener();
    AppliedState applied =
        new AppliedState(new EntryId(2, 3), Configuration.ofVoters(List.of(SELF)));
    node =
        new RaftNode(
            RaftNodeOptions.defaults(SELF),
            log,
            log.recovered(),
            applied,
            () -> 0L,
            new SplittableRandom(5));
    node.start(eventLoop, second, RaftMessageSender.NONE);

    assertThat(second.next(Event.Committed.class).entry().payload()).isEqualTo(payload("b"));
    assertThat(second.next(Event.Committed.class).entry().id()).isEqualTo(new EntryId(3, 5));
  }

  @Test
  void appliedBeyondRetainedTail_stateDurable_writesMarkerThenCompacts() throws Exception {
    node.close();
    InMemoryLog own = new InMemoryLog(BOOTSTRAP_STATE, BOOTSTRAP);
    RaftOptions core = RaftOptions.defaults().withRetention(new RaftOptions.Retention(10, 1 << 20));
    RecordingListener recorded = new RecordingListener();
    node =
        start(new RaftNodeOptions(SELF, core, Duration.ofMillis(100), 100, 1 << 20), own, recorded);
    node.reportApplied(recorded.next(Event.Committed.class).entry().index());
    for (int i = 0; i < 50; i++) {
      node.propose(i, payload("v"));
    }
    for (int i = 0; i < 50; i++) {
      node.reportApplied(recorded.next(Event.Committed.class).entry().index());
    }

    node.reportStateDurable(45);
    node.close();

    assertThat(own.marker().orElseThrow().id()).isEqualTo(new EntryId(2, 42));
    assertThat(own.compactedIndex()).isEqualTo(42);
  }

  @Test
  void leader_pausedForSeveralTicks_reportsDelayedHeartbeats() throws Exception {
    node.close();
    AtomicLong clock = new AtomicLong();
    InMemoryLog own = new InMemoryLog(BOOTSTRAP_STATE, BOOTSTRAP);
    RecordingListener recorded = new RecordingListener();
    node =
        new RaftNode(
            RaftNodeOptions.defaults(SELF),
            own,
            own.recovered(),
            BOOTSTRAPPED,
            clock::get,
            new SplittableRandom(5));
    node.start(eventLoop, recorded, RaftMessageSender.NONE);
    recorded.next(Event.Committed.class);

    clock.set(Duration.ofSeconds(3).toNanos());

    assertThat(recorded.next(Event.HeartbeatDelayed.class).nanos()).isEqualTo(2_900_000_000L);
  }

  private RaftNode startDefaultNode() {
    return start(RaftNodeOptions.defaults(SELF), log, listener);
  }

  private RaftNode start(RaftNodeOptions options, InMemoryLog log, RaftListener listener) {
    RaftNode node = unstarted(options, log);
    node.start(eventLoop, listener, RaftMessageSender.NONE);
    return node;
  }

  private static RaftNode unstarted(RaftNodeOptions options, InMemoryLog log) {
    return new RaftNode(
        options, log, log.recovered(), BOOTSTRAPPED, () -> 0L, new SplittableRandom(5));
  }

  private void blockSyncOfOneProposal() throws InterruptedException {
    log.blockSyncs();
    node.propose(1_000, payload("first"));
    awaitSyncOf(3);
    log.releaseSync();
    assertThat(listener.next(Event.Committed.class).entry().index()).isEqualTo(3);
  }

  private void awaitSyncOf(int count) throws InterruptedException {
    for (int i = 0; i < count; i++) {
      log.awaitSync();
    }
  }

  private static ByteString payload(String text) {
    return ByteString.copyFromUtf8(text);
  }
}
