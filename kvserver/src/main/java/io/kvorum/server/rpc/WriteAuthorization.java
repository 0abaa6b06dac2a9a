package io.kvorum.server.rpc;

import io.grpc.Context;
import io.kvorum.replica.auth.AuthState;
import io.kvorum.replica.auth.RequiredAccess;
import io.kvorum.replica.command.ApplyResult;
import io.kvorum.replica.command.AuthRefusal;
import io.kvorum.replica.command.Rejection;
import io.kvorum.replica.command.Requester;
import io.kvorum.replica.proposal.ProposalFailure;
import io.kvorum.replica.proposal.Proposals;
import io.kvorum.replica.proto.command.LogCommand;
import io.kvorum.replica.read.LinearizableReads;
import io.kvorum.replica.read.ReadFailure;
import io.kvorum.server.admission.CallAccount;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.function.BiPredicate;

/// Keeps commands out of the log that their requester may not submit. Otherwise anyone who can
/// connect could make every member replicate and sync megabytes, only to deny them afterwards.
///
/// The applier still has the last word. This member's permissions may be stale, so a command is
/// only denied here after a read index has confirmed them. The keys of leases are left to the
/// applier. Thread-safe.
///
/// @param failsOtherwise whether a command fails for a reason that takes precedence over
///   permissions in etcd, such as its size or an alarm
public record WriteAuthorization(
    Writes.Commands next,
    AccessControl access,
    LinearizableReads.Gate reads,
    BiPredicate<Requester, LogCommand.Builder> failsOtherwise)
    implements Writes.Commands {
  @Override
  public void submit(
      Requester requester, LogCommand.Builder command, Executor loop, Proposals.Callback callback) {
    if (denial(requester, command).isEmpty() || failsOtherwise.test(requester, command)) {
      next.submit(requester, command, loop, callback);
      return;
    }
    Context call = Context.current();
    CallAccount account = CallAccount.current();
    account.retain();
    reads.whenReady(
        loop,
        LinearizableReads.Need.EFFECT,
        new LinearizableReads.Callback() {
          @Override
          public void ready() {
            account.release();
            denial(requester, command)
                .ifPresentOrElse(
                    why -> callback.applied(new ApplyResult.Rejected(new Rejection.Auth(why))),
                    call.wrap(() -> next.submit(requester, command, loop, callback)));
          }

          @Override
          public void failed(ReadFailure failure) {
            account.release();
            callback.failed(
                switch (failure) {
                  case TIMED_OUT, LEADER_CHANGED -> new ProposalFailure.NoLeader();
                  case TOO_MANY_REQUESTS -> new ProposalFailure.TooManyRequests();
                  case STOPPED -> new ProposalFailure.StoppedBefore();
                });
          }
        });
  }

  private Optional<AuthRefusal> denial(Requester requester, LogCommand.Builder command) {
    AuthState state = access.state();
    return state.isEnabled()
        ? state.refusal(requester, RequiredAccess.of(command.build()), (lease, condition) -> true)
        : Optional.empty();
  }
}
