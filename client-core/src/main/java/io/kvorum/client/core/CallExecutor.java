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
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Executes unary RPCs with failover. A call is retried on successive endpoints until it succeeds,
/// fails with a non-retryable error, or exceeds its deadline. A write is retried only if the
/// previous attempt is known to have had no effect.
final class CallExecutor {
  /// Maximum number of re-authentications per call. Users and roles can change between
  /// authentication and the call.
  private static final int MAX_REAUTHENTICATIONS = 3;

  private final ClientContext clientContext;
  private final Duration timeout;

  CallExecutor(ClientContext clientContext, Duration timeout) {
    this.clientContext = clientContext;
    this.timeout = timeout;
  }

  CallExecutor withTimeout(Duration newTimeout) {
    return new CallExecutor(clientContext, newTimeout);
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

  <ReqT, R> CompletableFuture<R> read(MethodDescriptor<ReqT, R> method, ReqT request) {
    return new UnaryCall<>(method, request, Kind.READ).start();
  }

  <ReqT, R> CompletableFuture<R> readLocally(MethodDescriptor<ReqT, R> method, ReqT request) {
    return new UnaryCall<>(method, request, Kind.LOCAL_READ).start();
  }

  <ReqT, R> CompletableFuture<R> write(MethodDescriptor<ReqT, R> method, ReqT request) {
    return new UnaryCall<>(method, request, Kind.WRITE).start();
  }

  <ReqT, R> CompletableFuture<R> writeThenRead(MethodDescriptor<ReqT, R> method, ReqT request) {
    return new UnaryCall<>(method, request, Kind.WRITE_THEN_READ).start();
  }

  /// Executes a server-streaming read and collects all messages.
  <ReqT, R> CompletableFuture<List<R>> readStream(MethodDescriptor<ReqT, R> method, ReqT request) {
    List<R> messages = new ArrayList<>();
    return new StreamingCall<>(method, request, Kind.READ, messages::add)
        .start()
        .thenApply(last -> messages);
  }

  /// Executes a server-streaming read and passes each message to `consumer`. The next message is
  /// requested only after `consumer` returns. If it throws, the call fails with that exception as
  /// the cause.
  ///
  /// @return the last message
  <ReqT, R> CompletableFuture<R> readStreamLocally(
      MethodDescriptor<ReqT, R> method, ReqT request, Consumer<R> consumer) {
    return new StreamingCall<>(method, request, Kind.LOCAL_READ, consumer).start();
  }

  private static Channel channel(Channel endpoint, Kind kind) {
    return kind == Kind.LOCAL_READ ? endpoint : ClientContext.withRequireLeader(endpoint);
  }

  /// A server-streaming call. It is not retried, except once to re-authenticate.
  private final class StreamingCall<ReqT, R> {
    private final MethodDescriptor<ReqT, R> method;
    private final ReqT request;
    private final Kind kind;
    private final Consumer<R> consumer;
    private final CompletableFuture<R> result = new CompletableFuture<>();

    StreamingCall(MethodDescriptor<ReqT, R> method, ReqT request, Kind kind, Consumer<R> consumer) {
      this.method = method;
      this.request = request;
      this.kind = kind;
      this.consumer = consumer;
    }

    CompletableFuture<R> start() {
      attempt(true);
      return result;
    }

    private void attempt(boolean canReauthenticate) {
      Channel endpoint = clientContext.endpointPool().current();
      CallOptions options =
          clientContext
              .callOptions()
              .withExecutor(clientContext.executor())
              .withDeadlineAfter(timeout.toNanos(), TimeUnit.NANOSECONDS);
      ClientCalls.asyncServerStreamingCall(
          channel(endpoint, kind).newCall(method, options),
          request,
          new StreamObserver<R>() {
            private @Nullable R last;

            @Override
            public void onNext(R message) {
              last = message;
              consumer.accept(message);
            }

            @Override
            public void onError(Throwable error) {
              Status status =
                  clientContext
                      .endpointPool()
                      .translateStatus(endpoint, StatusClassifier.statusOf(error));
              if (clientContext.invalidateIfStaleToken(options, status)
                  && canReauthenticate
                  && last == null) {
                attempt(false);
              } else {
                result.completeExceptionally(new RpcException(Outcome.NOT_APPLIED, status));
              }
            }

            @Override
            public void onCompleted() {
              result.complete(last);
            }
          });
    }
  }

  /// A unary call and its retries. Attempts never overlap.
  private final class UnaryCall<ReqT, R> {
    private final MethodDescriptor<ReqT, R> method;
    private final ReqT request;
    private final Kind kind;
    private final long deadlineNanos = System.nanoTime() + timeout.toNanos();
    private final CompletableFuture<R> result = new CompletableFuture<>();
    private volatile @Nullable ClientCall<ReqT, R> currentAttempt;
    private int tlsFailures; // consecutive
    private int reauthentications;

    UnaryCall(MethodDescriptor<ReqT, R> method, ReqT request, Kind kind) {
      this.method = method;
      this.request = request;
      this.kind = kind;
    }

    CompletableFuture<R> start() {
      var unused = result.whenComplete((response, error) -> propagateCancellation());
      attempt(0);
      return result;
    }

    private void attempt(int failures) {
      Channel endpoint = clientContext.endpointPool().current();
      SendTracer tracer = new SendTracer();
      CallOptions options =
          clientContext
              .callOptions()
              .withDeadlineAfter(deadlineNanos - System.nanoTime(), TimeUnit.NANOSECONDS)
              .withStreamTracerFactory(tracer);
      ClientCall<ReqT, R> call = channel(endpoint, kind).newCall(method, options);
      ClientCalls.asyncUnaryCall(
          call,
          request,
          new StreamObserver<R>() {
            private @Nullable R response;

            @Override
            public void onNext(R message) {
              response = message;
            }

            @Override
            public void onError(Throwable error) {
              Status status =
                  clientContext
                      .endpointPool()
                      .translateStatus(endpoint, StatusClassifier.statusOf(error));
              if (clientContext.invalidateIfStaleToken(options, status)
                  && ++reauthentications <= MAX_REAUTHENTICATIONS) {
                attempt(failures);
              } else {
                onAttemptFailed(endpoint, status, tracer.mayHaveBeenSent(status), failures + 1);
              }
            }

            @Override
            public void onCompleted() {
              clientContext.endpointPool().recordSuccess();
              clientContext.executor().execute(() -> result.complete(response));
            }
          });
      currentAttempt = call;
      propagateCancellation();
    }

    private void propagateCancellation() {
      ClientCall<ReqT, R> call = currentAttempt;
      if (result.isCancelled() && call != null) {
        call.cancel("canceled by the caller", null);
      }
    }

    private void onAttemptFailed(
        Channel endpoint, Status status, boolean mayHaveBeenSent, int failures) {
      if (StatusClassifier.isMemberFailure(status)) {
        clientContext.endpointPool().failOver(endpoint);
      }
      tlsFailures = StatusClassifier.isTlsFailure(status) ? tlsFailures + 1 : 0;
      Outcome outcome = mayHaveBeenSent ? outcomeIfSent(status) : Outcome.NOT_APPLIED;
      long delayNanos = clientContext.backoffNanos(failures);
      if (outcome == Outcome.NOT_APPLIED
          && StatusClassifier.isTransient(status)
          && !clientContext.endpointPool().shouldFailFast(tlsFailures)
          && !result.isDone()
          && !clientContext.endpointPool().isClosed()
          && System.nanoTime() + delayNanos < deadlineNanos) {
        var unused =
            clientContext
                .scheduler()
                .schedule(() -> attempt(failures), delayNanos, TimeUnit.NANOSECONDS);
      } else {
        RpcException failure = new RpcException(outcome, status);
        clientContext.executor().execute(() -> result.completeExceptionally(failure));
      }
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
