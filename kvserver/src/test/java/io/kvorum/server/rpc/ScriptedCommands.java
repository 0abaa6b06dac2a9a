package io.kvorum.server.rpc;

import com.google.protobuf.MessageLite;
import io.kvorum.replica.command.ApplyResult;
import io.kvorum.replica.command.Rejection;
import io.kvorum.replica.command.Requester;
import io.kvorum.replica.proposal.ProposalFailure;
import io.kvorum.replica.proposal.Proposals;
import io.kvorum.replica.proto.command.LogCommand;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.function.Consumer;

/// Records proposed commands and completes each with a scripted outcome.
public final class ScriptedCommands implements Writes.Commands {
  private final List<LogCommand> proposed = new CopyOnWriteArrayList<>();
  private final List<Requester> requesters = new CopyOnWriteArrayList<>();
  private volatile Consumer<Proposals.Callback> outcome =
      callback -> callback.failed(new ProposalFailure.TooManyRequests());

  @Override
  public void submit(
      Requester requester, LogCommand.Builder command, Executor loop, Proposals.Callback callback) {
    proposed.add(command.build());
    requesters.add(requester);
    Consumer<Proposals.Callback> answer = outcome;
    loop.execute(() -> answer.accept(callback));
  }

  public List<LogCommand> proposed() {
    return proposed;
  }

  /// Returns the principals that submitted the commands.
  public List<Requester> requesters() {
    return requesters;
  }

  public void apply(MessageLite response, long revision) {
    outcome = callback -> callback.applied(new ApplyResult.Applied(response, revision));
  }

  /// Makes subsequent commands succeed. `late` lists the deferred reads needed to complete the
  /// response.
  public void apply(MessageLite response, long revision, List<ApplyResult.LateRead> late) {
    outcome = callback -> callback.applied(new ApplyResult.Applied(response, revision, late));
  }

  public void reject(Rejection rejection) {
    outcome = callback -> callback.applied(new ApplyResult.Rejected(rejection));
  }

  /// Passes the callbacks to `taker`, which decides the outcome.
  public void handTo(Consumer<Proposals.Callback> taker) {
    outcome = taker;
  }

  public void fail(ProposalFailure failure) {
    outcome = callback -> callback.failed(failure);
  }
}
