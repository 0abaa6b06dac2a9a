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
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/// Reserves quota for a command while it is in flight, or raises the NOSPACE alarm and rejects the
/// command (decision 11). Without the reservation, concurrent writes that each fit into the quota
/// could exceed it together.
///
/// This step comes after authorization, so that a denied client can neither hold any of the quota
/// nor raise the alarm. It also comes after admission control, because of puts with `ignore_value`,
/// which write the stored value again. Their cost depends on the size of that value, and the fewer
/// writes are ahead of such a put, the fewer can change the size after it has been looked up.
/// Thread-safe.
final class QuotaEnforcer implements WriteExecutor.Submitter {
  private static final ApplyResult NO_SPACE = new ApplyResult.Rejected(new Rejection.NoSpace());

  private final WriteExecutor.Submitter next;
  private final StorageQuota quota;
  private final BooleanSupplier isDiskSpaceLow;
  private final MemberId self;
  private final ToLongFunction<ByteString> valueSizes;
  private final Executor reads;
  private final AtomicReference<@Nullable CompletableFuture<Void>> pendingAlarm =
      new AtomicReference<>();

  /// @param isDiskSpaceLow whether too few voters have free disk space. Commands that have a cost
  ///   are then rejected with the same error, but without an alarm
  /// @param valueSizes returns the size of a key's stored value, and can block
  /// @param reads runs `valueSizes`
  QuotaEnforcer(
      WriteExecutor.Submitter next,
      StorageQuota quota,
      BooleanSupplier isDiskSpaceLow,
      MemberId self,
      ToLongFunction<ByteString> valueSizes,
      Executor reads) {
    this.next = next;
    this.quota = quota;
    this.isDiskSpaceLow = isDiskSpaceLow;
    this.self = self;
    this.valueSizes = valueSizes;
    this.reads = reads;
  }

  @Override
  public void submit(
      Principal principal,
      LogCommand.Builder command,
      Executor loop,
      ProposalTracker.Callback callback) {
    long cost = principal instanceof Principal.ProposingMember ? 0 : StorageQuota.cost(command);
    if (cost == 0) {
      next.submit(principal, command, loop, callback);
    } else if (isDiskSpaceLow.getAsBoolean()) {
      loop.execute(() -> callback.onApplied(NO_SPACE));
    } else if (StorageQuota.retainsValues(command)) {
      try {
        reads.execute(() -> {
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
      var unused = raiseAlarm(loop).thenRunAsync(() -> callback.onApplied(NO_SPACE), loop);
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

          @Override
          public boolean isWithinDeadline() {
            return callback.isWithinDeadline();
          }
        });
  }

  /// Proposes the alarm. The future completes normally even if the proposal fails. Writes that are
  /// rejected in the meantime share the same proposal.
  private CompletableFuture<Void> raiseAlarm(Executor loop) {
    CompletableFuture<Void> done = new CompletableFuture<>();
    CompletableFuture<Void> inFlight = pendingAlarm.compareAndExchange(null, done);
    if (inFlight != null) {
      return inFlight;
    }
    next.submit(
        Principal.MEMBER,
        LogCommand.newBuilder().setQuotaAlarm(QuotaAlarm.newBuilder().setMemberId(self.value())),
        loop,
        new ProposalTracker.Callback() {
          @Override
          public void onApplied(ApplyResult result) {
            finish();
          }

          @Override
          public void onFailed(ProposalFailure failure) {
            finish();
          }

          private void finish() {
            pendingAlarm.set(null);
            done.complete(null);
          }
        });
    return done;
  }
}
