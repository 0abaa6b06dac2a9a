package io.kvorum.server.pipeline;

import io.grpc.Context;
import io.kvorum.replica.auth.AuthState;
import io.kvorum.replica.auth.RequiredAccess;
import io.kvorum.replica.command.ApplyResult;
import io.kvorum.replica.command.AuthError;
import io.kvorum.replica.command.Principal;
import io.kvorum.replica.command.Rejection;
import io.kvorum.replica.proposal.ProposalFailure;
import io.kvorum.replica.proposal.ProposalTracker;
import io.kvorum.replica.proto.command.LogCommand;
import io.kvorum.replica.read.LinearizableReads;
import io.kvorum.replica.read.ReadFailure;
import io.kvorum.server.admission.CallAccount;
import java.util.Optional;
import java.util.concurrent.Executor;

/// Rejects unauthorized commands before they are proposed. Otherwise any client could make every
/// member replicate and fsync megabytes of commands that are denied at apply time.
///
/// The applier's check remains authoritative. Local permissions can be stale, so a command is
/// denied here only after a read index confirms them. Keys attached to leases are checked only by
/// the applier.
///
/// Unlike in etcd, a permission error precedes those for alarms and the size limit, and a denied
/// client never raises an alarm. Thread-safe.
record WriteAuthorizer(
    WriteExecutor.Submitter next, AccessControl access, LinearizableReads.Barrier reads)
    implements WriteExecutor.Submitter {
  @Override
  public void submit(
      Principal principal,
      LogCommand.Builder command,
      Executor loop,
      ProposalTracker.Callback callback) {
    if (checkPermission(principal, command).isEmpty()) {
      next.submit(principal, command, loop, callback);
      return;
    }
    Context callContext = Context.current();
    CallAccount account = CallAccount.current();
    account.retain();
    reads.whenReady(
        loop,
        LinearizableReads.Requirement.APPLIED,
        new LinearizableReads.Callback() {
          @Override
          public void onReadReady() {
            account.release();
            checkPermission(principal, command)
                .ifPresentOrElse(
                    error ->
                        callback.onApplied(new ApplyResult.Rejected(new Rejection.Auth(error))),
                    callContext.wrap(() -> next.submit(principal, command, loop, callback)));
          }

          @Override
          public void onFailure(ReadFailure failure) {
            account.release();
            callback.onFailed(
                switch (failure) {
                  case NO_LEADER, TIMED_OUT, APPLIER_STALLED -> new ProposalFailure.NoLeader();
                  case TOO_MANY_REQUESTS -> new ProposalFailure.TooManyRequests();
                  case STOPPED -> new ProposalFailure.StoppedBeforePropose();
                });
          }
        });
  }

  private Optional<AuthError> checkPermission(Principal principal, LogCommand.Builder command) {
    AuthState state = access.state();
    return state.isEnabled()
        ? state.authorize(principal, RequiredAccess.of(command.build()), (lease, condition) -> true)
        : Optional.empty();
  }
}
