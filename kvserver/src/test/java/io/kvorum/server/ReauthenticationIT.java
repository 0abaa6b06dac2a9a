package io.kvorum.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.stub.AbstractStub;
import io.grpc.stub.MetadataUtils;
import io.kvorum.proto.election.ElectionGrpc;
import io.kvorum.proto.election.LeaderRequest;
import io.kvorum.proto.election.LeaderResponse;
import io.kvorum.proto.etcd.AuthEnableRequest;
import io.kvorum.proto.etcd.AuthGrpc;
import io.kvorum.proto.etcd.AuthGrpc.AuthBlockingStub;
import io.kvorum.proto.etcd.AuthRoleAddRequest;
import io.kvorum.proto.etcd.AuthUserAddRequest;
import io.kvorum.proto.etcd.AuthUserChangePasswordRequest;
import io.kvorum.proto.etcd.AuthUserGrantRoleRequest;
import io.kvorum.proto.etcd.AuthenticateRequest;
import io.kvorum.proto.etcd.KVGrpc;
import io.kvorum.proto.etcd.PutRequest;
import io.kvorum.proto.etcd.WatchCreateRequest;
import io.kvorum.proto.etcd.WatchGrpc;
import io.kvorum.proto.etcd.WatchRequest;
import io.kvorum.proto.etcd.WatchResponse;
import io.kvorum.replica.command.Principal;
import io.kvorum.server.config.TokenKind;
import io.kvorum.server.service.auth.TestJwts;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// A stream whose credentials become invalid is closed with `UNAVAILABLE`, which makes etcd clients
/// reauthenticate and resume (spec/api.md §3.7).
class ReauthenticationIT {
  private static final ByteString KEY = ByteString.copyFromUtf8("election/1");
  private static final String NO_USER = "etcdserver: user name is empty";
  private static final String OLD_AUTH_REVISION = "etcdserver: revision of auth store is old";

  @TempDir private Path directory;
  private RunningMember member;
  private AuthBlockingStub auth;

  @BeforeEach
  void start() throws Exception {
    Path secret = Files.writeString(directory.resolve("secret"), "signs the tokens of this test");
    member =
        new RunningMember(
            directory,
            builder ->
                builder
                    .set("bcrypt-cost", "4")
                    .set("auth-token", "jwt,sign-method=HS256,priv-key=" + secret));
    auth = AuthGrpc.newBlockingStub(member.channel());
    var _ = auth.userAdd(AuthUserAddRequest.newBuilder().setName("root").setPassword("pw").build());
    var _ =
        auth.userGrantRole(
            AuthUserGrantRoleRequest.newBuilder().setUser("root").setRole("root").build());
  }

  @AfterEach
  void stop() {
    member.close();
  }

  @Test
  void watch_authEnabled_isClosedAndCanBeResumed() throws Exception {
    long missed;
    try (var watch = watchStream(new Metadata())) {
      create(watch, 0);

      enableAuth();
      missed = put(authenticate());

      assertRetryable(watch, NO_USER);
    }
    try (var resumed = watchStream(authenticate())) {
      create(resumed, missed);

      assertThat(resumed.next().orElseThrow().getEvents(0).getKv().getModRevision())
          .isEqualTo(missed);
    }
  }

  /// A script with `curl`, for example, authenticates only once.
  @Test
  void rootsToken_usersAndRolesChange_administersUntilItsOwnPasswordChanges() {
    enableAuth();
    AuthBlockingStub script = with(authenticate(), auth);
    var _ = script.roleAdd(AuthRoleAddRequest.newBuilder().setName("r").build());
    var _ = script.userAdd(AuthUserAddRequest.newBuilder().setName("u").setPassword("a").build());
    var _ =
        script.userGrantRole(
            AuthUserGrantRoleRequest.newBuilder().setUser("u").setRole("r").build());
    var change = AuthUserChangePasswordRequest.newBuilder().setPassword("b");
    var _ = script.userChangePassword(change.setName("u").build());

    var _ = script.userChangePassword(change.setName("root").build());

    assertThatThrownBy(() -> script.userChangePassword(change.setPassword("c").build()))
        .hasMessageEndingWith(OLD_AUTH_REVISION);
  }

  @Test
  void twoWatchersOnOneStream_passwordChanged_neitherGetsAnotherEvent() throws Exception {
    enableAuth();
    try (var watch = watchStream(authenticate())) {
      create(watch, 0);
      create(watch, 0);

      resetPassword();
      var _ = put(authenticate());

      assertRetryable(watch, OLD_AUTH_REVISION);
    }
  }

  @Test
  void watch_tokenStaleAfterUnrelatedChange_continuesButCreatesNoWatchers() throws Exception {
    enableAuth();
    try (var watch = watchStream(authenticate())) {
      create(watch, 0);

      var _ =
          with(authenticate(), auth).roleAdd(AuthRoleAddRequest.newBuilder().setName("r").build());
      watch.send(createRequest(0));
      assertThat(watch.next().orElseThrow().getCancelReason()).endsWith(OLD_AUTH_REVISION);
      var _ = put(authenticate());

      assertThat(watch.next().orElseThrow().getEventsCount()).isEqualTo(1);
    }
  }

  @Test
  void createRequest_rightAfterAuthEnable_closesStreamInsteadOfBeingDenied() throws Exception {
    try (var watch = watchStream(new Metadata())) {
      create(watch, 0);

      enableAuth();
      watch.send(createRequest(0));

      assertRetryable(watch, NO_USER);
    }
  }

  @Test
  void goClient_tokenStaleRightAfterIssue_getsRetryableError() throws Exception {
    enableAuth();
    Metadata headers = asGoClient(authenticate());
    var _ =
        with(authenticate(), auth).roleAdd(AuthRoleAddRequest.newBuilder().setName("r").build());

    try (var watch = watchStream(headers)) {
      watch.send(createRequest(0));

      assertRetryable(watch, OLD_AUTH_REVISION);
    }
  }

  /// The second case is a token from another issuer, with a longer TTL than the member's.
  @ParameterizedTest
  @ValueSource(longs = {-120, 86_400})
  void goClient_fixedStaleToken_isDenied(long issuedInSeconds) throws Exception {
    enableAuth();
    long issuedAt = Instant.now().getEpochSecond() + issuedInSeconds;
    var kind =
        new TokenKind.Jwt(
            "HS256",
            Optional.empty(),
            Optional.of(directory.resolve("secret")),
            Duration.ofMinutes(5));
    String token = TestJwts.issue(kind, new Principal.User("root", 1), issuedAt);

    try (var watch = watchStream(asGoClient(headersWith(token)))) {
      watch.send(createRequest(0));

      assertThat(watch.next().orElseThrow().getCancelReason()).endsWith(OLD_AUTH_REVISION);
    }
  }

  @Test
  void observe_passwordChanged_isClosedWithRetryableStatus() throws Exception {
    enableAuth();
    var _ = put(authenticate());
    try (BlockingCall<LeaderRequest, LeaderResponse> observe =
        new BlockingCall<>(member.channel(), ElectionGrpc.getObserveMethod(), authenticate())) {
      observe.send(LeaderRequest.newBuilder().setName(ByteString.copyFromUtf8("election")).build());
      assertThat(observe.next().orElseThrow().getKv().getKey()).isEqualTo(KEY);

      resetPassword();
      var _ = put(authenticate());

      assertRetryable(observe, OLD_AUTH_REVISION);
    }
  }

  private static void assertRetryable(BlockingCall<?, ?> call, String reason) throws Exception {
    assertThat(call.next()).isEmpty();
    assertThat(call.closeStatus().getCode()).isEqualTo(Status.Code.UNAVAILABLE);
    assertThat(call.closeStatus().getDescription()).isEqualTo(reason);
  }

  private BlockingCall<WatchRequest, WatchResponse> watchStream(Metadata headers) {
    return new BlockingCall<>(member.channel(), WatchGrpc.getWatchMethod(), headers);
  }

  private static WatchRequest createRequest(long startRevision) {
    return WatchRequest.newBuilder()
        .setCreateRequest(
            WatchCreateRequest.newBuilder().setKey(KEY).setStartRevision(startRevision))
        .build();
  }

  private static void create(BlockingCall<WatchRequest, WatchResponse> watch, long startRevision)
      throws Exception {
    watch.send(createRequest(startRevision));
    assertThat(watch.next().orElseThrow().getCanceled()).isFalse();
  }

  private void enableAuth() {
    var _ = auth.authEnable(AuthEnableRequest.getDefaultInstance());
  }

  /// Sets the same password again, as configuration management tools do.
  private void resetPassword() {
    var _ =
        with(authenticate(), auth)
            .userChangePassword(
                AuthUserChangePasswordRequest.newBuilder()
                    .setName("root")
                    .setPassword("pw")
                    .build());
  }

  private long put(Metadata headers) {
    return with(headers, KVGrpc.newBlockingStub(member.channel()))
        .put(PutRequest.newBuilder().setKey(KEY).build())
        .getHeader()
        .getRevision();
  }

  private Metadata authenticate() {
    return headersWith(
        auth.authenticate(
                AuthenticateRequest.newBuilder().setName("root").setPassword("pw").build())
            .getToken());
  }

  private static Metadata headersWith(String token) {
    Metadata headers = new Metadata();
    headers.put(Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER), token);
    return headers;
  }

  private static Metadata asGoClient(Metadata headers) {
    headers.put(Metadata.Key.of("client-api-version", Metadata.ASCII_STRING_MARSHALLER), "3.7");
    return headers;
  }

  private static <S extends AbstractStub<S>> S with(Metadata headers, S stub) {
    return stub.withInterceptors(MetadataUtils.newAttachHeadersInterceptor(headers));
  }
}
