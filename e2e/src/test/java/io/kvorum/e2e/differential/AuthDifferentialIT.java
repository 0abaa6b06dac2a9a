package io.kvorum.e2e.differential;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.Message;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptors;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.MetadataUtils;
import io.kvorum.e2e.OptionalProgram;
import io.kvorum.e2e.differential.AuthScript.Step;
import io.kvorum.proto.etcd.AuthUserChangePasswordRequest;
import io.kvorum.proto.etcd.AuthUserDeleteRequest;
import io.kvorum.proto.etcd.AuthenticateResponse;
import io.kvorum.proto.etcd.HashKVResponse;
import io.kvorum.proto.etcd.HashResponse;
import io.kvorum.proto.etcd.KVGrpc;
import io.kvorum.proto.etcd.LeaseLeasesRequest;
import io.kvorum.proto.etcd.LeaseTimeToLiveResponse;
import io.kvorum.proto.etcd.MemberListResponse;
import io.kvorum.proto.etcd.RangeRequest;
import io.kvorum.proto.etcd.RangeStreamResponse;
import io.kvorum.proto.etcd.ResponseHeader;
import io.kvorum.proto.etcd.StatusResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Compares authorization decisions in Kvorum and etcd while users, roles and permissions change.
@Tag("slow")
class AuthDifferentialIT {
  private static final long SEED = Long.getLong("kvorum.seed", 1);

  /// A placeholder: no result here depends on the options of its request.
  private static final Command ANY =
      new Command.LeaseLeases(LeaseLeasesRequest.getDefaultInstance());

  private static final Metadata.Key<String> TOKEN =
      Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER);

  /// The errors that require a client to reauthenticate.
  private static final Set<String> STALE_TOKEN_ERRORS =
      Set.of("etcdserver: invalid auth token", "etcdserver: revision of auth store is old");

  @TempDir private Path directory;

  @BeforeEach
  void requireEtcd() {
    OptionalProgram.ETCD.require();
  }

  @Test
  @Tag("full")
  void requestsFromSeveralUsers_matchEtcd() throws Exception {
    assertThat(compare(randomSteps(5_000), "simple"))
        .as("the script covers enough cases")
        .contains(
            "OK",
            "etcdserver: permission denied",
            "etcdserver: user name is empty",
            "etcdserver: invalid auth token",
            "etcdserver: authentication failed, invalid user ID or password",
            "etcdserver: role is not granted to the user",
            "etcdserver: key is not provided",
            "etcdserver: requested lease not found");
  }

  /// These tokens are invalidated whenever users or roles change.
  @Test
  void requestsWithJwts_matchEtcd() throws Exception {
    assertThat(compare(randomSteps(1_000), jwtOptions()))
        .contains("OK", "etcdserver: revision of auth store is old");
  }

  @Test
  @Tag("full")
  void keylessTransactionsWithStaleJwts_matchEtcd() throws Exception {
    assertThat(compare(AuthScript.keylessTxnSteps(), jwtOptions()))
        .containsExactly("OK", "etcdserver: revision of auth store is old");
  }

  private String jwtOptions() throws Exception {
    Path secret = Files.writeString(directory.resolve("secret"), "signs all tokens of both");
    return "jwt,sign-method=HS256,priv-key=" + secret;
  }

  private static List<Step> randomSteps(int count) {
    AuthScript script = new AuthScript(new Rng(new SplittableRandom(SEED)));
    return Stream.generate(script::next).limit(count).toList();
  }

  /// Sends the same requests to both servers and returns the distinct outcomes: error messages and
  /// `OK`.
  private static Set<String> compare(List<Step> steps, String tokens) throws Exception {
    Set<String> outcomes = new TreeSet<>();
    try (ServerPair pair = ServerPair.startForAuth(tokens)) {
      Server etcd = new Server(pair.reference().channel());
      Server kvorum = new Server(pair.subject().channel());
      for (int i = 0; i < steps.size(); i++) {
        Step step = steps.get(i);
        RpcResult expected = etcd.execute(step);

        assertThat(kvorum.execute(step))
            .as("seed %d, request %d: %s", SEED, i, step)
            .isEqualTo(expected);
        outcomes.add(expected instanceof RpcResult.Failed(_, var text) ? text : "OK");
      }
    }
    return outcomes;
  }

  /// One of the two servers and the tokens it has issued.
  private static final class Server {
    private final Channel channel;
    private final ServerIdentity identity;
    private final Map<String, String> tokens = new TreeMap<>();

    Server(Channel channel) {
      this.channel = channel;
      ResponseHeader header =
          KVGrpc.newBlockingStub(channel)
              .range(RangeRequest.newBuilder().setKey(Keys.MARKER).build())
              .getHeader();
      this.identity = new ServerIdentity(header.getClusterId(), header.getMemberId());
    }

    /// Sends a request as its user, authenticating first if there is no token. A rejected token is
    /// discarded.
    RpcResult execute(Step step) {
      if (!step.principal().isEmpty() && !tokens.containsKey(step.principal())) {
        RpcResult login =
            call(channel, AuthScript.authenticate(step.principal(), AuthScript.PASSWORD));
        if (login instanceof RpcResult.Success(AuthenticateResponse response)) {
          tokens.put(step.principal(), response.getToken());
        }
      }
      String token = tokens.get(step.principal());
      RpcResult rpcResult = call(token == null ? channel : withToken(token), step);
      if (rpcResult instanceof RpcResult.Failed(_, var text) && STALE_TOKEN_ERRORS.contains(text)) {
        tokens.remove(step.principal());
      }
      if (rpcResult instanceof RpcResult.Success) {
        discardRevokedJwt(step.request());
      }
      return normalize(rpcResult);
    }

    /// Kvorum refuses a JWT once its user has been deleted or has a new password. etcd does so only
    /// for keys, so the results would differ. `AuthorizationMatrixIT` covers those tokens.
    private void discardRevokedJwt(Message request) {
      String user =
          switch (request) {
            case AuthUserChangePasswordRequest change -> change.getName();
            case AuthUserDeleteRequest delete -> delete.getName();
            default -> "";
          };
      tokens.computeIfPresent(user, (_, token) -> isJwt(token) ? null : token);
    }

    private static boolean isJwt(String token) {
      return token.indexOf('.') != token.lastIndexOf('.');
    }

    private Channel withToken(String token) {
      Metadata metadata = new Metadata();
      metadata.put(TOKEN, token);
      return ClientInterceptors.intercept(
          channel, MetadataUtils.newAttachHeadersInterceptor(metadata));
    }

    /// Returns the result, or the first one for a stream.
    private static RpcResult call(Channel caller, Step step) {
      @SuppressWarnings("unchecked") // the script pairs methods with their requests
      ClientCall<Message, Message> call =
          caller.newCall((MethodDescriptor<Message, Message>) step.method(), CallOptions.DEFAULT);
      UnaryObserver<Message> first = new UnaryObserver<>();
      switch (step.method().getType()) {
        case UNARY -> ClientCalls.asyncUnaryCall(call, step.request(), first);
        case SERVER_STREAMING -> ClientCalls.asyncServerStreamingCall(call, step.request(), first);
        default -> ClientCalls.asyncBidiStreamingCall(call, first).onNext(step.request());
      }
      RpcResult rpcResult = first.result().orTimeout(30, TimeUnit.SECONDS).join();
      if (!step.method().getType().clientSendsOneMessage()) {
        call.cancel("the first response is enough", null);
      }
      return rpcResult;
    }

    /// Removes the fields that differ between correct servers.
    private RpcResult normalize(RpcResult rpcResult) {
      return ResultNormalizer.of(ANY, rpcResult) instanceof RpcResult.Success(var message)
          ? new RpcResult.Success(identity.masked(withoutVolatileFields(message)))
          : rpcResult;
    }

    private static Message withoutVolatileFields(Message message) {
      return switch (message) {
        case AuthenticateResponse response -> response.toBuilder().clearToken().build();
        case LeaseTimeToLiveResponse response -> response.toBuilder().clearTTL().build();
        case RangeStreamResponse response -> response.getRangeResponse();
        case StatusResponse _, MemberListResponse _, HashResponse _, HashKVResponse _ ->
            message.getDefaultInstanceForType();
        default -> message;
      };
    }
  }
}
