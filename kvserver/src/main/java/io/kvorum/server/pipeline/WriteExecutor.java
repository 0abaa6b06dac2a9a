package io.kvorum.server.pipeline;

import com.google.protobuf.MessageLite;
import io.grpc.Context;
import io.kvorum.proto.etcd.ResponseHeader;
import io.kvorum.raft.membership.MemberId;
import io.kvorum.replica.command.ApplyResult;
import io.kvorum.replica.command.Principal;
import io.kvorum.replica.command.Rejection;
import io.kvorum.replica.maintenance.StorageQuota;
import io.kvorum.replica.proposal.ProposalException;
import io.kvorum.replica.proposal.ProposalFailure;
import io.kvorum.replica.proposal.ProposalTracker;
import io.kvorum.replica.proto.command.LogCommand;
import io.kvorum.replica.read.LinearizableReads;
import io.kvorum.server.transport.net.EventLoops;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.function.BiConsumer;
import java.util.function.BiFunction;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/// Executes requests that go through Raft: proposes the command, and responds once the outcome is
/// known. May be called from any event loop.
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

  private final Submitter submitter;
  private final ResponseHeaders headers;
  private final EventLoops loops;
  private final AccessControl access;

  public WriteExecutor(
      Submitter submitter, ResponseHeaders headers, EventLoops loops, AccessControl access) {
    this.submitter = submitter;
    this.headers = headers;
    this.loops = loops;
    this.access = access;
  }

  /// Returns the submitter for client commands, which pass through [WriteAuthorizer],
  /// [WriteAdmissionController] and [QuotaEnforcer] on their way to `proposals`.
  ///
  /// @param reads looks up the sizes of stored values
  /// @param delayNanos how long committed changes have been waiting to be applied and sent to
  ///   watchers. A constant zero disables the throttle
  /// @param timer runs the task that it is given ten times per second
  public static Submitter pipeline(
      ProposalTracker proposals,
      LinearizableReads.Barrier readIndex,
      AccessControl access,
      StorageQuota quota,
      MemberId self,
      Executor reads,
      BooleanSupplier isDiskSpaceLow,
      LongSupplier delayNanos,
      Consumer<Runnable> timer,
      Duration requestTimeout,
      LongSupplier nanoClock) {
    var admission =
        new WriteAdmissionController(
            new QuotaEnforcer(
                proposals::submit, quota, isDiskSpaceLow, self, access::valueSize, reads),
            access::canReadInline,
            delayNanos,
            requestTimeout,
            nanoClock);
    timer.accept(admission::tick);
    return new WriteAuthorizer(admission, access, readIndex);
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
  /// the call. If the command is rejected or fails, the call is closed with the error. The cause of
  /// a timeout is a [ProposalException], from which an in-process caller can learn the result.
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
            case Outcome.Failed(ProposalFailure.TimedOut failure) ->
                reply.fail(GrpcErrors.toStatus(failure).withCause(new ProposalException(failure)));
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
      var rejection = new Rejection.Auth(access.tokenError(ClientCredentials.current()));
      loops
          .current()
          .execute(
              () -> onOutcome.accept(new Outcome.Completed(new ApplyResult.Rejected(rejection))));
    }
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

  /// The outcome of a proposal: the command's result, or a failure.
  public sealed interface Outcome {
    record Completed(ApplyResult result) implements Outcome {}

    record Failed(ProposalFailure failure) implements Outcome {}
  }
}
