package io.kvorum.replica.lease;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.raft.membership.MemberId;
import io.kvorum.replica.FakeRaftStatus;
import io.kvorum.replica.ManualLoop;
import io.kvorum.replica.ManualReadBarrier;
import io.kvorum.replica.read.LinearizableReads;
import io.kvorum.replica.read.ReadFailure;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executor;
import org.junit.jupiter.api.Test;

class LeadershipVerifierTest {
  private static final MemberId SELF = new MemberId(1);
  private static final MemberId SUCCESSOR = new MemberId(2);

  private final FakeRaftStatus status = new FakeRaftStatus(SELF);
  private final ManualReadBarrier reads = new ManualReadBarrier();
  private final ManualLoop loop = new ManualLoop();
  private final LeadershipVerifier verifier = new LeadershipVerifier(status, reads);
  private final List<Object> outcomes = new ArrayList<>();

  @Test
  void leader_readConfirmed_isVerified() {
    status.becomeLeader(3);
    assertThat(verifier.term()).hasValue(3);

    verify(3);
    assertThat(outcomes).isEmpty();
    reads.confirm();
    assertThat(outcomes).as("not delivered until the event loop runs").isEmpty();
    loop.runAll();

    assertThat(outcomes).containsExactly("proven");
  }

  /// The read is still confirmed, but by the new leader.
  @Test
  void leaderDeposed_readConfirmed_isNotVerified() {
    status.becomeLeader(3);
    verify(3);

    status.becomeFollower(SUCCESSOR, 4);
    reads.confirm();
    loop.runAll();

    assertThat(outcomes).containsExactly(ReadFailure.LEADER_CHANGED);
  }

  @Test
  void leadershipLostAndRegained_readConfirmed_isNotVerified() {
    status.becomeLeader(3);
    verify(3);

    status.becomeLeader(5);
    reads.confirm();
    loop.runAll();

    assertThat(outcomes).containsExactly(ReadFailure.LEADER_CHANGED);
  }

  /// In a single-member cluster a read can complete before the verification call returns. The stack
  /// must not grow while other event loops keep submitting requests.
  @Test
  void requestsArriveDuringCallbacks_readsCompleteSynchronously_allComplete() {
    status.becomeLeader(3);
    int requested = 100_000;
    BusyLoop busy = new BusyLoop(requested);
    LeadershipVerifier atOnce =
        new LeadershipVerifier(status, (loop, _, callback) -> loop.execute(callback::onReadReady));
    busy.onResponse = () -> verify(atOnce, 3, busy);

    while (busy.concurrentRequests < requested) {
      verify(atOnce, 3, busy);
      loop.runAll();
    }

    assertThat(outcomes).hasSizeGreaterThanOrEqualTo(requested).containsOnly("proven");
  }

  @Test
  void readFails_failureIsPropagated_andNextIsSent() {
    status.becomeLeader(3);
    for (ReadFailure failure : ReadFailure.values()) {
      verify(3);
      reads.fail(failure);
    }
    loop.runAll();

    assertThat(outcomes).containsExactly((Object[]) ReadFailure.values());
  }

  @Test
  void follower_hasNoTerm() {
    status.becomeFollower(SUCCESSOR, 4);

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

  private void verify(long term) {
    verify(verifier, term, loop);
  }

  private void verify(LeadershipVerifier target, long term, Executor executor) {
    target.verify(
        term,
        executor,
        new LinearizableReads.Callback() {
          @Override
          public void onReadReady() {
            outcomes.add("proven");
          }

          @Override
          public void onFailure(ReadFailure failure) {
            outcomes.add(failure);
          }
        });
  }
}
