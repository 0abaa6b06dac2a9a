package io.kvorum.server.pipeline;

import com.google.protobuf.ByteString;
import io.kvorum.raft.membership.MemberId;
import io.kvorum.replica.command.ApplyResult;
import io.kvorum.replica.command.Principal;
import io.kvorum.replica.command.Rejection;
import io.kvorum.replica.maintenance.StorageQuota;
import io.kvorum.replica.proposal.ProposalFailure;
import io.kvorum.replica.proposal.ProposalTracker;
import io.kvorum.replica.proto.command.LogCommand;
import io.kvorum.replica.proto.command.QuotaAlarm;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.ToLongFunction;

/// Reserves quota for a command while it is in flight, or raises the NOSPACE alarm and rejects the
/// command (decision 11). Without the reservation, concurrent writes that each fit into the quota
/// could exceed it together.
///
/// This step comes after authorization, so that a denied client cannot hold any of the quota. It
/// also comes after admission control, because of puts with `ignore_value`, which write the stored
/// value again. Their cost depends on the size of that value, and the fewer writes are ahead of
/// such a put, the fewer can change the size after it has been looked up. Thread-safe.
///
/// @param valueSizes returns the size of a key's stored value, and can block
/// @param reads runs `valueSizes`
record QuotaEnforcer(
    WriteExecutor.Submitter next,
    StorageQuota quota,
    MemberId self,
    ToLongFunction<ByteString> valueSizes,
    Executor reads)
    implements WriteExecutor.Submitter {
  @Override
  public void submit(
      Principal principal,
      LogCommand.Builder command,
      Executor loop,
      ProposalTracker.Callback callback) {
    long cost = principal instanceof Principal.ProposingMember ? 0 : StorageQuota.cost(command);
    if (cost == 0) {
      next.submit(principal, command, loop, callback);
    } else if (StorageQuota.retainsValues(command)) {
      try {
        reads.execute(
            () -> {
              long retained = StorageQuota.retainedBytes(command, valueSizes);
              reserveAndSubmit(cost + retained, principal, command, loop, callback);
            });
      } catch (RejectedExecutionException e) {
        loop.execute(() -> callback.onFailed(new ProposalFailure.StoppedBeforePropose()));
      }
    } else {
      reserveAndSubmit(cost, principal, command, loop, callback);
    }
  }

  private void reserveAndSubmit(
      long cost,
      Principal principal,
      LogCommand.Builder command,
      Executor loop,
      ProposalTracker.Callback callback) {
    if (!quota.tryReserve(cost)) {
      raiseAlarmAndReject(loop, callback);
      return;
    }
    next.submit(
        principal,
        command,
        loop,
        new ProposalTracker.Callback() {
          @Override
          public void onApplied(ApplyResult result) {
            quota.release(cost);
            callback.onApplied(result);
          }

          @Override
          public void onFailed(ProposalFailure failure) {
            quota.release(cost);
            callback.onFailed(failure);
          }
        });
  }

  private void raiseAlarmAndReject(Executor loop, ProposalTracker.Callback callback) {
    ApplyResult noSpace = new ApplyResult.Rejected(new Rejection.NoSpace());
    next.submit(
        Principal.MEMBER,
        LogCommand.newBuilder().setQuotaAlarm(QuotaAlarm.newBuilder().setMemberId(self.value())),
        loop,
        new ProposalTracker.Callback() {
          @Override
          public void onApplied(ApplyResult result) {
            callback.onApplied(noSpace);
          }

          @Override
          public void onFailed(ProposalFailure failure) {
            callback.onApplied(noSpace);
          }
        });
  }
}
