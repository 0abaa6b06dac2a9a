package io.kvorum.client;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientStreamTracer;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.StreamObserver;
import io.kvorum.client.ClientException.Outcome;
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
final class Calls {
  /// Maximum number of re-authentications per call. Users and roles can change between
  /// authentication and the call.
  private static final int MAX_LOGINS = 3;

  private final Resources resources;
  private final Duration timeout;

  Calls(Resources resources, Duration timeout) {
    this.resources = resources;
    this.timeout = timeout;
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

  <Q, R> CompletableFuture<R> read(MethodDescriptor<Q, R> method, Q request) {
    return new Call<>(method, request, Kind.READ).start();
  }

  <Q, R> CompletableFuture<R> readLocally(MethodDescriptor<Q, R> method, Q request) {
    return new Call<>(method, request, Kind.LOCAL_READ).start();
  }

  <Q, R> CompletableFuture<R> write(MethodDescriptor<Q, R> method, Q request) {
    return new Call<>(method, request, Kind.WRITE).start();
  }

  <Q, R> CompletableFuture<R> writeThenRead(MethodDescriptor<Q, R> method, Q request) {
    return new Call<>(method, request, Kind.WRITE_THEN_READ).start();
  }

  /// Executes a server-streaming read and collects all messages.
  <Q, R> CompletableFuture<List<R>> readAll(MethodDescriptor<Q, R> method, Q request) {
    List<R> messages = new ArrayList<>();
    return new LongAnswer<>(method, request, Kind.READ, messages::add)
        .start()
        .thenApply(last -> messages);
  }

  /// Executes a server-streaming read and passes each message to `receiver`. The next message is
  /// requested only after `receiver` returns. If it throws, the call fails with that exception as
  /// the cause.
  ///
  /// @return the last message
  <Q, R> CompletableFuture<R> readEachLocally(
      MethodDescriptor<Q, R> method, Q request, Consumer<R> receiver) {
    return new LongAnswer<>(method, request, Kind.LOCAL_READ, receiver).start();
  }

  private static Channel channel(Channel endpoint, Kind kind) {
    return kind == Kind.LOCAL_READ ? endpoint : Resources.requiringLeader(endpoint);
  }

  /// A server-streaming call. It is not retried, except once to re-authenticate.
  private final class LongAnswer<Q, R> {
    private final MethodDescriptor<Q, R> method;
    private final Q request;
    private final Kind kind;
    private final Consumer<R> receiver;
    private final CompletableFuture<R> result = new CompletableFuture<>();

    LongAnswer(MethodDescriptor<Q, R> method, Q request, Kind kind, Consumer<R> receiver) {
      this.method = method;
      this.request = request;
      this.kind = kind;
      this.receiver = receiver;
    }

    CompletableFuture<R> start() {
      attempt(true);
      return result;
    }

    private void attempt(boolean mayLogInAgain) {
      Channel endpoint = resources.endpoints().current();
      CallOptions options =
          resources.options().withDeadlineAfter(timeout.toNanos(), TimeUnit.NANOSECONDS);
      ClientCalls.asyncServerStreamingCall(
          channel(endpoint, kind).newCall(method, options),
          request,
          new StreamObserver<R>() {
            private @Nullable R last;

            @Override
            public void onNext(R message) {
              last = message;
              receiver.accept(message);
            }

            @Override
            public void onError(Throwable error) {
              Status status =
                  resources.endpoints().explained(endpoint, Status.fromThrowable(error));
              if (resources.wasLoggedOut(options, status) && mayLogInAgain && last == null) {
                attempt(false);
              } else {
                result.completeExceptionally(new ClientException(Outcome.NOT_DONE, status));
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
  private final class Call<Q, R> {
    private final MethodDescriptor<Q, R> method;
    private final Q request;
    private final Kind kind;
    private final long deadlineNanos = System.nanoTime() + timeout.toNanos();
    private final CompletableFuture<R> result = new CompletableFuture<>();
    private volatile @Nullable ClientCall<Q, R> running;
    private int tlsMistakes; // consecutive
    private int logins;

    Call(MethodDescriptor<Q, R> method, Q request, Kind kind) {
      this.method = method;
      this.request = request;
      this.kind = kind;
    }

    CompletableFuture<R> start() {
      var unused = result.whenComplete((answer, error) -> cancelIfGivenUp());
      attempt(0);
      return result;
    }

    private void attempt(int failures) {
      Channel endpoint = resources.endpoints().current();
      SendTracer tracer = new SendTracer();
      CallOptions options =
          resources
              .options()
              .withDeadlineAfter(deadlineNanos - System.nanoTime(), TimeUnit.NANOSECONDS)
              .withStreamTracerFactory(tracer);
      ClientCall<Q, R> call = channel(endpoint, kind).newCall(method, options);
      ClientCalls.asyncUnaryCall(
          call,
          request,
          new StreamObserver<R>() {
            private @Nullable R answer;

            @Override
            public void onNext(R message) {
              answer = message;
            }

            @Override
            public void onError(Throwable error) {
              Status status =
                  resources.endpoints().explained(endpoint, Status.fromThrowable(error));
              if (resources.wasLoggedOut(options, status) && ++logins <= MAX_LOGINS) {
                attempt(failures);
              } else {
                failed(endpoint, status, tracer.mayHaveArrived(status), failures + 1);
              }
            }

            @Override
            public void onCompleted() {
              resources.endpoints().answered();
              result.complete(answer);
            }
          });
      running = call;
      cancelIfGivenUp();
    }

    private void cancelIfGivenUp() {
      ClientCall<Q, R> call = running;
      if (result.isCancelled() && call != null) {
        call.cancel("canceled by the caller", null);
      }
    }

    private void failed(Channel endpoint, Status status, boolean mayHaveArrived, int failures) {
      if (Failures.isOfMember(status)) {
        resources.endpoints().leave(endpoint);
      }
      tlsMistakes = Failures.isOfTls(status) ? tlsMistakes + 1 : 0;
      Outcome outcome = mayHaveArrived ? outcomeOfSent(status) : Outcome.NOT_DONE;
      long delayNanos = resources.delayNanos(failures);
      if (outcome == Outcome.NOT_DONE
          && Failures.isTransient(status)
          && !resources.endpoints().isHopeless(tlsMistakes)
          && !result.isDone()
          && !resources.endpoints().isClosed()
          && System.nanoTime() + delayNanos < deadlineNanos) {
        var unused =
            resources
                .scheduler()
                .schedule(
                    () -> resources.executor().execute(() -> attempt(failures)),
                    delayNanos,
                    TimeUnit.NANOSECONDS);
      } else {
        result.completeExceptionally(new ClientException(outcome, status));
      }
    }

    private Outcome outcomeOfSent(Status status) {
      return switch (kind) {
        case READ, LOCAL_READ -> Outcome.NOT_DONE;
        case WRITE -> Failures.ofSentWrite(status);
        case WRITE_THEN_READ -> Failures.ofSentWriteThenRead(status);
      };
    }
  }

  /// Tracks whether the request was sent. An unsent request cannot have taken effect.
  private static final class SendTracer extends ClientStreamTracer.Factory {
    private volatile boolean isHandedOver;
    private volatile boolean isOnItsWay;

    /// Whether the server might have received the request of a failed attempt.
    ///
    /// If the connection closes before gRPC starts sending the call, the call fails with
    /// UNAVAILABLE. Any other code is inconclusive: a canceled call can lose its stream before it
    /// is notified that its headers were sent.
    boolean mayHaveArrived(Status failure) {
      return isHandedOver && (isOnItsWay || failure.getCode() != Status.Code.UNAVAILABLE);
    }

    @Override
    public ClientStreamTracer newClientStreamTracer(
        ClientStreamTracer.StreamInfo info, Metadata headers) {
      return new ClientStreamTracer() {
        @Override
        public void outboundMessage(int sequenceNumber) {
          isHandedOver = true;
        }

        @Override
        public void outboundHeaders() {
          isOnItsWay = true;
        }
      };
    }
  }
}
