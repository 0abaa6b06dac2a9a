package io.kvorum.e2e.differential;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.google.protobuf.Message;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptors;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.MetadataUtils;
import io.kvorum.e2e.EtcdBinaries;
import io.kvorum.e2e.differential.UsersScript.Step;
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
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Compares authorization decisions in Kvorum and etcd while users, roles and permissions change.
class UsersDifferentialIT {
  private static final long SEED = Long.getLong("kvorum.seed", 1);

  /// A placeholder: no result here depends on the options of its request.
  private static final Command ANY =
      new Command.LeaseLeases(LeaseLeasesRequest.getDefaultInstance());

  private static final Metadata.Key<String> TOKEN =
      Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER);

  /// The errors that require a client to reauthenticate.
  private static final Set<String> OUTDATED =
      Set.of("etcdserver: invalid auth token", "etcdserver: revision of auth store is old");

  @TempDir private Path directory;

  @BeforeEach
  void needsEtcd() {
    assumeTrue(EtcdBinaries.find("etcd").isPresent(), EtcdBinaries.SKIP_REASON);
  }

  @Test
  @Tag("slow")
  void requestsOfSeveralUsers_sentToBoth_getEqualAnswers() throws Exception {
    assertThat(compare(5_000, "simple"))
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
  void requestsWithSignedTokens_sentToBoth_getEqualAnswers() throws Exception {
    Path secret = Files.writeString(directory.resolve("secret"), "signs all tokens of both");

    assertThat(compare(1_000, "jwt,sign-method=HS256,priv-key=" + secret))
        .contains("OK", "etcdserver: revision of auth store is old");
  }

  /// Sends the same requests to both servers and returns the distinct outcomes: error messages and
  /// `OK`.
  private static Set<String> compare(int requests, String tokens) throws Exception {
    UsersScript script = new UsersScript(new Dice(new SplittableRandom(SEED)));
    Set<String> outcomes = new TreeSet<>();
    try (ServerPair pair = ServerPair.startForUsers(tokens)) {
      Server etcd = new Server(pair.reference().channel());
      Server kvorum = new Server(pair.subject().channel());
      for (int i = 0; i < requests; i++) {
        Step step = script.next();
        Answer expected = etcd.answer(step);

        assertThat(kvorum.answer(step)).as("request %d: %s", i, step).isEqualTo(expected);
        outcomes.add(expected instanceof Answer.Failed(_, var text) ? text : "OK");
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
    Answer answer(Step step) {
      if (!step.caller().isEmpty() && !tokens.containsKey(step.caller())) {
        Answer login = call(channel, UsersScript.login(step.caller(), UsersScript.PASSWORD));
        if (login instanceof Answer.Replied(AuthenticateResponse response)) {
          tokens.put(step.caller(), response.getToken());
        }
      }
      String token = tokens.get(step.caller());
      Answer answer = call(token == null ? channel : withToken(token), step);
      if (answer instanceof Answer.Failed(_, var text) && OUTDATED.contains(text)) {
        tokens.remove(step.caller());
      }
      return comparable(answer);
    }

    private Channel withToken(String token) {
      Metadata metadata = new Metadata();
      metadata.put(TOKEN, token);
      return ClientInterceptors.intercept(
          channel, MetadataUtils.newAttachHeadersInterceptor(metadata));
    }

    /// Returns the result, or the first one for a stream.
    private static Answer call(Channel caller, Step step) {
      @SuppressWarnings("unchecked") // the script pairs methods with their requests
      ClientCall<Message, Message> call =
          caller.newCall((MethodDescriptor<Message, Message>) step.method(), CallOptions.DEFAULT);
      UnaryAnswer<Message> first = new UnaryAnswer<>();
      switch (step.method().getType()) {
        case UNARY -> ClientCalls.asyncUnaryCall(call, step.request(), first);
        case SERVER_STREAMING -> ClientCalls.asyncServerStreamingCall(call, step.request(), first);
        default -> ClientCalls.asyncBidiStreamingCall(call, first).onNext(step.request());
      }
      Answer answer = first.answer().orTimeout(30, TimeUnit.SECONDS).join();
      if (!step.method().getType().clientSendsOneMessage()) {
        call.cancel("the first answer is enough", null);
      }
      return answer;
    }

    /// Removes the fields that differ between correct servers.
    private Answer comparable(Answer answer) {
      return AnswerForm.of(ANY, answer) instanceof Answer.Replied(var message)
          ? new Answer.Replied(identity.masked(lasting(message)))
          : answer;
    }

    private static Message lasting(Message message) {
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
