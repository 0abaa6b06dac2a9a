package io.kvorum.client.core;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientStreamTracer;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.StreamObserver;
import io.kvorum.client.core.RpcException.Outcome;
import io.kvorum.proto.etcd.MaintenanceGrpc;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Executes unary RPCs with failover. A call is retried on successive endpoints until it succeeds,
/// fails with a non-retryable error, or exceeds its deadline. A write is retried only if the
/// previous attempt is known to have had no effect. A call that the caller has abandoned
/// ([RpcFuture]) is canceled and never retried.
///
/// A member that hangs reports no error. Therefore, if another member is available, a read waits
/// for only half of its timeout before it fails over.
public final class CallExecutor {
  /// Effectively infinite, yet small enough to convert to nanoseconds.
  public static final Duration NO_TIMEOUT = Duration.ofDays(36_500);

  /// Maximum number of re-authentications per call. Users and roles can change between
  /// authentication and the call.
  private static final int MAX_REAUTHENTICATIONS = 3;

  private final ClientContext clientContext;
  private final EndpointPool pool;
  private final Duration timeout;

  CallExecutor(ClientContext clientContext, Duration timeout) {
    this.clientContext = clientContext;
    this.pool = clientContext.endpointPool();
    this.timeout = timeout;
  }

  public CallExecutor withTimeout(Duration newTimeout) {
    return new CallExecutor(clientContext, newTimeout);
  }

  public CallExecutor withoutToken() {
    return new CallExecutor(clientContext.withoutToken(), timeout);
  }

  /// Returns whether the member that would get the next call is known to work.
  public boolean isMemberAvailable() {
    return pool.current().isAvailable();
  }

  private enum Kind {
    READ,
    /// A read that a member can serve without a leader.
    LOCAL_READ,
    WRITE,
    /// A write whose response contains key-values. The server can fail to read them after applying
    /// the write.
    WRITE_THEN_READ
  }

  public <ReqT, R> CompletableFuture<R> read(MethodDescriptor<ReqT, R> method, ReqT request) {
    return new UnaryCall<>(method, request, Kind.READ).start();
  }

  public <ReqT, R> CompletableFuture<R> readLocally(
      MethodDescriptor<ReqT, R> method, ReqT request) {
    return new UnaryCall<>(method, request, Kind.LOCAL_READ).start();
  }

  public <ReqT, R> CompletableFuture<R> write(MethodDescriptor<ReqT, R> method, ReqT request) {
    return new UnaryCall<>(method, request, Kind.WRITE).start();
  }

  public <ReqT, R> CompletableFuture<R> writeThenRead(
      MethodDescriptor<ReqT, R> method, ReqT request) {
    return new UnaryCall<>(method, request, Kind.WRITE_THEN_READ).start();
  }

  /// Executes a server-streaming read and passes each message to `consumer`. The next message is
  /// requested only after `consumer` returns. If it throws, the call fails with that exception as
  /// the cause.
  ///
  /// @return the last message
  public <ReqT, R> CompletableFuture<R> readStream(
      MethodDescriptor<ReqT, R> method, ReqT request, Consumer<R> consumer) {
    return new StreamingCall<>(method, request, Kind.READ, consumer).start();
  }

  /// Like [#readStream], for a read that a member can serve without a leader.
  <ReqT, R> CompletableFuture<R> readStreamLocally(
      MethodDescriptor<ReqT, R> method, ReqT request, Consumer<R> consumer) {
    return new StreamingCall<>(method, request, Kind.LOCAL_READ, consumer).start();
  }

  /// Like [#readStream], for a call that writes. Its outcome is unknown after any failure.
  public <ReqT, R> CompletableFuture<R> writeStream(
      MethodDescriptor<ReqT, R> method, ReqT request, Consumer<R> consumer) {
    return new StreamingCall<>(method, request, Kind.WRITE, consumer).start();
  }

  private MemberConnection choose(Kind kind) {
    return kind == Kind.LOCAL_READ ? pool.current() : pool.any();
  }

  private static Channel channel(MemberConnection connection, Kind kind) {
    return kind == Kind.LOCAL_READ ? connection.channel() : connection.leaderChannel();
  }

  private CallOptions options(MemberConnection connection, long timeoutNanos) {
    return clientContext
        .callOptions(connection)
        .withDeadlineAfter(timeoutNanos, TimeUnit.NANOSECONDS);
  }

  /// A server-streaming call. It is not retried, except once to re-authenticate. Its consumer may
  /// block, so its callbacks run on the client's executor.
  private final class StreamingCall<ReqT, R> {
    private final MethodDescriptor<ReqT, R> method;
    private final ReqT request;
    private final Kind kind;
    private final Consumer<R> consumer;
    private final CallLifecycle<R> call;

    StreamingCall(MethodDescriptor<ReqT, R> method, ReqT request, Kind kind, Consumer<R> consumer) {
      this.method = method;
      this.request = request;
      this.kind = kind;
      this.consumer = consumer;
      this.call = new CallLifecycle<>(clientContext, method, timeout);
    }

    CompletableFuture<R> start() {
      attempt(0);
      return call.result();
    }

    private void attempt(int number) {
      if (call.hasEnded()) {
        return;
      }
      MemberConnection connection = choose(kind);
      CallOptions options =
          options(connection, call.remainingNanos()).withExecutor(clientContext.executor());
      Channel channel =
          method.equals(MaintenanceGrpc.getSnapshotMethod())
              ? connection.backupChannel()
              : channel(connection, kind);
      ClientCall<ReqT, R> attempt = call.withMetadata(channel).newCall(method, options);
      ClientCalls.asyncServerStreamingCall(
          attempt,
          request,
          new StreamObserver<R>() {
            private @Nullable R last;

            @Override
            public void onNext(R message) {
              if (!call.hasEnded()) {
                last = message;
                consumer.accept(message);
              }
            }

            @Override
            public void onError(Throwable error) {
              Status status = pool.statusOf(connection, error);
              if (clientContext.invalidateIfStaleToken(options, status)
                  && number == 0
                  && last == null) {
                attempt(1);
              } else {
                Outcome outcome = kind == Kind.WRITE ? Outcome.UNKNOWN : Outcome.NOT_APPLIED;
                call.fail(new RpcException(outcome, status));
              }
            }

            @Override
            public void onCompleted() {
              call.succeed(last);
            }
          });
      call.onAttemptStarted(number, attempt);
    }
  }

  /// A unary call and its retries. Attempts never overlap.
  private final class UnaryCall<ReqT, R> {
    private final MethodDescriptor<ReqT, R> method;
    private final ReqT request;
    private final Kind kind;
    private final CallLifecycle<R> call;
    private int failures;
    private int tlsFailures; // consecutive
    private int reauthentications;
    private boolean savesTimeForRetry; // the current attempt ends before the call's deadline
    private boolean hasTimedOut;
    private @Nullable Status retriedStatus; // null until an attempt has failed

    UnaryCall(MethodDescriptor<ReqT, R> method, ReqT request, Kind kind) {
      this.method = method;
      this.request = request;
      this.kind = kind;
      this.call = new CallLifecycle<>(clientContext, method, timeout);
    }

    CompletableFuture<R> start() {
      attempt();
      return call.result();
    }

    private void attempt() {
      if (call.hasEnded()) {
        return;
      }
      MemberConnection connection = choose(kind);
      int number = failures + reauthentications;
      SendTracer tracer = new SendTracer();
      savesTimeForRetry = isRead() && !hasTimedOut && pool.hasAlternativeTo(connection);
      long timeoutNanos = savesTimeForRetry ? call.remainingNanos() / 2 : call.remainingNanos();
      CallOptions options = options(connection, timeoutNanos).withStreamTracerFactory(tracer);
      ClientCall<ReqT, R> attempt =
          call.withMetadata(channel(connection, kind)).newCall(method, options);
      connection.outstandingCalls().incrementAndGet();
      ClientCalls.asyncUnaryCall(
          attempt,
          request,
          new StreamObserver<R>() {
            private @Nullable R response;

            @Override
            public void onNext(R message) {
              response = message;
            }

            @Override
            public void onError(Throwable error) {
              connection.outstandingCalls().decrementAndGet();
              Status status = pool.statusOf(connection, error);
              if (clientContext.invalidateIfStaleToken(options, status)
                  && ++reauthentications <= MAX_REAUTHENTICATIONS) {
                retryAfter(0);
              } else {
                onAttemptFailed(connection, status, tracer.mayHaveBeenSent(status));
              }
            }

            @Override
            public void onCompleted() {
              connection.outstandingCalls().decrementAndGet();
              pool.recordSuccess(connection);
              call.succeed(response);
            }
          });
      call.onAttemptStarted(number, attempt);
    }

    private void onAttemptFailed(
        MemberConnection connection, Status status, boolean mayHaveBeenSent) {
      if (StatusClassifier.isMemberFailure(status)) {
        pool.failOver(connection);
      }
      tlsFailures = StatusClassifier.isTlsFailure(status) ? tlsFailures + 1 : 0;
      Outcome outcome = mayHaveBeenSent ? outcomeIfSent(status) : Outcome.NOT_APPLIED;
      boolean timedOutEarly =
          savesTimeForRetry && status.getCode() == Status.Code.DEADLINE_EXCEEDED;
      hasTimedOut |= timedOutEarly;
      long delayNanos = clientContext.backoffNanos(++failures);
      if (outcome == Outcome.NOT_APPLIED
          && (StatusClassifier.isTransient(status) || timedOutEarly)
          && !pool.shouldFailFast(tlsFailures)
          && !pool.isClosed()
          && delayNanos < call.remainingNanos()) {
        retriedStatus = status;
        retryAfter(delayNanos);
      } else if (retriedStatus != null
          && !mayHaveBeenSent
          && status.getCode() == Status.Code.DEADLINE_EXCEEDED) {
        // A retry that has run out of time while connecting would hide the cause.
        call.fail(new RpcException(outcome, retriedStatus));
      } else {
        call.fail(new RpcException(outcome, status));
      }
    }

    private boolean isRead() {
      return kind == Kind.READ || kind == Kind.LOCAL_READ;
    }

    private void retryAfter(long delayNanos) {
      var unused =
          clientContext.scheduler().schedule(this::attempt, delayNanos, TimeUnit.NANOSECONDS);
    }

    private Outcome outcomeIfSent(Status status) {
      return switch (kind) {
        case READ, LOCAL_READ -> Outcome.NOT_APPLIED;
        case WRITE -> StatusClassifier.writeOutcome(status);
        case WRITE_THEN_READ -> StatusClassifier.writeThenReadOutcome(status);
      };
    }
  }

  /// Tracks whether the request was sent. An unsent request cannot have taken effect.
  private static final class SendTracer extends ClientStreamTracer.Factory {
    private volatile boolean messageQueued;
    private volatile boolean headersSent;

    /// Whether the server might have received the request despite the failure.
    ///
    /// If the connection closes before gRPC starts sending the call, the call fails with
    /// UNAVAILABLE. Any other code is inconclusive: a canceled call's stream can be closed before
    /// the tracer is notified that the headers were sent.
    boolean mayHaveBeenSent(Status failure) {
      return messageQueued && (headersSent || failure.getCode() != Status.Code.UNAVAILABLE);
    }

    @Override
    public ClientStreamTracer newClientStreamTracer(
        ClientStreamTracer.StreamInfo info, Metadata headers) {
      return new ClientStreamTracer() {
        @Override
        public void outboundMessage(int sequenceNumber) {
          messageQueued = true;
        }

        @Override
        public void outboundHeaders() {
          headersSent = true;
        }
      };
    }
  }
}
