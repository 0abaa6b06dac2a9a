package io.kvorum.server.pipeline;

import com.google.protobuf.MessageLite;
import io.kvorum.replica.command.ApplyResult;
import io.kvorum.replica.command.Principal;
import io.kvorum.replica.command.Rejection;
import io.kvorum.replica.proposal.ProposalFailure;
import io.kvorum.replica.proposal.ProposalTracker;
import io.kvorum.replica.proto.command.LogCommand;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.function.Consumer;

/// Records proposed commands and completes each with a scripted outcome.
public final class ScriptedSubmitter implements WriteExecutor.Submitter {
  private final List<LogCommand> proposed = new CopyOnWriteArrayList<>();
  private final List<Principal> principals = new CopyOnWriteArrayList<>();
  private volatile Consumer<ProposalTracker.Callback> outcome =
      callback -> callback.onFailed(new ProposalFailure.TooManyRequests());

  @Override
  public void submit(
      Principal principal,
      LogCommand.Builder command,
      Executor loop,
      ProposalTracker.Callback callback) {
    proposed.add(command.build());
    principals.add(principal);
    Consumer<ProposalTracker.Callback> response = outcome;
    loop.execute(() -> response.accept(callback));
  }

  public List<LogCommand> proposed() {
    return proposed;
  }

  /// Returns the principals that submitted the commands.
  public List<Principal> principals() {
    return principals;
  }

  public void apply(MessageLite response, long revision) {
    outcome = callback -> callback.onApplied(new ApplyResult.Applied(response, revision));
  }

  /// Makes subsequent commands succeed. `deferredReads` lists the deferred reads needed to complete
  /// the response.
  public void apply(
      MessageLite response, long revision, List<ApplyResult.DeferredRead> deferredReads) {
    outcome =
        callback -> callback.onApplied(new ApplyResult.Applied(response, revision, deferredReads));
  }

  public void reject(Rejection rejection) {
    outcome = callback -> callback.onApplied(new ApplyResult.Rejected(rejection));
  }

  /// Passes the callbacks to `delegate`, which decides the outcome.
  public void delegateTo(Consumer<ProposalTracker.Callback> delegate) {
    outcome = delegate;
  }

  public void fail(ProposalFailure failure) {
    outcome = callback -> callback.onFailed(failure);
  }
}
