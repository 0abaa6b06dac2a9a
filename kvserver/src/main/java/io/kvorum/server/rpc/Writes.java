package io.kvorum.server.rpc;

import com.google.protobuf.MessageLite;
import io.grpc.Context;
import io.kvorum.proto.etcd.AlarmRequest;
import io.kvorum.proto.etcd.AlarmRequest.AlarmAction;
import io.kvorum.proto.etcd.AlarmType;
import io.kvorum.proto.etcd.ResponseHeader;
import io.kvorum.raft.membership.MemberId;
import io.kvorum.replica.command.ApplyResult;
import io.kvorum.replica.command.AuthRefusal;
import io.kvorum.replica.command.Rejection;
import io.kvorum.replica.command.Requester;
import io.kvorum.replica.maintenance.StorageQuota;
import io.kvorum.replica.proposal.ProposalFailure;
import io.kvorum.replica.proposal.Proposals;
import io.kvorum.replica.proto.command.LogCommand;
import io.kvorum.server.net.EventLoops;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BiConsumer;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Executes requests that go through Raft: checks the quota, proposes the command, and responds
/// once the outcome is known. Can be called from any event loop.
public final class Writes {
  /// Proposes commands. Backed by `Proposals` in production and by a scripted log in tests.
  @FunctionalInterface
  public interface Commands {
    /// Proposes a command on behalf of `requester`. The callback is invoked exactly once, on
    /// `loop`.
    void submit(
        Requester requester,
        LogCommand.Builder command,
        Executor loop,
        Proposals.Callback callback);
  }

  private static final Outcome INVALID_TOKEN =
      new Outcome.Known(new ApplyResult.Rejected(new Rejection.Auth(AuthRefusal.INVALID_TOKEN)));

  private final Commands commands;
  private final StorageQuota quota;
  private final ResponseHeaders headers;
  private final EventLoops loops;
  private final MemberId self;
  private final AccessControl access;
  private final AtomicReference<@Nullable CompletableFuture<Void>> raisingAlarm =
      new AtomicReference<>();

  public Writes(
      Commands commands,
      StorageQuota quota,
      ResponseHeaders headers,
      EventLoops loops,
      MemberId self,
      AccessControl access) {
    this.commands = commands;
    this.quota = quota;
    this.headers = headers;
    this.loops = loops;
    this.self = self;
    this.access = access;
  }

  /// Checks the quota, which, as in etcd, precedes request validation. If the quota is exceeded,
  /// proposes the alarm that blocks writes cluster-wide, and fails the call once that proposal
  /// completes.
  public boolean haveRoomFor(long costBytes, Reply<?> reply) {
    if (quota.hasRoomFor(costBytes)) {
      return true;
    }
    var unused =
        raiseNoSpaceAlarm().thenRunAsync(() -> reply.fail(GrpcErrors.NO_SPACE), loops.current());
    return false;
  }

  /// Proposes a command and, once it is applied, sends the message that `response` builds from the
  /// result and header.
  public <A> void propose(
      LogCommand.Builder command,
      long costBytes,
      Reply<A> reply,
      BiFunction<MessageLite, ResponseHeader, A> response) {
    proposeThen(
        command,
        costBytes,
        reply,
        (applied, header) -> reply.send(response.apply(applied.response(), header)));
  }

  /// Proposes a command and, once it is applied, runs `answer` in the call's context to complete
  /// the call. If the command is rejected or fails, the call is closed with the error.
  public void proposeThen(
      LogCommand.Builder command,
      long costBytes,
      Reply<?> reply,
      BiConsumer<ApplyResult.Applied, ResponseHeader> answer) {
    quota.proposed(costBytes);
    Context call = Context.current();
    submit(
        command,
        outcome -> {
          quota.answered(costBytes);
          switch (outcome) {
            case Outcome.Known(ApplyResult.Applied applied) ->
                call.run(() -> answer.accept(applied, headers.at(applied.revision())));
            case Outcome.Known(ApplyResult.Rejected(var rejection)) ->
                reply.fail(GrpcErrors.statusOf(rejection));
            case Outcome.Unanswered(var failure) -> reply.fail(GrpcErrors.statusOf(failure));
          }
        });
  }

  /// Proposes a command on behalf of the current call's client and passes the outcome to `then` on
  /// the current event loop.
  public void submit(LogCommand.Builder command, Consumer<Outcome> then) {
    Optional<Requester> requester = access.requester();
    if (requester.isPresent()) {
      submit(requester.get(), command, then);
    } else {
      loops.current().execute(() -> then.accept(INVALID_TOKEN));
    }
  }

  /// Proposes an internal command on behalf of this member and passes the outcome to `then` on the
  /// current event loop.
  public void submitForMember(LogCommand.Builder command, Consumer<Outcome> then) {
    submit(Requester.MEMBER, command, then);
  }

  private void submit(Requester requester, LogCommand.Builder command, Consumer<Outcome> then) {
    commands.submit(
        requester,
        command,
        loops.currentForWrites(),
        new Proposals.Callback() {
          @Override
          public void applied(ApplyResult result) {
            then.accept(new Outcome.Known(result));
          }

          @Override
          public void failed(ProposalFailure failure) {
            then.accept(new Outcome.Unanswered(failure));
          }
        });
  }

  /// Proposes the alarm. The future completes normally even if the proposal fails. Writes rejected
  /// in the meantime share the same proposal.
  private CompletableFuture<Void> raiseNoSpaceAlarm() {
    CompletableFuture<Void> raised = new CompletableFuture<>();
    CompletableFuture<Void> underWay = raisingAlarm.compareAndExchange(null, raised);
    if (underWay != null) {
      return underWay;
    }
    AlarmRequest alarm =
        AlarmRequest.newBuilder()
            .setAction(AlarmAction.ACTIVATE)
            .setMemberID(self.value())
            .setAlarm(AlarmType.NOSPACE)
            .build();
    submitForMember(
        LogCommand.newBuilder().setAlarm(alarm),
        ignored -> {
          raisingAlarm.set(null);
          raised.complete(null);
        });
    return raised;
  }

  /// The outcome of a proposal: the command's result, or a failure.
  public sealed interface Outcome {
    record Known(ApplyResult result) implements Outcome {}

    record Unanswered(ProposalFailure failure) implements Outcome {}
  }
}
