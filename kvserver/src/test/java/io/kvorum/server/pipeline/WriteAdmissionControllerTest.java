package io.kvorum.server.pipeline;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.proto.etcd.Compare;
import io.kvorum.proto.etcd.LeaseRevokeRequest;
import io.kvorum.proto.etcd.PutRequest;
import io.kvorum.proto.etcd.TxnRequest;
import io.kvorum.replica.ManualClock;
import io.kvorum.replica.command.ApplyResult;
import io.kvorum.replica.command.Principal;
import io.kvorum.replica.proposal.ProposalFailure;
import io.kvorum.replica.proposal.ProposalTracker;
import io.kvorum.replica.proto.command.LogCommand;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.Test;

class WriteAdmissionControllerTest {
  private static final LogCommand PUT =
      LogCommand.newBuilder().setPut(PutRequest.newBuilder().setKey(copyFromUtf8("a"))).build();
  private static final LogCommand REVOKE =
      LogCommand.newBuilder().setLeaseRevoke(LeaseRevokeRequest.newBuilder().setID(7)).build();
  private static final LogCommand RANGE_COMPARE =
      LogCommand.newBuilder()
          .setTxn(
              TxnRequest.newBuilder()
                  .addCompare(
                      Compare.newBuilder()
                          .setKey(copyFromUtf8("a"))
                          .setRangeEnd(copyFromUtf8("z"))))
          .build();

  private final List<LogCommand> log = new ArrayList<>();
  private boolean shortRanges;
  private Duration delay = Duration.ZERO;
  private final WriteAdmissionController admission =
      new WriteAdmissionController(
          (_, command, _, _) -> log.add(command.build()),
          _ -> shortRanges,
          () -> delay.toNanos(),
          Duration.ofSeconds(7),
          new ManualClock());

  @Test
  void thousandsOfPutsInFlight_leaseRevoke_bypassesQueuedPuts() {
    submit(PUT, 5_000);

    submit(REVOKE, 1);

    assertThat(log).hasSizeBetween(400, 600).endsWith(REVOKE);
  }

  @Test
  void watchersBehind_putsSubmitted_trickleUntilTheyHaveCaughtUp() {
    delay = Duration.ofMillis(300);

    submit(PUT, 100);
    assertThat(log).hasSize(32);
    admission.tick();
    assertThat(log).hasSize(64);
    delay = Duration.ZERO;
    admission.tick();
    assertThat(log).hasSize(100);
  }

  @Test
  void watchersBehind_revokesSubmitted_areNotSlowed() {
    delay = Duration.ofMillis(300);

    submit(REVOKE, 100);

    assertThat(log).hasSize(100);
  }

  @Test
  void manyLongRangeCompares_submitted_atMostOnePrecedesPut() {
    submit(RANGE_COMPARE, 20);

    submit(PUT, 1);

    assertThat(log).containsExactly(RANGE_COMPARE, PUT);
  }

  @Test
  void manyShortRangeCompares_submitted_countAsSmallWrites() {
    shortRanges = true;

    submit(RANGE_COMPARE, 20);

    assertThat(log).hasSize(20);
  }

  @Test
  void txnsFullOfValueCompares_submitted_atMostOnePrecedesPut() {
    Compare compare =
        Compare.newBuilder()
            .setKey(copyFromUtf8("a"))
            .setTarget(Compare.CompareTarget.VALUE)
            .build();
    LogCommand txn =
        LogCommand.newBuilder()
            .setTxn(TxnRequest.newBuilder().addAllCompare(Collections.nCopies(128, compare)))
            .build();
    submit(txn, 20);

    submit(PUT, 1);

    assertThat(log).containsExactly(txn, PUT);
  }

  private void submit(LogCommand command, int count) {
    for (int i = 0; i < count; i++) {
      admission.submit(Principal.ANONYMOUS, command.toBuilder(), Runnable::run, new NoopCallback());
    }
  }

  private static final class NoopCallback implements ProposalTracker.Callback {
    @Override
    public void onApplied(ApplyResult result) {}

    @Override
    public void onFailed(ProposalFailure failure) {}
  }
}
