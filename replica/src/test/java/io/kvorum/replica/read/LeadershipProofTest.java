package io.kvorum.replica.read;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.raft.membership.MemberId;
import io.kvorum.replica.HeldReads;
import io.kvorum.replica.ManualLoop;
import io.kvorum.replica.Statuses;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executor;
import org.junit.jupiter.api.Test;

class LeadershipProofTest {
  private static final MemberId SELF = new MemberId(1);
  private static final MemberId SUCCESSOR = new MemberId(2);

  private final Statuses status = new Statuses(SELF);
  private final HeldReads reads = new HeldReads();
  private final ManualLoop loop = new ManualLoop();
  private final LeadershipProof proof = new LeadershipProof(status, reads);
  private final List<Object> outcomes = new ArrayList<>();

  @Test
  void leader_readConfirmed_isProven() {
    status.lead(3);
    assertThat(proof.term()).hasValue(3);

    prove(3);
    assertThat(outcomes).isEmpty();
    reads.confirm();
    assertThat(outcomes).as("only on its loop").isEmpty();
    loop.runAll();

    assertThat(outcomes).containsExactly("proven");
  }

  /// The read is still confirmed, but by the new leader.
  @Test
  void leaderDeposedMeanwhile_readConfirmed_isNotProven() {
    status.lead(3);
    prove(3);

    status.follow(SUCCESSOR, 4);
    reads.confirm();
    loop.runAll();

    assertThat(outcomes).containsExactly(ReadFailure.LEADER_CHANGED);
  }

  @Test
  void leadershipLostAndWonAgain_readConfirmed_isNotProven() {
    status.lead(3);
    prove(3);

    status.lead(5);
    reads.confirm();
    loop.runAll();

    assertThat(outcomes).containsExactly(ReadFailure.LEADER_CHANGED);
  }

  /// In a single-member cluster a read can complete before `prove` returns. The stack must not grow
  /// while other event loops keep submitting requests.
  @Test
  void otherLoopsAskWhileAnswersLeave_readsAreReadyAtOnce_allAreAnswered() {
    status.lead(3);
    int asked = 100_000;
    BusyLoop busy = new BusyLoop(asked);
    LeadershipProof atOnce =
        new LeadershipProof(status, (loop, _, callback) -> loop.execute(callback::ready));
    busy.onAnswer = () -> prove(atOnce, 3, busy);

    while (busy.askedMeanwhile < asked) {
      prove(atOnce, 3, busy);
      loop.runAll();
    }

    assertThat(outcomes).hasSizeGreaterThanOrEqualTo(asked).containsOnly("proven");
  }

  @Test
  void readFails_reasonIsPassedOn_andTheNextIsAsked() {
    status.lead(3);
    for (ReadFailure failure : ReadFailure.values()) {
      prove(3);
      reads.fail(failure);
    }
    loop.runAll();

    assertThat(outcomes).containsExactly((Object[]) ReadFailure.values());
  }

  @Test
  void follower_hasNoTerm() {
    status.follow(SUCCESSOR, 4);

    assertThat(proof.term()).isEmpty();
  }

  /// An event loop that submits another request each time it receives a response.
  private final class BusyLoop implements Executor {
    private final int requests;
    private Runnable onAnswer = () -> {};
    private int askedMeanwhile;
    private boolean isAsking;

    BusyLoop(int requests) {
      this.requests = requests;
    }

    @Override
    public void execute(Runnable answer) {
      loop.execute(answer);
      if (!isAsking && askedMeanwhile < requests) {
        askedMeanwhile++;
        isAsking = true;
        onAnswer.run();
        isAsking = false;
      }
    }
  }

  private void prove(long term) {
    prove(proof, term, loop);
  }

  private void prove(LeadershipProof by, long term, Executor on) {
    by.prove(
        term,
        on,
        new LinearizableReads.Callback() {
          @Override
          public void ready() {
            outcomes.add("proven");
          }

          @Override
          public void failed(ReadFailure failure) {
            outcomes.add(failure);
          }
        });
  }
}
