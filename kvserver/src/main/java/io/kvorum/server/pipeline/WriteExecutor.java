package io.kvorum.server.pipeline;

import com.google.protobuf.MessageLite;
import io.grpc.Context;
import io.kvorum.proto.etcd.ResponseHeader;
import io.kvorum.raft.membership.MemberId;
import io.kvorum.replica.command.ApplyResult;
import io.kvorum.replica.command.AuthError;
import io.kvorum.replica.command.Principal;
import io.kvorum.replica.command.Rejection;
import io.kvorum.replica.maintenance.StorageQuota;
import io.kvorum.replica.proposal.ProposalFailure;
import io.kvorum.replica.proposal.ProposalTracker;
import io.kvorum.replica.proto.command.LogCommand;
import io.kvorum.replica.proto.command.QuotaAlarm;
import io.kvorum.replica.read.LinearizableReads;
import io.kvorum.replica.state.ClusterState;
import io.kvorum.server.transport.net.EventLoops;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BiConsumer;
import java.util.function.BiFunction;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Executes requests that go through Raft: checks the quota, proposes the command, and responds
/// once the outcome is known. May be called from any event loop.
public final class WriteExecutor {
  /// Proposes commands. Backed by `ProposalTracker` in production and by a scripted log in tests.
  @FunctionalInterface
  public interface Submitter {
    /// Proposes a command on behalf of `principal`. The callback is invoked exactly once, on
    /// `loop`.
    void submit(
        Principal principal,
        LogCommand.Builder command,
        Executor loop,
        ProposalTracker.Callback callback);
  }

  private static final Outcome INVALID_TOKEN =
      new Outcome.Completed(new ApplyResult.Rejected(new Rejection.Auth(AuthError.INVALID_TOKEN)));
  private static final Outcome NO_SPACE =
      new Outcome.Completed(new ApplyResult.Rejected(new Rejection.NoSpace()));

  private final Submitter submitter;
  private final StorageQuota quota;
  private final ResponseHeaders headers;
  private final EventLoops loops;
  private final MemberId self;
  private final AccessControl access;
  private final BooleanSupplier isDiskSpaceLow;
  private final AtomicReference<@Nullable CompletableFuture<Void>> pendingAlarm =
      new AtomicReference<>();

  /// @param isDiskSpaceLow whether too few voters have free disk space to accept writes that
  ///   increase usage (decision 11)
  public WriteExecutor(
      Submitter submitter,
      StorageQuota quota,
      ResponseHeaders headers,
      EventLoops loops,
      MemberId self,
      AccessControl access,
      BooleanSupplier isDiskSpaceLow) {
    this.submitter = submitter;
    this.quota = quota;
    this.headers = headers;
    this.loops = loops;
    this.self = self;
    this.access = access;
    this.isDiskSpaceLow = isDiskSpaceLow;
  }

  /// Returns the submitter for client commands, which pass through [WriteAuthorizer],
  /// [WriteAdmissionController] and [QuotaEnforcer] on their way to `proposals`.
  ///
  /// @param reads looks up the sizes of stored values
  /// @param applyDelayNanos how long committed entries have been waiting to be applied
  /// @param watchDelayNanos how long events have been waiting to be sent to watchers. Writes are
  ///   throttled by the sum of the two delays, so a constant zero for both disables the throttle
  /// @param timer runs the task that it is given ten times per second
  public static Submitter pipeline(
      ProposalTracker proposals,
      LinearizableReads.Barrier readIndex,
      AccessControl access,
      StorageQuota quota,
      MemberId self,
      Executor reads,
      Supplier<ClusterState> clusterState,
      LongSupplier applyDelayNanos,
      LongSupplier watchDelayNanos,
      Consumer<Runnable> timer,
      Duration requestTimeout,
      LongSupplier nanoClock) {
    var admission =
        new WriteAdmissionController(
            new QuotaEnforcer(proposals::submit, quota, self, access::valueSize, reads),
            access::canReadInline,
            () -> applyDelayNanos.getAsLong() + watchDelayNanos.getAsLong(),
            requestTimeout,
            nanoClock);
    timer.accept(() -> admission.tick(applyDelayNanos.getAsLong()));
    // Unauthorized commands that have to be proposed get a controller of their own, so that they
    // take no capacity from authorized ones.
    return new WriteAuthorizer(
        admission,
        new WriteAdmissionController(
            proposals::submit, access::canReadInline, () -> 0, requestTimeout, nanoClock),
        access,
        readIndex,
        (principal, command) ->
            !clusterState.get().alarms().isEmpty() || proposals.isTooLarge(principal, command));
  }

  /// Checks the quota, which, as in etcd, precedes request validation. If the quota is exceeded,
  /// proposes the alarm that blocks writes cluster-wide, and fails the call once that proposal
  /// completes. A lack of disk space fails the call with the same error, but without an alarm.
  ///
  /// Reserves nothing, because the call is not yet authorized; see [QuotaEnforcer].
  public boolean checkQuota(long costBytes, Reply<?> reply) {
    if (lacksDiskSpaceFor(costBytes)) {
      reply.fail(GrpcErrors.NO_SPACE);
      return false;
    }
    if (quota.hasCapacityFor(costBytes)) {
      return true;
    }
    var unused =
        raiseNoSpaceAlarm().thenRunAsync(() -> reply.fail(GrpcErrors.NO_SPACE), loops.current());
    return false;
  }

  private boolean lacksDiskSpaceFor(long costBytes) {
    return costBytes > 0 && isDiskSpaceLow.getAsBoolean();
  }

  /// Proposes a command and, once it is applied, sends the message that `response` builds from the
  /// result and header.
  public <RespT> void propose(
      LogCommand.Builder command,
      Reply<RespT> reply,
      BiFunction<MessageLite, ResponseHeader, RespT> response) {
    proposeAndHandle(
        command,
        reply,
        (applied, header) -> reply.send(response.apply(applied.response(), header)));
  }

  /// Proposes a command and, once it is applied, runs `responder` in the call's context to complete
  /// the call. If the command is rejected or fails, the call is closed with the error.
  public void proposeAndHandle(
      LogCommand.Builder command,
      Reply<?> reply,
      BiConsumer<ApplyResult.Applied, ResponseHeader> responder) {
    Context callContext = Context.current();
    submit(
        command,
        outcome -> {
          switch (outcome) {
            case Outcome.Completed(ApplyResult.Applied applied) ->
                callContext.run(() -> responder.accept(applied, headers.at(applied.revision())));
            case Outcome.Completed(ApplyResult.Rejected(var rejection)) ->
                reply.fail(GrpcErrors.toStatus(rejection));
            case Outcome.Failed(var failure) -> reply.fail(GrpcErrors.toStatus(failure));
          }
        });
  }

  /// Proposes a command on behalf of the current call's client and passes the outcome to
  /// `onOutcome` on the current event loop.
  public void submit(LogCommand.Builder command, Consumer<Outcome> onOutcome) {
    Optional<Principal> principal = access.principal();
    if (principal.isPresent()) {
      if (principal.get() instanceof Principal.Anonymous) {
        ClientCredentials.current().authorName().ifPresent(command::setCertificateName);
      }
      submit(principal.get(), command, onOutcome);
    } else {
      loops.current().execute(() -> onOutcome.accept(INVALID_TOKEN));
    }
  }

  /// Like [#submit(LogCommand.Builder, Consumer)], for a command that counts against the quota. If
  /// the quota is exceeded, raises the alarm and rejects the command.
  public void submitWithinQuota(
      LogCommand.Builder command, long costBytes, Consumer<Outcome> onOutcome) {
    if (lacksDiskSpaceFor(costBytes)) {
      loops.current().execute(() -> onOutcome.accept(NO_SPACE));
      return;
    }
    if (!quota.hasCapacityFor(costBytes)) {
      var unused =
          raiseNoSpaceAlarm().thenRunAsync(() -> onOutcome.accept(NO_SPACE), loops.current());
      return;
    }
    submit(command, onOutcome);
  }

  /// Proposes an internal command on behalf of this member and passes the outcome to `onOutcome` on
  /// the current event loop.
  public void submitInternal(LogCommand.Builder command, Consumer<Outcome> onOutcome) {
    submit(Principal.MEMBER, command, onOutcome);
  }

  private void submit(Principal principal, LogCommand.Builder command, Consumer<Outcome> next) {
    Optional<AuditedCall> audit = AuditedCall.current();
    Consumer<Outcome> onOutcome =
        audit.isPresent() ? audit.get().recordProposal(principal, command, next) : next;
    submitter.submit(
        principal,
        command,
        loops.currentForWrites(),
        new ProposalTracker.Callback() {
          @Override
          public void onApplied(ApplyResult result) {
            onOutcome.accept(new Outcome.Completed(result));
          }

          @Override
          public void onFailed(ProposalFailure failure) {
            onOutcome.accept(new Outcome.Failed(failure));
          }
        });
  }

  /// Proposes the alarm. The future completes normally even if the proposal fails. Writes rejected
  /// in the meantime share the same proposal.
  private CompletableFuture<Void> raiseNoSpaceAlarm() {
    CompletableFuture<Void> future = new CompletableFuture<>();
    CompletableFuture<Void> inFlight = pendingAlarm.compareAndExchange(null, future);
    if (inFlight != null) {
      return inFlight;
    }
    submitInternal(
        LogCommand.newBuilder().setQuotaAlarm(QuotaAlarm.newBuilder().setMemberId(self.value())),
        ignored -> {
          pendingAlarm.set(null);
          future.complete(null);
        });
    return future;
  }

  /// The outcome of a proposal: the command's result, or a failure.
  public sealed interface Outcome {
    record Completed(ApplyResult result) implements Outcome {}

    record Failed(ProposalFailure failure) implements Outcome {}
  }
}
