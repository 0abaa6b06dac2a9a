package io.kvorum.server.pipeline;

import com.google.protobuf.ByteString;
import com.google.protobuf.Empty;
import com.google.protobuf.MessageLite;
import io.grpc.Context;
import io.grpc.Contexts;
import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.Status;
import io.kvorum.lease.LeaseId;
import io.kvorum.mvcc.KeyRange;
import io.kvorum.proto.etcd.LeaseKeepAliveRequest;
import io.kvorum.proto.etcd.RangeRequest;
import io.kvorum.proto.etcd.WatchRequest;
import io.kvorum.replica.auth.RequiredAccess;
import io.kvorum.replica.command.ApplyResult;
import io.kvorum.replica.command.AuthError;
import io.kvorum.replica.command.Principal;
import io.kvorum.replica.proposal.ProposalFailure;
import io.kvorum.replica.proto.command.LogCommand;
import io.kvorum.server.admission.CallAccount;
import io.kvorum.server.audit.AuditLog;
import io.kvorum.server.audit.AuditRecord;
import io.kvorum.server.audit.AuditRecord.Result;
import io.kvorum.server.pipeline.RequestMarshaller.Decoded;
import io.kvorum.server.pipeline.WriteExecutor.Outcome;
import io.kvorum.server.rpc.AuditPolicy;
import io.kvorum.server.rpc.RpcTable;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;

/// Reports one call to the audit log, according to its [AuditPolicy].
///
/// A write is recorded when its proposal completes, not when the call does. A client therefore
/// cannot hide a write by canceling the call, and the writes that a lock or a rollback makes are
/// recorded like any other. Thread-safe.
final class AuditedCall {
  private static final Context.Key<AuditedCall> CURRENT = Context.key("kvorum-audited-call");
  private static final MessageLite NO_REQUEST = Empty.getDefaultInstance();
  private static final ByteString UNBOUNDED = ByteString.copyFrom(new byte[1]);

  private final AuditLog log;
  private final String method;
  private final RpcTable.Row row;
  private final Optional<String> user;
  private final String address = CallAccount.current().connection().activity().address();
  private final AtomicBoolean isFinished = new AtomicBoolean();
  private volatile MessageLite request = NO_REQUEST;
  private volatile boolean hasProposed;
  private volatile boolean hasRecordedDenial;

  private AuditedCall(AuditLog log, String method, RpcTable.Row row, Optional<String> user) {
    this.log = log;
    this.method = method;
    this.row = row;
    this.user = user;
  }

  /// Returns a handler that audits the calls to `next`. The user is determined on arrival, because
  /// the token of a long call can expire.
  static <ReqT, RespT> ServerCallHandler<Decoded<ReqT>, RespT> intercept(
      ServerCallHandler<Decoded<ReqT>, RespT> next,
      RpcTable.Row row,
      AuditLog log,
      AccessControl access) {
    return (call, headers) -> {
      String method = call.getMethodDescriptor().getFullMethodName();
      return new AuditedCall(log, method, row, access.principal().flatMap(AuditedCall::userName))
          .start(call, headers, next);
    };
  }

  /// Returns the current call, or empty if the audit log is disabled.
  static Optional<AuditedCall> current() {
    return Optional.ofNullable(CURRENT.get());
  }

  private <ReqT, RespT> ServerCall.Listener<Decoded<ReqT>> start(
      ServerCall<Decoded<ReqT>, RespT> call,
      Metadata headers,
      ServerCallHandler<Decoded<ReqT>, RespT> next) {
    ServerCall<Decoded<ReqT>, RespT> observed =
        new SimpleForwardingServerCall<>(call) {
          @Override
          public void close(Status status, Metadata trailers) {
            finish(status.isOk() ? new Result.Succeeded() : toResult(status));
            super.close(status, trailers);
          }
        };
    Context context = Context.current().withValue(CURRENT, this);
    return new SimpleForwardingServerCallListener<>(
        Contexts.interceptCall(context, observed, headers, next)) {
      @Override
      public void onMessage(Decoded<ReqT> message) {
        if (message instanceof Decoded.Message<ReqT> decoded
            && decoded.message() instanceof MessageLite received) {
          onRequest(received);
        }
        super.onMessage(message);
      }

      @Override
      public void onCancel() {
        finish(new Result.Canceled());
        super.onCancel();
      }
    };
  }

  /// Retains the first request. A watch request can be large, and is not charged to the call.
  private void onRequest(MessageLite received) {
    if (request.equals(NO_REQUEST) && !(received instanceof WatchRequest)) {
      request = received;
    }
  }

  private void finish(Result result) {
    if (isFinished.compareAndSet(false, true) && shouldRecord(result)) {
      log.append(toRecord(user, request, result));
    }
  }

  private boolean shouldRecord(Result result) {
    boolean isNewDenial = result instanceof Result.Denied && !hasRecordedDenial;
    if (request.equals(NO_REQUEST)) {
      return isNewDenial;
    }
    return switch (AuditPolicy.of(row, request)) {
      case IF_DENIED -> isNewDenial;
      case ALWAYS -> isNewDenial || !hasProposed;
      case WITH_WRITES -> true;
    };
  }

  /// Returns a callback that records the outcome of a proposal and then passes it to `next`.
  Consumer<Outcome> recordProposal(
      Principal principal, LogCommand.Builder command, Consumer<Outcome> next) {
    if (principal instanceof Principal.ProposingMember && !command.hasTxn()) {
      return next; // a token or an alarm, which the client did not ask to write
    }
    if (command.hasAlarm() && AuditPolicy.of(row, request) == AuditPolicy.IF_DENIED) {
      return next;
    }
    hasProposed = true;
    AuditLog.PendingRecord pending =
        log.expect(
            toRecord(
                userName(principal).or(() -> user),
                subject(command),
                new Result.Unknown(describe(GrpcErrors.STOPPED))));
    return outcome -> {
      Result result = toResult(outcome);
      if (result instanceof Result.Denied) {
        hasRecordedDenial = true;
      }
      pending.complete(result);
      next.accept(outcome);
    };
  }

  /// Returns the request to record for a command. A write to keys or a lease grant is taken from
  /// the command, because it can differ from the client's request. For example, a `Lock` call
  /// proposes a transaction.
  private MessageLite subject(LogCommand.Builder command) {
    return switch (command.getCommandCase()) {
      case PUT -> command.getPut();
      case DELETE_RANGE -> command.getDeleteRange();
      case TXN -> command.getTxn();
      case LEASE_GRANT -> command.getLeaseGrant();
      default -> request;
    };
  }

  /// Records that a stream may not read a range.
  void recordDenial(KeyRange range, AuthError error) {
    ByteString end = range.isSingleKey() ? ByteString.EMPTY : range.end().orElse(UNBOUNDED);
    recordDenial(RangeRequest.newBuilder().setKey(range.start()).setRangeEnd(end).build(), error);
  }

  /// Records that a stream may not renew leases.
  void recordDenial(RequiredAccess.Leases access, AuthError error) {
    for (LeaseId lease : access.leases()) {
      recordDenial(LeaseKeepAliveRequest.newBuilder().setID(lease.value()).build(), error);
    }
  }

  private void recordDenial(MessageLite denied, AuthError error) {
    hasRecordedDenial = true;
    Result result = new Result.Denied(describe(GrpcErrors.toStatus(error)));
    log.append(toRecord(user, denied, result));
  }

  private AuditRecord toRecord(Optional<String> principal, MessageLite subject, Result result) {
    return new AuditRecord(
        method, principal, address, subject, row.details().apply(subject), result);
  }

  private static Optional<String> userName(Principal principal) {
    return principal instanceof Principal.User user ? Optional.of(user.name()) : Optional.empty();
  }

  private static Result toResult(Outcome outcome) {
    return switch (outcome) {
      case Outcome.Completed(ApplyResult.Applied applied) -> new Result.Applied(applied);
      case Outcome.Completed(ApplyResult.Rejected(var rejection)) ->
          toResult(GrpcErrors.toStatus(rejection));
      case Outcome.Failed(ProposalFailure.NotApplied failure) ->
          toResult(GrpcErrors.toStatus(failure));
      case Outcome.Failed(ProposalFailure.Indeterminate failure) ->
          new Result.Unknown(describe(GrpcErrors.toStatus(failure)));
    };
  }

  private static Result toResult(Status failure) {
    return GrpcErrors.isDenial(failure)
        ? new Result.Denied(describe(failure))
        : new Result.Failed(describe(failure));
  }

  /// Returns etcd's message, or else the status code. Other messages can quote the request, such as
  /// the pattern of a search.
  private static String describe(Status failure) {
    String message = Objects.requireNonNullElse(failure.getDescription(), "");
    return message.startsWith("etcdserver: ") ? message : failure.getCode().name();
  }
}
