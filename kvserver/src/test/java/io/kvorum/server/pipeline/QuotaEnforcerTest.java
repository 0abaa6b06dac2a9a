package io.kvorum.server.pipeline;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.grpc.Context;
import io.kvorum.proto.etcd.PutRequest;
import io.kvorum.raft.membership.MemberId;
import io.kvorum.replica.command.ApplyResult;
import io.kvorum.replica.command.Principal;
import io.kvorum.replica.command.Rejection;
import io.kvorum.replica.maintenance.StorageQuota;
import io.kvorum.replica.proposal.ProposalFailure;
import io.kvorum.replica.proposal.ProposalTracker;
import io.kvorum.replica.proto.command.LogCommand;
import io.kvorum.replica.proto.command.LogCommand.CommandCase;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class QuotaEnforcerTest {
  private final List<CommandCase> proposed = new ArrayList<>();
  private final List<ProposalTracker.Callback> inFlight = new ArrayList<>();
  private final List<Object> outcomes = new ArrayList<>();
  private final StorageQuota quota = new StorageQuota(10_000, () -> 0);
  private final QuotaEnforcer enforcer =
      new QuotaEnforcer(
          (_, command, _, callback) -> {
            proposed.add(command.getCommandCase());
            inFlight.add(callback);
          },
          quota,
          () -> false,
          new MemberId(1),
          _ -> 6_000,
          Runnable::run);

  @Test
  void retainedValueInFlight_secondPutDoesNotFit_isRejectedAfterTheAlarm() {
    putIgnoringValue();
    putIgnoringValue();

    assertThat(proposed).containsExactly(CommandCase.PUT, CommandCase.QUOTA_ALARM);
    assertThat(outcomes).isEmpty();
    inFlight.getLast().onFailed(new ProposalFailure.NoLeader());
    assertThat(outcomes).containsExactly(new ApplyResult.Rejected(new Rejection.NoSpace()));
  }

  @Test
  void putInFlight_fails_releasesItsReservation() {
    putIgnoringValue();
    assertThat(quota.tryReserve(9_999)).isFalse();

    inFlight.getFirst().onFailed(new ProposalFailure.NoLeader());

    assertThat(quota.tryReserve(9_999)).isTrue();
  }

  @Test
  void admittedPuts_reachTheProposals_tellWhetherTheirCallsAreWithinADeadline() {
    var admission =
        new WriteAdmissionController(enforcer, _ -> true, () -> 0, Duration.ofSeconds(7), () -> 0);
    PutRequest.Builder request = PutRequest.newBuilder().setKey(ByteString.copyFromUtf8("k"));

    put(admission, request);
    try (var timer = Executors.newSingleThreadScheduledExecutor()) {
      for (int hours : List.of(1, -1)) {
        try (var call = Context.current().withDeadlineAfter(hours, TimeUnit.HOURS, timer)) {
          call.run(() -> put(admission, request));
        }
      }
    }

    assertThat(inFlight)
        .map(ProposalTracker.Callback::isWithinDeadline)
        .containsExactly(false, true, false);
  }

  private void putIgnoringValue() {
    put(
        enforcer,
        PutRequest.newBuilder().setKey(ByteString.copyFromUtf8("k")).setIgnoreValue(true));
  }

  private void put(WriteExecutor.Submitter submitter, PutRequest.Builder request) {
    submitter.submit(
        Principal.ANONYMOUS,
        LogCommand.newBuilder().setPut(request),
        Runnable::run,
        new ProposalTracker.Callback() {
          @Override
          public void onApplied(ApplyResult result) {
            outcomes.add(result);
          }

          @Override
          public void onFailed(ProposalFailure failure) {
            outcomes.add(failure);
          }
        });
  }
}
