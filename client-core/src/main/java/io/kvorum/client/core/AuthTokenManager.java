package io.kvorum.client.core;

import io.grpc.CallCredentials;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.Context;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.StatusException;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.StreamObserver;
import io.kvorum.proto.etcd.AuthGrpc;
import io.kvorum.proto.etcd.AuthenticateRequest;
import io.kvorum.proto.etcd.AuthenticateResponse;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Supplies the auth token for calls, either one provided by the application or one obtained with a
/// user name and password. All calls share one [TokenCredentials] until the servers reject its
/// token. Thread-safe.
final class AuthTokenManager {
  private static final Metadata.Key<String> TOKEN_HEADER =
      Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER);

  private static final CallOptions.Key<Channel> CHANNEL = CallOptions.Key.create("channel");

  /// Timeout for the Authenticate RPC. Shorter than most call timeouts, so that a call can still
  /// fail over if this endpoint is unresponsive.
  private static final long TIMEOUT_SECONDS = 4;

  private final Identity identity;
  private final AtomicReference<TokenCredentials> current =
      new AtomicReference<>(new TokenCredentials());

  /// The user's credentials.
  interface Identity {
    /// A token whose expiry is unknown to the client.
    record Token(String value) implements Identity {
      @Override
      public String toString() {
        return "a token"; // keeps the token out of logs
      }
    }

    /// A user name and password, which can be exchanged for a new token at any time.
    record Password(String user, Supplier<String> password) implements Identity {
      AuthenticateRequest request() {
        return AuthenticateRequest.newBuilder().setName(user).setPassword(password.get()).build();
      }

      @Override
      public String toString() {
        return "a password";
      }
    }
  }

  AuthTokenManager(Identity identity) {
    this.identity = identity;
  }

  /// Returns the options for a new call. If the call needs a new token, it authenticates on its own
  /// `channel`, so that a failure is attributed to the right member.
  CallOptions callOptions(Channel channel) {
    return withCredentials(CallOptions.DEFAULT, channel);
  }

  private CallOptions withCredentials(CallOptions options, Channel channel) {
    return options.withCallCredentials(current.get()).withOption(CHANNEL, channel);
  }

  /// Returns an interceptor that adds the token to every call. It does not renew a rejected one.
  ClientInterceptor interceptor() {
    return new ClientInterceptor() {
      @Override
      public <Q, R> ClientCall<Q, R> interceptCall(
          MethodDescriptor<Q, R> method, CallOptions options, Channel next) {
        return next.newCall(method, withCredentials(options, next));
      }
    };
  }

  /// Invalidates credentials that a server rejected, so that the next call re-authenticates.
  ///
  /// @return whether re-authentication is possible
  boolean invalidate(@Nullable CallCredentials rejected) {
    if (rejected instanceof TokenCredentials stale) {
      current.compareAndSet(stale, new TokenCredentials());
    }
    return identity instanceof Identity.Password;
  }

  /// Fetches a token on first use. Concurrent calls wait for the same token.
  private final class TokenCredentials extends CallCredentials
      implements StreamObserver<AuthenticateResponse> {
    private final AtomicBoolean started = new AtomicBoolean();
    private final CompletableFuture<Metadata> headers = new CompletableFuture<>();

    @Override
    public void applyRequestMetadata(RequestInfo call, Executor executor, MetadataApplier applier) {
      if (started.compareAndSet(false, true)) {
        fetchToken(call.getCallOptions().getOption(CHANNEL), executor);
      }
      var unused =
          headers.whenComplete((token, failure) -> {
            if (failure == null) {
              applier.apply(token);
            } else {
              applier.fail(Status.fromThrowable(failure));
            }
          });
    }

    /// @param executor for work that can block
    private void fetchToken(Channel channel, Executor executor) {
      if (identity instanceof Identity.Token token) {
        setToken(token.value());
      } else if (identity instanceof Identity.Password password) {
        executor.execute(() -> authenticate(channel, password));
      }
    }

    private void authenticate(Channel channel, Identity.Password password) {
      AuthenticateRequest request;
      try {
        request = password.request();
      } catch (Throwable e) { // whatever the application throws, the calls must not wait for ever
        onError(
            Status.UNAUTHENTICATED.withDescription("cannot get the password: " + e).asException());
        return;
      }
      CallOptions options =
          CallOptions.DEFAULT.withDeadlineAfter(TIMEOUT_SECONDS, TimeUnit.SECONDS);
      // Detach from the triggering call, so that its cancellation does not propagate.
      Context.ROOT.run(() ->
          ClientCalls.asyncUnaryCall(
              channel.newCall(AuthGrpc.getAuthenticateMethod(), options), request, this));
    }

    private void setToken(String token) {
      Metadata metadata = new Metadata();
      metadata.put(TOKEN_HEADER, token);
      headers.complete(metadata);
    }

    @Override
    public void onNext(AuthenticateResponse response) {
      setToken(response.getToken());
    }

    @Override
    public void onError(Throwable error) {
      Status status = StatusClassifier.statusOf(error);
      if (StatusClassifier.isAuthDisabled(status)) {
        headers.complete(new Metadata());
      } else {
        var unused = invalidate(this);
        headers.completeExceptionally(
            new StatusException(StatusClassifier.fromAuthFailure(status)));
      }
    }

    @Override
    public void onCompleted() {}
  }
}
