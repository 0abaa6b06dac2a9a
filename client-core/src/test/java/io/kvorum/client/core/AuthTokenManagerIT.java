package io.kvorum.client.core;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import io.grpc.Context;
import io.grpc.Contexts;
import io.grpc.Metadata;
import io.grpc.Server;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.StreamObserver;
import io.kvorum.client.core.RpcException.Outcome;
import io.kvorum.proto.etcd.AuthGrpc;
import io.kvorum.proto.etcd.AuthenticateRequest;
import io.kvorum.proto.etcd.AuthenticateResponse;
import io.kvorum.proto.etcd.KVGrpc;
import io.kvorum.proto.etcd.PutRequest;
import io.kvorum.proto.etcd.PutResponse;
import io.kvorum.proto.etcd.WatchGrpc;
import io.kvorum.proto.etcd.WatchRequest;
import io.kvorum.proto.etcd.WatchResponse;
import io.kvorum.proto.mvcc.Event;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/// The client authenticates automatically, and again when its token becomes invalid.
class AuthTokenManagerIT {
  private AuthServer server;
  private RpcClient client;

  @BeforeEach
  void start() throws IOException {
    server = new AuthServer();
    client = clientWith("letmein");
  }

  @AfterEach
  void stop() {
    client.close();
    server.close();
  }

  private RpcClient clientWith(String password) {
    return RpcClient.builder(server.endpoint())
        .credentials("alice", password)
        .allowPlaintextCredentials()
        .build();
  }

  private void put() {
    client.kv().put("k", "v").join();
  }

  @Test
  void sequentialCalls_authenticateOnce() {
    put();
    put();

    assertThat(server.authentications).hasValue(1);
    assertThat(server.tokens).containsExactly("token-1", "token-1");
  }

  @Test
  void token_invalidated_isRefreshed() {
    put();
    server.valid = "token-2";

    put();

    assertThat(server.authentications).hasValue(2);
    assertThat(server.tokens).containsExactly("token-1", "token-1", "token-2");
  }

  @Test
  void applicationSuppliedToken_invalidated_failsCall() {
    try (RpcClient fixed =
        RpcClient.builder(server.endpoint()).token("token-1").allowPlaintextCredentials().build()) {
      fixed.kv().put("k", "v").join();
      server.valid = "token-2";

      assertThatThrownBy(() -> fixed.kv().put("k", "v").join())
          .hasMessageContaining("invalid auth token");
    }
    assertThat(server.authentications).hasValue(0);
  }

  @Test
  void wrongPassword_failsFast() {
    try (RpcClient wrong = clientWith("guess")) {
      CompletionException failure =
          catchThrowableOfType(CompletionException.class, () -> wrong.kv().put("k", "v").join());

      RpcException reason = (RpcException) Objects.requireNonNull(failure.getCause());
      assertThat(reason.code()).isEqualTo(Status.Code.UNAUTHENTICATED);
      assertThat(reason).hasMessageContaining("authentication failed");
      assertThat(reason.outcome()).isEqualTo(Outcome.NOT_APPLIED);
    }
  }

  @Test
  void authDisabled_callsHaveNoToken() {
    server.authEnabled = false;

    put();

    assertThat(server.tokens).containsExactly("none");
  }

  @Test
  void passwordWithoutTls_notAllowed_isRejected() {
    assertThatThrownBy(() -> RpcClient.builder(server.endpoint()).credentials("alice", "a").build())
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining("password");
    assertThat(server.authentications).hasValue(0);
  }

  /// Servers reject a watch with a response rather than by closing the stream.
  @Test
  void watch_tokenInvalidated_isCreatedOnNewStream() throws Exception {
    put();
    server.valid = "token-2";

    try (ClientWatcher watcher = client.watch().watch(WatchSpec.of("k"), new NoopListener())) {
      assertThat(watcher.created().get(20, TimeUnit.SECONDS)).isEqualTo(9);
    }

    assertThat(server.authentications).hasValue(2);
  }

  /// Ignores all events.
  private static final class NoopListener implements WatchObserver {
    @Override
    public void onEvents(List<Event> events) {}

    @Override
    public void onError(RpcException reason) {}
  }

  /// Accepts a single token. The password is `letmein`.
  private static final class AuthServer implements AutoCloseable {
    private static final Metadata.Key<String> TOKEN =
        Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER);
    private static final Context.Key<String> REQUEST_TOKEN = Context.key("token");

    final AtomicInteger authentications = new AtomicInteger();

    /// The token sent with each put.
    final List<String> tokens = new CopyOnWriteArrayList<>();

    volatile boolean authEnabled = true;
    volatile String valid = "token-1";
    private final Server server;

    AuthServer() throws IOException {
      server =
          NettyServerBuilder.forAddress(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
              .intercept(new TokenInterceptor())
              .addService(new FakeAuthService())
              .addService(new FakeKvService())
              .addService(new FakeWatchService())
              .build()
              .start();
    }

    String endpoint() {
      return "127.0.0.1:" + server.getPort();
    }

    @Override
    public void close() {
      server.shutdownNow();
    }

    private static final class TokenInterceptor implements ServerInterceptor {
      @Override
      public <ReqT, R> ServerCall.Listener<ReqT> interceptCall(
          ServerCall<ReqT, R> call, Metadata headers, ServerCallHandler<ReqT, R> next) {
        String token = headers.get(TOKEN);
        return Contexts.interceptCall(
            Context.current().withValue(REQUEST_TOKEN, token == null ? "none" : token),
            call,
            headers,
            next);
      }
    }

    private final class FakeAuthService extends AuthGrpc.AuthImplBase {
      @Override
      public void authenticate(
          AuthenticateRequest request, StreamObserver<AuthenticateResponse> observer) {
        if (!authEnabled) {
          observer.onError(
              Status.FAILED_PRECONDITION
                  .withDescription("etcdserver: authentication is not enabled")
                  .asRuntimeException());
        } else if (!request.getPassword().equals("letmein")) {
          observer.onError(
              Status.INVALID_ARGUMENT
                  .withDescription("etcdserver: authentication failed, invalid user ID or password")
                  .asRuntimeException());
        } else {
          String token = "token-" + authentications.incrementAndGet();
          observer.onNext(AuthenticateResponse.newBuilder().setToken(token).build());
          observer.onCompleted();
        }
      }
    }

    private final class FakeKvService extends KVGrpc.KVImplBase {
      @Override
      public void put(PutRequest request, StreamObserver<PutResponse> observer) {
        tokens.add(REQUEST_TOKEN.get());
        if (authEnabled && !valid.equals(REQUEST_TOKEN.get())) {
          observer.onError(
              Status.UNAUTHENTICATED
                  .withDescription("etcdserver: invalid auth token")
                  .asRuntimeException());
        } else {
          observer.onNext(PutResponse.getDefaultInstance());
          observer.onCompleted();
        }
      }
    }

    private final class FakeWatchService extends WatchGrpc.WatchImplBase {
      @Override
      public StreamObserver<WatchRequest> watch(StreamObserver<WatchResponse> responses) {
        boolean isValid = valid.equals(REQUEST_TOKEN.get());
        return new StreamObserver<>() {
          @Override
          public void onNext(WatchRequest request) {
            WatchResponse.Builder response = WatchResponse.newBuilder().setCreated(true);
            response.getHeaderBuilder().setRevision(9);
            if (!isValid) {
              response
                  .setWatchId(-1)
                  .setCanceled(true)
                  .setCancelReason(
                      "rpc error: code = Unauthenticated desc = etcdserver: invalid auth token");
            }
            responses.onNext(response.build());
          }

          @Override
          public void onError(Throwable gone) {}

          @Override
          public void onCompleted() {
            responses.onCompleted();
          }
        };
      }
    }
  }
}
