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

/// Rejects unauthorized commands before they are proposed. Otherwise any client could make every
/// member replicate and fsync megabytes of commands that are denied at apply time.
///
/// The applier's check remains authoritative. Local permissions can be stale, so a command is
/// denied here only after a read index confirms them. Keys attached to leases are checked only by
/// the applier. Thread-safe.
///
/// @param failsOtherwise tests whether a command fails with an error that etcd reports ahead of
///   permission errors, such as a size limit or an alarm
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
