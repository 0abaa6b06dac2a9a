package io.kvorum.replica.read;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.raft.membership.MemberId;
import io.kvorum.replica.FakeRaftStatus;
import io.kvorum.replica.ManualLoop;
import io.kvorum.replica.ManualReadGate;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executor;
import org.junit.jupiter.api.Test;

class LeadershipVerifierTest {
  private static final MemberId SELF = new MemberId(1);
  private static final MemberId SUCCESSOR = new MemberId(2);

  private final FakeRaftStatus status = new FakeRaftStatus(SELF);
  private final ManualReadGate reads = new ManualReadGate();
  private final ManualLoop loop = new ManualLoop();
  private final LeadershipVerifier verifier = new LeadershipVerifier(status, reads);
  private final List<Object> outcomes = new ArrayList<>();

  @Test
  void leader_readConfirmed_isVerified() {
    status.lead(3);
    assertThat(verifier.term()).hasValue(3);

    prove(3);
    assertThat(outcomes).isEmpty();
    reads.confirm();
    assertThat(outcomes).as("not delivered until the event loop runs").isEmpty();
    loop.runAll();

    assertThat(outcomes).containsExactly("proven");
  }

  /// The read is still confirmed, but by the new leader.
  @Test
  void leaderDeposed_readConfirmed_isNotVerified() {
    status.lead(3);
    prove(3);

    status.follow(SUCCESSOR, 4);
    reads.confirm();
    loop.runAll();

    assertThat(outcomes).containsExactly(ReadFailure.LEADER_CHANGED);
  }

  @Test
  void leadershipLostAndRegained_readConfirmed_isNotVerified() {
    status.lead(3);
    prove(3);

    status.lead(5);
    reads.confirm();
    loop.runAll();

    assertThat(outcomes).containsExactly(ReadFailure.LEADER_CHANGED);
  }

  /// In a single-member cluster a read can complete before the verification call returns. The stack
  /// must not grow while other event loops keep submitting requests.
  @Test
  void requestsArriveDuringCallbacks_readsCompleteSynchronously_allComplete() {
    status.lead(3);
    int asked = 100_000;
    BusyLoop busy = new BusyLoop(asked);
    LeadershipVerifier atOnce =
        new LeadershipVerifier(status, (loop, _, callback) -> loop.execute(callback::ready));
    busy.onResponse = () -> prove(atOnce, 3, busy);

    while (busy.concurrentRequests < asked) {
      prove(atOnce, 3, busy);
      loop.runAll();
    }

    assertThat(outcomes).hasSizeGreaterThanOrEqualTo(asked).containsOnly("proven");
  }

  @Test
  void readFails_failureIsPropagated_andNextIsSent() {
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

    assertThat(verifier.term()).isEmpty();
  }

  /// An event loop that submits another request each time it receives a response.
  private final class BusyLoop implements Executor {
    private final int requests;
    private Runnable onResponse = () -> {};
    private int concurrentRequests;
    private boolean isSubmitting;

    BusyLoop(int requests) {
      this.requests = requests;
    }

    @Override
    public void execute(Runnable response) {
      loop.execute(response);
      if (!isSubmitting && concurrentRequests < requests) {
        concurrentRequests++;
        isSubmitting = true;
        onResponse.run();
        isSubmitting = false;
      }
    }
  }

  private void prove(long term) {
    prove(verifier, term, loop);
  }

  private void prove(LeadershipVerifier by, long term, Executor on) {
    by.verify(
        term,
        on,
        new LinearizableReads.Callback() {
          @Override
          public void ready() {
            outcomes.add("proven");
          }

          @Override
          public void onFailure(ReadFailure failure) {
            outcomes.add(failure);
          }
        });
  }
}
