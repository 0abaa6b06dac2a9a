package io.kvorum.replica.peer;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.raft.membership.MemberId;
import io.kvorum.replica.CallAnswers;
import io.kvorum.replica.ManualClock;
import io.kvorum.replica.Statuses;
import io.kvorum.replica.membership.LeaderChanges;
import io.kvorum.replica.proto.storage.Member;
import io.kvorum.replica.proto.storage.Membership;
import io.kvorum.replica.state.Alarms;
import io.kvorum.replica.state.ClusterState;
import java.time.Duration;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/// Member 1 queries the status of members 2 and 3.
class PeerPollTest {
  private static final MemberId ASKER = new MemberId(1);
  private static final MemberId TWO = new MemberId(2);
  private static final MemberId THREE = new MemberId(3);
  private static final Duration PATIENCE = Duration.ofSeconds(2);

  private final ManualClock clock = new ManualClock();
  private final Network network = new Network();
  private final FixedFacts factsOfThree = new FixedFacts();
  private final PeerCalls asker = calls(ASKER, new FixedFacts());
  private Membership members = membersOf(ASKER, TWO, THREE);
  private final PeerPoll poll =
      new PeerPoll(ASKER, asker, () -> new ClusterState(Alarms.NONE, members, Optional.empty()));

  PeerPollTest() {
    var _ = calls(TWO, new FixedFacts());
    var _ = calls(THREE, factsOfThree);
  }

  private static Membership membersOf(MemberId... ids) {
    Membership.Builder members = Membership.newBuilder();
    for (MemberId id : ids) {
      members.addMembers(Member.newBuilder().setId(id.value()));
    }
    return members.build();
  }

  /// Creates a member with no known leader.
  private PeerCalls calls(MemberId self, FixedFacts facts) {
    Statuses status = new Statuses(self);
    PeerCalls calls =
        new PeerCalls(self.value() << 32, network.of(self), PeerCalls.Limits.STANDARD, clock);
    network.join(
        self,
        calls,
        new CallAnswers(
            new HeldRequests(),
            new LeaderChanges(new TakenChanges(status)),
            facts::hash,
            FixedFacts.VERSION));
    return calls;
  }

  private CompletableFuture<NavigableMap<MemberId, Optional<PeerAnswer.Hash>>> askForHash() {
    return poll.ask(new PeerQuestion.Hash(17), PATIENCE);
  }

  @Test
  void allAnswer_answersAreComplete() {
    var hashes = askForHash();
    var versions = poll.ask(new PeerQuestion.Version(), PATIENCE);
    assertThat(hashes).isNotDone();
    network.deliver();

    Optional<PeerAnswer.Hash> hash = Optional.of(FixedFacts.hashAt(17));
    assertThat(hashes).isCompletedWithValueMatching(Map.of(TWO, hash, THREE, hash)::equals);
    Optional<PeerAnswer.Version> version = Optional.of(FixedFacts.VERSION);
    assertThat(versions).isCompletedWithValueMatching(Map.of(TWO, version, THREE, version)::equals);
  }

  @Test
  void oneIsNotConnectedOrHasNoTime_itsAnswerIsEmpty() {
    factsOfThree.isBusy = true;
    var busy = askForHash();
    network.deliver();
    network.cut(TWO);
    var unconnected = askForHash();
    network.deliver();

    assertThat(busy.join().get(TWO)).isPresent();
    assertThat(busy.join().get(THREE)).isEmpty();
    assertThat(unconnected.join().get(TWO)).isEmpty();
  }

  @Test
  void oneIsSilent_itsAnswerIsEmptyWhenPatienceEnds() {
    var hashes = askForHash();
    network.lose();

    asker.tick(clock.advance(PATIENCE.minusNanos(1)));
    assertThat(hashes).isNotDone();
    asker.tick(clock.advance(Duration.ofNanos(1)));

    assertThat(hashes.join().get(TWO)).isEmpty();
  }

  @Test
  void nobodyToAsk_isDoneAtOnce() {
    members = membersOf(ASKER);

    assertThat(poll.ask(new PeerQuestion.Version(), PATIENCE).join()).isEmpty();
  }
}
