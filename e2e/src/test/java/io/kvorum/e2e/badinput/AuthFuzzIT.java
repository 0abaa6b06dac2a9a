package io.kvorum.e2e.badinput;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientInterceptors;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.MetadataUtils;
import io.kvorum.e2e.ServerProcess;
import io.kvorum.proto.auth.Permission;
import io.kvorum.proto.etcd.AuthEnableRequest;
import io.kvorum.proto.etcd.AuthGrpc;
import io.kvorum.proto.etcd.AuthGrpc.AuthBlockingStub;
import io.kvorum.proto.etcd.AuthRoleAddRequest;
import io.kvorum.proto.etcd.AuthRoleDeleteRequest;
import io.kvorum.proto.etcd.AuthRoleGetRequest;
import io.kvorum.proto.etcd.AuthRoleGrantPermissionRequest;
import io.kvorum.proto.etcd.AuthRoleRevokePermissionRequest;
import io.kvorum.proto.etcd.AuthUserAddRequest;
import io.kvorum.proto.etcd.AuthUserChangePasswordRequest;
import io.kvorum.proto.etcd.AuthUserDeleteRequest;
import io.kvorum.proto.etcd.AuthUserGetRequest;
import io.kvorum.proto.etcd.AuthUserGrantRoleRequest;
import io.kvorum.proto.etcd.AuthUserRevokeRoleRequest;
import io.kvorum.proto.etcd.AuthenticateRequest;
import io.kvorum.proto.etcd.KVGrpc;
import io.kvorum.proto.etcd.RangeRequest;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Sends malformed tokens and auth requests to two members, one using simple tokens and one using
/// JWTs, while a well-behaved user works on both. Neither member may crash, grant unauthorized
/// access, or log a secret. See [FuzzRun] for the settings.
@Tag("full")
class AuthFuzzIT {
  private static final int SECONDS = FuzzRun.seconds(3);
  private static final long SEED = FuzzRun.SEED;

  private static final String PASSWORD = "the-password-of-everybody";
  private static final String SECRET = "the secret with which all tokens are signed";
  private static final String CLAIMS =
      "{\"username\":\"%s\",\"revision\":1000000000,\"exp\":4000000000}";

  /// Strings that must never be logged: the secrets, and the password hash prefix, both raw and in
  /// Base64.
  private static final List<String> SECRETS = List.of(PASSWORD, SECRET, "$2a$", "JDJhJD");

  /// Passes messages through as raw bytes.
  private static final MethodDescriptor.Marshaller<ByteString> BYTES =
      new MethodDescriptor.Marshaller<>() {
        @Override
        public InputStream stream(ByteString message) {
          return message.newInput();
        }

        @Override
        public ByteString parse(InputStream message) {
          try {
            return ByteString.readFrom(message);
          } catch (IOException e) {
            throw new UncheckedIOException(e);
          }
        }
      };

  /// The messages for a handler that throws: gRPC's own, and the member's.
  private static final List<String> HANDLER_ERROR_MESSAGES =
      List.of(
          "Application error processing RPC",
          "kvorum: the call failed unexpectedly; see the member's log");

  private static final ByteString READ_REQUEST =
      RangeRequest.newBuilder().setKey(bytes("ordinary/0")).build().toByteString();

  /// Requests for an otherwise unused user and role. Authenticate requests use a different
  /// password, because the log includes the user name and a mutation can move the password into
  /// that field.
  private static final List<Map.Entry<String, MessageLite>> REQUESTS =
      List.of(
          Map.entry(
              "Authenticate",
              AuthenticateRequest.newBuilder().setName("fuzzed").setPassword("guessed").build()),
          Map.entry(
              "UserAdd",
              AuthUserAddRequest.newBuilder().setName("fuzzed").setPassword(PASSWORD).build()),
          Map.entry("UserGet", AuthUserGetRequest.newBuilder().setName("fuzzed").build()),
          Map.entry("UserDelete", AuthUserDeleteRequest.newBuilder().setName("fuzzed").build()),
          Map.entry(
              "UserChangePassword",
              AuthUserChangePasswordRequest.newBuilder()
                  .setName("fuzzed")
                  .setPassword(PASSWORD)
                  .build()),
          Map.entry(
              "UserGrantRole",
              AuthUserGrantRoleRequest.newBuilder().setUser("fuzzed").setRole("fuzzed").build()),
          Map.entry(
              "UserRevokeRole",
              AuthUserRevokeRoleRequest.newBuilder().setName("fuzzed").setRole("fuzzed").build()),
          Map.entry("RoleAdd", AuthRoleAddRequest.newBuilder().setName("fuzzed").build()),
          Map.entry("RoleGet", AuthRoleGetRequest.newBuilder().setRole("fuzzed").build()),
          Map.entry("RoleDelete", AuthRoleDeleteRequest.newBuilder().setRole("fuzzed").build()),
          Map.entry("RoleGrantPermission", grant("fuzzed", "k", "l")),
          Map.entry(
              "RoleRevokePermission",
              AuthRoleRevokePermissionRequest.newBuilder()
                  .setRole("fuzzed")
                  .setKey(bytes("k"))
                  .setRangeEnd(bytes("l"))
                  .build()));

  @TempDir private Path directory;

  private static ByteString bytes(String text) {
    return ByteString.copyFromUtf8(text);
  }

  private static AuthRoleGrantPermissionRequest grant(String role, String key, String rangeEnd) {
    return AuthRoleGrantPermissionRequest.newBuilder()
        .setName(role)
        .setPerm(
            Permission.newBuilder()
                .setPermType(Permission.Type.READWRITE)
                .setKey(bytes(key))
                .setRangeEnd(bytes(rangeEnd)))
        .build();
  }

  @Test
  void malformedTokensAndRequests_authEnabled_doNotAffectOtherClients() throws Exception {
    Path secret = Files.writeString(directory.resolve("secret"), SECRET);
    try (FuzzTarget simple = new FuzzTarget(directory.resolve("simple"), "simple");
        FuzzTarget sign =
            new FuzzTarget(
                directory.resolve("signed"), "jwt,sign-method=HS256,priv-key=" + secret)) {
      long deadlineNanos = System.nanoTime() + TimeUnit.SECONDS.toNanos(SECONDS);
      Future<Integer> first;
      Future<Integer> second;

      try (ExecutorService threads = Executors.newCachedThreadPool()) {
        first = threads.submit(() -> simple.attack(SEED, deadlineNanos));
        second = threads.submit(() -> sign.attack(SEED + 1, deadlineNanos));
      }

      FuzzRun.record(SECONDS, "simple tokens, signed tokens", List.of(first.get(), second.get()));
      simple.check();
      sign.check();
    }
  }

  /// A member with auth enabled, and a well-behaved user working on it.
  private static final class FuzzTarget implements AutoCloseable {
    private final ServerProcess server;
    private final ManagedChannel channel;
    private final boolean hasSimpleTokens;
    private final String rootToken;
    private final String unprivilegedToken;
    private final CanaryClient canary;

    FuzzTarget(Path home, String tokens) throws IOException {
      server =
          ServerProcess.kvorum(
              Files.createDirectory(home), "--bcrypt-cost=4", "--auth-token=" + tokens);
      channel = server.newChannel();
      hasSimpleTokens = tokens.equals("simple");
      AuthBlockingStub auth = AuthGrpc.newBlockingStub(channel);
      enableAuth(auth);
      rootToken = token("root", auth);
      unprivilegedToken = token("stranger", auth);
      canary =
          CanaryClient.start(
              new TestClient(
                  NettyChannelBuilder.forTarget(server.endpoint())
                      .usePlaintext()
                      .intercept(
                          MetadataUtils.newAttachHeadersInterceptor(
                              headers("token", token("ordinary", auth))))
                      .build()),
              "ordinary/",
              20);
    }

    private static void enableAuth(AuthBlockingStub auth) {
      for (String name : List.of("root", "ordinary", "stranger")) {
        var _ =
            auth.userAdd(
                AuthUserAddRequest.newBuilder().setName(name).setPassword(PASSWORD).build());
      }
      var _ = auth.roleAdd(AuthRoleAddRequest.newBuilder().setName("ordinary").build());
      var _ = auth.roleGrantPermission(grant("ordinary", "ordinary/", "ordinary0"));
      for (String name : List.of("root", "ordinary")) {
        var _ =
            auth.userGrantRole(
                AuthUserGrantRoleRequest.newBuilder().setUser(name).setRole(name).build());
      }
      var _ = auth.authEnable(AuthEnableRequest.getDefaultInstance());
    }

    /// Returns a token that stays valid across user changes.
    private String token(String user, AuthBlockingStub auth) {
      return hasSimpleTokens
          ? auth.authenticate(
                  AuthenticateRequest.newBuilder().setName(user).setPassword(PASSWORD).build())
              .getToken()
          : sign(bytes(CLAIMS.formatted(user)));
    }

    /// Sends inputs until the deadline and returns the number sent.
    int attack(long seed, long deadlineNanos) {
      InputMutator inputMutator = new InputMutator(seed);
      SplittableRandom random = new SplittableRandom(seed);
      int inputs = 0;
      while (System.nanoTime() < deadlineNanos) {
        if (random.nextBoolean()) {
          readUnprivileged(inputMutator, random);
        } else {
          changeUsers(inputMutator, random);
        }
        inputs++;
      }
      return inputs;
    }

    /// Reads a key with a mutated token. Even if the token is still valid, its user lacks
    /// permission.
    private void readUnprivileged(InputMutator inputMutator, SplittableRandom random) {
      String token =
          hasSimpleTokens || random.nextBoolean()
              ? printable(inputMutator.next(bytes(unprivilegedToken)))
              : sign(inputMutator.next(bytes(CLAIMS.formatted("stranger"))));
      Metadata headers =
          random.nextBoolean()
              ? headers("token", token)
              : headers("authorization", "Bearer " + token);

      Status status = call(KVGrpc.SERVICE_NAME + "/Range", headers, READ_REQUEST);

      assertThat(status.isOk()).as("unauthorized read with %s", token).isFalse();
    }

    /// Sends a malformed auth request. Only a few are sent as root, to avoid creating too many
    /// users with malformed names.
    private void changeUsers(InputMutator inputMutator, SplittableRandom random) {
      Map.Entry<String, MessageLite> wellFormed = REQUESTS.get(random.nextInt(REQUESTS.size()));
      ByteString request = inputMutator.next(wellFormed.getValue().toByteString());
      Metadata headers = headers("token", random.nextInt(8) == 0 ? rootToken : unprivilegedToken);

      var _ = call(AuthGrpc.SERVICE_NAME + "/" + wellFormed.getKey(), headers, request);
    }

    private Status call(String method, Metadata headers, ByteString request) {
      Channel caller =
          ClientInterceptors.intercept(channel, MetadataUtils.newAttachHeadersInterceptor(headers));
      MethodDescriptor<ByteString, ByteString> raw =
          MethodDescriptor.newBuilder(BYTES, BYTES)
              .setType(MethodDescriptor.MethodType.UNARY)
              .setFullMethodName(method)
              .build();
      try {
        var _ = ClientCalls.blockingUnaryCall(caller, raw, CallOptions.DEFAULT, request);
        return Status.OK;
      } catch (StatusRuntimeException rejection) {
        assertThat(String.valueOf(rejection.getStatus().getDescription()))
            .isNotIn(HANDLER_ERROR_MESSAGES);
        return rejection.getStatus();
      }
    }

    /// Checks that the member still serves clients and has logged no secrets. Every line must be a
    /// JSON object, even if it contains a malformed user name.
    void check() throws Exception {
      canary.finish();
      assertThat(server.isAlive()).isTrue();
      List<String> secrets =
          Stream.concat(SECRETS.stream(), Stream.of(rootToken, unprivilegedToken)).toList();
      try (Stream<String> lines = Files.lines(server.logFile())) {
        assertThat(
                lines.filter(line ->
                    !line.startsWith("{")
                        || !line.endsWith("}")
                        || line.startsWith("{\"level\":\"error\"")
                        || secrets.stream().anyMatch(line::contains)))
            .as("seed %d", SEED)
            .isEmpty();
      }
    }

    @Override
    public void close() {
      canary.close();
      channel.shutdownNow();
      server.close();
    }
  }

  /// Signs claims the same way the member does.
  private static String sign(ByteString claims) {
    String text =
        base64(bytes("{\"alg\":\"HS256\",\"typ\":\"JWT\"}").toByteArray())
            + "."
            + base64(claims.toByteArray());
    try {
      Mac mac = Mac.getInstance("HmacSHA256");
      mac.init(new SecretKeySpec(SECRET.getBytes(UTF_8), "HmacSHA256"));
      return text + "." + base64(mac.doFinal(text.getBytes(UTF_8)));
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("every JDK has this algorithm", e);
    }
  }

  private static String base64(byte[] bytes) {
    return Base64.getUrlEncoder().withoutPadding().encodeToString(bytes);
  }

  private static Metadata headers(String name, String value) {
    Metadata headers = new Metadata();
    headers.put(Metadata.Key.of(name, Metadata.ASCII_STRING_MARSHALLER), value);
    return headers;
  }

  /// Replaces the bytes that gRPC does not allow in headers.
  private static String printable(ByteString bytes) {
    StringBuilder text = new StringBuilder();
    for (byte next : bytes.toByteArray()) {
      text.append((char) (next >= ' ' && next <= '~' ? next : ' ' + (next & 0x3f)));
    }
    return text.toString();
  }
}
