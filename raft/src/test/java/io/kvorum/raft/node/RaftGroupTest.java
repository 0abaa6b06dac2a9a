package io.kvorum.raft.node;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.kvorum.raft.Entry;
import io.kvorum.raft.EntryId;
import io.kvorum.raft.EntryKind;
import io.kvorum.raft.Envelope;
import io.kvorum.raft.HardState;
import io.kvorum.raft.Input.SnapshotSent.Delivery;
import io.kvorum.raft.ProposalRejection;
import io.kvorum.raft.RaftMessage.SnapshotOffer;
import io.kvorum.raft.RaftOptions;
import io.kvorum.raft.Ready.SnapshotRequest;
import io.kvorum.raft.RoleKind;
import io.kvorum.raft.SnapshotMetadata;
import io.kvorum.raft.TermAndVote;
import io.kvorum.raft.membership.ConfigChange;
import io.kvorum.raft.membership.ConfigChange.Alter;
import io.kvorum.raft.membership.ConfigChange.Step;
import io.kvorum.raft.membership.ConfigChange.Transition;
import io.kvorum.raft.membership.ConfigChanger;
import io.kvorum.raft.membership.Configuration;
import io.kvorum.raft.membership.MemberId;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/// Runs several members in one process with real threads and real time.
class RaftGroupTest {
  private static final EntryId BOOTSTRAP = new EntryId(1, 1);
  private static final HardState BOOTSTRAP_STATE =
      new HardState(new TermAndVote(1, Optional.empty()), 1);
  private static final Duration TICK = Duration.ofMillis(40);

  /// Limits low enough that a follower a few hundred entries behind must be served from disk.
  private static final RaftOptions OPTIONS =
      RaftOptions.defaults().withRetention(new RaftOptions.Retention(20, 1 << 10));

  /// The only membership change in these tests.
  private static final ConfigChange ADD_LEARNER_4 =
      new Alter(List.of(new Step.AddLearner(id(4))), Transition.AUTOMATIC);

  private final Map<MemberId, Member> members = new ConcurrentSkipListMap<>();
  private final Set<MemberId> isolated = ConcurrentHashMap.newKeySet();

  /// A node, its log, and a simple applier.
  private final class Member implements RaftListener {
    final ScheduledExecutorService eventLoop = Executors.newSingleThreadScheduledExecutor();
    final InMemoryLog log;
    final Map<Long, Entry> applied = new ConcurrentSkipListMap<>();
    final Map<Long, Long> reads = new ConcurrentHashMap<>();
    final Map<Long, ProposalRejection> rejections = new ConcurrentHashMap<>();
    final Map<SnapshotMetadata, Map<Long, Entry>> taken = new ConcurrentHashMap<>();
    final Map<SnapshotMetadata, Map<Long, Entry>> received = new ConcurrentHashMap<>();
    final List<SnapshotMetadata> installed = new CopyOnWriteArrayList<>();
    private int offered; // confined to the event loop
    final RaftNode node;
    volatile Configuration configuration;

    Member(MemberId self, Configuration initialConfiguration, InMemoryLog log, EntryId from) {
      this.log = log;
      this.configuration = initialConfiguration;
      RaftNodeOptions options = RaftNodeOptions.of(self, OPTIONS, TICK);
      this.node =
          new RaftNode(
              options,
              log,
              log.recovered(),
              new AppliedState(from, initialConfiguration),
              System::nanoTime,
              new SplittableRandom(self.value()));
      node.start(eventLoop, this, RaftGroupTest.this::deliver);
    }

    void close() {
      node.close();
      eventLoop.shutdownNow();
    }

    @Override
    public void onCommitted(List<Entry> entries) {
      for (Entry entry : entries) {
        applied.put(entry.index(), entry);
        if (entry.kind() == EntryKind.CONFIGURATION) {
          var outcome = ConfigChanger.apply(configuration, ADD_LEARNER_4);
          configuration = ((ConfigChanger.Outcome.Changed) outcome).configuration();
          node.reportConfigurationApplied(entry.index(), configuration);
        }
      }
      node.reportApplied(entries.getLast().index());
    }

    /// A snapshot consists of the sender's applied entries.
    @Override
    public void onInstallSnapshot(SnapshotMetadata marker) {
      installed.add(marker);
      applied.clear();
      applied.putAll(files(marker));
      configuration = marker.configuration();
      node.reportApplied(marker.id().index());
    }

    private Map<Long, Entry> files(SnapshotMetadata marker) {
      return Objects.requireNonNull(received.get(marker), "installed before the files are there");
    }

    @Override
    public void onSnapshotRequested(SnapshotRequest request) {
      SnapshotMetadata marker =
          new SnapshotMetadata(
              Objects.requireNonNull(applied.get(Collections.max(applied.keySet()))).id(),
              configuration);
      taken.put(marker, new TreeMap<>(applied));
      node.snapshotReady(request.peer(), request.term(), marker);
    }

    /// Makes every other stream fail.
    @Override
    public void onSnapshotOffered(Envelope offer) {
      SnapshotMetadata marker = ((SnapshotOffer) offer.message()).metadata();
      long index = marker.id().index();
      Member receiver = members.get(offer.to());
      if (++offered % 2 == 1 || receiver == null || isolated.contains(offer.to())) {
        node.snapshotSent(offer.to(), index, Delivery.FAILED);
        return;
      }
      receiver.received.put(marker, Objects.requireNonNull(taken.get(marker)));
      receiver.node.receive(offer);
      node.snapshotSent(offer.to(), index, Delivery.DELIVERED);
    }

    @Override
    public void onReadIndexReady(long token, long index) {
      reads.put(token, index);
    }

    @Override
    public void onReadIndexAborted(long token) {
      reads.put(token, -1L);
    }

    @Override
    public void onProposalRejected(long token, ProposalRejection rejection) {
      rejections.put(token, rejection);
    }

    @Override
    public void onStatusChanged(RaftStatus status) {}

    @Override
    public void onFailure(Throwable cause) {
      throw new AssertionError(cause);
    }

    List<String> puts() {
      return applied.values().stream()
          .filter(entry -> entry.kind() == EntryKind.NORMAL && !entry.payload().isEmpty())
          .map(entry -> entry.payload().toStringUtf8())
          .toList();
    }
  }

  @AfterEach
  void closeAll() {
    members.values().forEach(Member::close);
  }

  @Test
  void threeMembers_proposalsOnAnyMember_areAppliedEverywhereInSameOrder() {
    startInitialMembers(3);
    Member leader = awaitLeader();

    for (int i = 0; i < 300; i++) {
      propose(member(1 + i % 3), i);
    }
    await(() -> {
      members.values().forEach(RaftGroupTest::retryRejected);
      return leader.puts().size() == 300;
    });

    await(() -> members.values().stream().allMatch(it -> it.puts().equals(leader.puts())));
  }

  @Test
  void leader_closes_theOthersContinueFromTheCommittedEntries() {
    startInitialMembers(3);
    Member first = awaitLeader();
    first.node.propose(1, text("before"));
    await(() -> members.values().stream().allMatch(it -> it.puts().equals(List.of("before"))));

    first.close();
    members.values().remove(first);
    Member second = awaitLeader();
    second.node.propose(2, text("after"));

    await(() -> members.values().stream().allMatch(it -> it.puts().size() == 2));
    assertThat(second.puts()).containsExactly("before", "after");
  }

  @Test
  void follower_requestsReadIndex_coversPreviouslyAppliedEntries() {
    startInitialMembers(3);
    Member leader = awaitLeader();
    leader.node.propose(1, text("x"));
    await(() -> leader.puts().size() == 1);
    long appliedIndex = leader.applied.keySet().stream().max(Long::compare).orElseThrow();
    Member follower = anyFollower(leader);

    follower.node.readIndex(77);

    await(() -> follower.reads.containsKey(77L));
    assertThat(follower.reads.get(77L)).isGreaterThanOrEqualTo(appliedIndex);
  }

  @Test
  void followerProposal_cannotBeForwarded_isRejected() {
    startInitialMembers(3);
    Member leader = awaitLeader();
    Member follower = anyFollower(leader);
    await(() -> follower.node.status().leader().isPresent());
    isolated.add(leader.node.status().self());

    follower.node.propose(9, text("nowhere"));

    await(() -> follower.rejections.containsKey(9L));
    assertThat(follower.rejections.get(9L)).isEqualTo(ProposalRejection.NO_LEADER);
  }

  @Test
  void isolatedFollower_reconnects_catchesUpFromLeadersDisk() {
    startInitialMembers(3);
    Member leader = awaitLeader();
    Member follower = anyFollower(leader);
    isolated.add(follower.node.status().self());
    for (int i = 0; i < 2_000; i++) {
      String payload = "value " + i;
      await(() -> leader.node.propose(1, text(payload)));
    }
    await(() -> leader.puts().size() == 2_000);
    assertThat(follower.puts()).isEmpty();

    isolated.clear();

    await(() -> follower.puts().equals(leader.puts()));
    assertThat(leader.log.entriesRead()).as("entries read from the log").isGreaterThan(1_000);
  }

  @Test
  void isolatedFollower_logCompactedMeanwhile_installsSnapshotAndCatchesUp() {
    startInitialMembers(3);
    Member leader = awaitLeader();
    Member follower = anyFollower(leader);
    isolated.add(follower.node.status().self());
    writeAndCompactLog(leader, 500);

    isolated.clear();

    await(() -> follower.puts().equals(leader.puts()));
    assertThat(follower.installed).isNotEmpty();
    leader.node.propose(2, text("after"));
    await(() -> follower.puts().size() == 501);
    assertThat(follower.log.marker().orElseThrow()).isEqualTo(follower.installed.getLast());
  }

  @Test
  void learnerAdded_afterLogCompaction_startsFromSnapshot() {
    startInitialMembers(3);
    Member leader = awaitLeader();
    writeAndCompactLog(leader, 200);

    leader.node.proposeConfigChange(2, ADD_LEARNER_4, text("4"));
    await(() -> leader.configuration.learners().contains(id(4)));
    InMemoryLog empty = new InMemoryLog(BOOTSTRAP_STATE, BOOTSTRAP);
    members.put(id(4), new Member(id(4), initialConfiguration(3), empty, BOOTSTRAP));

    await(() -> member(4).puts().equals(leader.puts()));
    assertThat(member(4).installed).isNotEmpty();
    assertThat(member(4).configuration.learners()).contains(id(4));
  }

  /// Writes and drops so many entries that a member with an empty log needs a snapshot.
  private static void writeAndCompactLog(Member leader, int count) {
    for (int i = 0; i < count; i++) {
      String payload = "value " + i;
      await(() -> leader.node.propose(1, text(payload)));
    }
    await(() -> leader.puts().size() == count);
    await(() -> {
      leader.node.reportStateDurable(leader.node.status().appliedIndex());
      return leader.log.compactedIndex() > 50;
    });
  }

  @Test
  void isolatedLeader_reconnects_stepsDownAndTruncatesUncommittedEntries() {
    startInitialMembers(3);
    Member old = awaitLeader();
    isolated.add(old.node.status().self());
    old.node.propose(1, text("lost"));
    await(() -> old.node.status().role() != RoleKind.LEADER);
    Member successor = awaitLeader();
    successor.node.propose(2, text("kept"));
    await(() -> successor.puts().equals(List.of("kept")));

    isolated.clear();

    await(() -> old.puts().equals(List.of("kept")));
  }

  @Test
  void leadershipTransfer_toFollower_makesItLeader() {
    startInitialMembers(3);
    Member leader = awaitLeader();
    Member follower = anyFollower(leader);

    leader.node.transferLeadership(5, follower.node.status().self());

    await(() -> follower.node.status().role() == RoleKind.LEADER);
    assertThat(leader.rejections).isEmpty();
  }

  @Test
  void learnerAdded_startsEmpty_getsAllEntries() {
    startInitialMembers(3);
    Member leader = awaitLeader();
    leader.node.propose(1, text("early"));
    await(() -> leader.puts().size() == 1);

    leader.node.proposeConfigChange(2, ADD_LEARNER_4, text("4"));
    await(() -> leader.configuration.learners().contains(id(4)));
    InMemoryLog empty = new InMemoryLog(BOOTSTRAP_STATE, BOOTSTRAP);
    members.put(id(4), new Member(id(4), initialConfiguration(3), empty, BOOTSTRAP));
    leader.node.propose(3, text("late"));

    await(() -> member(4).puts().equals(List.of("early", "late")));
    assertThat(member(4).node.status().role()).isEqualTo(RoleKind.FOLLOWER);
  }

  private static void propose(Member member, long token) {
    assertThat(member.node.propose(token, text("p" + token))).isTrue();
  }

  /// Retries proposals rejected for lack of a known leader. This is safe because they were never
  /// appended.
  private static void retryRejected(Member member) {
    for (Long token : List.copyOf(member.rejections.keySet())) {
      member.rejections.remove(token);
      propose(member, token);
    }
  }

  private boolean deliver(Envelope envelope) {
    Member receiver = members.get(envelope.to());
    return receiver != null
        && !isolated.contains(envelope.from())
        && !isolated.contains(envelope.to())
        && receiver.node.receive(envelope);
  }

  private void startInitialMembers(int count) {
    for (int i = 1; i <= count; i++) {
      InMemoryLog log = new InMemoryLog(BOOTSTRAP_STATE, BOOTSTRAP);
      members.put(id(i), new Member(id(i), initialConfiguration(count), log, BOOTSTRAP));
    }
  }

  private Member member(int number) {
    return Objects.requireNonNull(members.get(id(number)));
  }

  private static Configuration initialConfiguration(int count) {
    List<MemberId> ids = new ArrayList<>();
    for (int i = 1; i <= count; i++) {
      ids.add(id(i));
    }
    return Configuration.ofVoters(ids);
  }

  /// Waits until a majority of the connected members follow one leader.
  private Member awaitLeader() {
    TreeMap<Long, Member> found = new TreeMap<>();
    await(() -> {
      found.clear();
      for (Member member : members.values()) {
        RaftStatus status = member.node.status();
        if (status.role() == RoleKind.LEADER && !isolated.contains(status.self())) {
          found.put(status.term(), member);
        }
      }
      return !found.isEmpty();
    });
    return found.lastEntry().getValue();
  }

  private Member anyFollower(Member leader) {
    return members.values().stream().filter(it -> !it.equals(leader)).findFirst().orElseThrow();
  }

  private static void await(BooleanSupplier condition) {
    long deadline = System.nanoTime() + Duration.ofSeconds(30).toNanos();
    while (!condition.getAsBoolean()) {
      assertThat(System.nanoTime()).as("deadline").isLessThan(deadline);
      Thread.onSpinWait();
    }
  }

  private static MemberId id(int number) {
    return new MemberId(number);
  }

  private static ByteString text(String text) {
    return ByteString.copyFromUtf8(text);
  }
}
