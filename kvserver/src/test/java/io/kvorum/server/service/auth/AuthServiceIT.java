package io.kvorum.server.service.auth;

import static io.kvorum.proto.auth.Permission.Type.READ;
import static io.kvorum.replica.auth.AuthRecords.REVISION;
import static io.kvorum.replica.auth.AuthRecords.allow;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.kvorum.proto.auth.UserAddOptions;
import io.kvorum.proto.etcd.AuthGrpc;
import io.kvorum.proto.etcd.AuthGrpc.AuthBlockingStub;
import io.kvorum.proto.etcd.AuthRoleGetRequest;
import io.kvorum.proto.etcd.AuthRoleListRequest;
import io.kvorum.proto.etcd.AuthStatusRequest;
import io.kvorum.proto.etcd.AuthStatusResponse;
import io.kvorum.proto.etcd.AuthUserAddRequest;
import io.kvorum.proto.etcd.AuthUserChangePasswordRequest;
import io.kvorum.proto.etcd.AuthUserGetRequest;
import io.kvorum.proto.etcd.AuthUserListRequest;
import io.kvorum.proto.etcd.AuthenticateRequest;
import io.kvorum.proto.etcd.AuthenticateResponse;
import io.kvorum.replica.auth.AuthRecords;
import io.kvorum.replica.auth.PasswordHasher;
import io.kvorum.replica.auth.SimpleTokenProvider;
import io.kvorum.replica.command.ApplyResult;
import io.kvorum.replica.command.AuthError;
import io.kvorum.replica.command.Rejection;
import io.kvorum.replica.proto.command.AuthChange;
import io.kvorum.replica.proto.command.Authenticate;
import io.kvorum.server.pipeline.ApiServerFixture;
import io.kvorum.server.pipeline.Calls;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Base64;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests the Auth service (spec/api.md §3.7): what clients can see of users and roles, and what is
/// written to the Raft log.
class AuthServiceIT {
  private static final PasswordHasher PASSWORDS = new PasswordHasher(Runnable::run, 4);

  @TempDir private Path directory;
  private ApiServerFixture fixture;
  private AuthBlockingStub auth;

  @BeforeEach
  void setUp() throws Exception {
    fixture = ApiServerFixture.in(directory.resolve("db"));
    auth = AuthGrpc.newBlockingStub(fixture.channel());
  }

  @AfterEach
  void stop() {
    fixture.close();
  }

  /// Enables auth. Alice's password is `letmein`.
  private void enableAuth() throws Exception {
    ByteString hash = PASSWORDS.hash("letmein", () -> false).get();
    fixture.apply(
        new AuthRecords()
                .withRole("reader", allow(READ, "a", "b"))
                .withUserAndPassword("alice", hash, "reader")
            ::store);
  }

  private static AuthenticateRequest authenticateRequest(String name, String password) {
    return AuthenticateRequest.newBuilder().setName(name).setPassword(password).build();
  }

  @Test
  void newUser_added_proposesOnlyPasswordHash() throws Exception {
    fixture.commands.apply(AuthChange.getDefaultInstance(), 3);

    assertThat(
            auth.userAdd(
                    AuthUserAddRequest.newBuilder().setName("bob").setPassword("secret").build())
                .getHeader())
        .isEqualTo(fixture.headers.at(3));

    AuthUserAddRequest logged = fixture.commands.proposed().getFirst().getAuthChange().getUserAdd();
    assertThat(logged.getPassword()).isEmpty();
    assertThat(PASSWORDS.matches("secret", decoded(logged.getHashedPassword()), () -> false).get())
        .isTrue();
  }

  @Test
  void userWithoutPassword_added_proposesNoHash() {
    fixture.commands.apply(AuthChange.getDefaultInstance(), 3);

    auth.userAdd(
        AuthUserAddRequest.newBuilder()
            .setName("bob")
            .setHashedPassword("of the client")
            .setOptions(UserAddOptions.newBuilder().setNoPassword(true))
            .build());
    auth.userChangePassword(AuthUserChangePasswordRequest.newBuilder().setName("bob").build());

    assertThat(fixture.commands.proposed().getFirst().getAuthChange().getUserAdd())
        .extracting(AuthUserAddRequest::getPassword, AuthUserAddRequest::getHashedPassword)
        .containsExactly("", "");
    assertThat(
            fixture
                .commands
                .proposed()
                .getLast()
                .getAuthChange()
                .getUserChangePassword()
                .getHashedPassword())
        .isEmpty();
  }

  private static ByteString decoded(String base64) {
    return ByteString.copyFrom(
        Base64.getDecoder().decode(base64.getBytes(StandardCharsets.US_ASCII)));
  }

  @Test
  void passwordTooLongForBcrypt_added_isRejected() {
    assertThat(
            Calls.failureOf(() ->
                auth.userAdd(
                    AuthUserAddRequest.newBuilder()
                        .setName("bob")
                        .setPassword("x".repeat(73))
                        .build())))
        .extracting(Status::getCode, Status::getDescription)
        .containsExactly(Status.Code.UNKNOWN, "bcrypt: password length exceeds 72 bytes");
  }

  /// Only callers allowed to add users can trigger password hashing.
  @Test
  void userAddedByNonRoot_isRejectedBeforeHashing() throws Exception {
    enableAuth();

    assertThat(
            Calls.failureOf(() ->
                    fixture
                        .as("alice", auth)
                        .userAdd(
                            AuthUserAddRequest.newBuilder()
                                .setName("bob")
                                .setPassword("secret")
                                .build()))
                .getDescription())
        .isEqualTo("etcdserver: permission denied");
    assertThat(fixture.commands.proposed()).isEmpty();
  }

  @Test
  void authenticate_correctPassword_returnsTokenWithoutLoggingSecret() throws Exception {
    enableAuth();
    fixture.commands.apply(AuthenticateResponse.newBuilder().setToken(".42").build(), 3);

    String token = auth.authenticate(authenticateRequest("alice", "letmein")).getToken();

    Authenticate logged = fixture.commands.proposed().getFirst().getAuthenticate();
    assertThat(token).matches("[a-zA-Z]{16}\\.42");
    assertThat(logged)
        .isEqualTo(
            Authenticate.newBuilder()
                .setName("alice")
                .setAuthRevision(REVISION)
                .setSecretHash(SimpleTokenProvider.hashSecret(token.substring(0, 16)))
                .build());
  }

  @Test
  void authenticate_invalidAttempts_areRejectedWithReason() throws Exception {
    assertThat(
            Calls.failureOf(() -> auth.authenticate(authenticateRequest("alice", "letmein")))
                .getDescription())
        .isEqualTo("etcdserver: authentication is not enabled");
    enableAuth();

    assertThat(
            Calls.failureOf(() -> auth.authenticate(authenticateRequest("alice", "wrong")))
                .getDescription())
        .isEqualTo("etcdserver: authentication failed, invalid user ID or password");
    assertThat(
            Calls.failureOf(() -> auth.authenticate(authenticateRequest("bob", "letmein")))
                .getDescription())
        .isEqualTo("etcdserver: authentication failed, invalid user ID or password");
    assertThat(fixture.commands.proposed()).isEmpty();
  }

  /// The password may have been changed since it was checked.
  @Test
  void authenticate_usersChangeConcurrently_passwordIsRechecked() throws Exception {
    enableAuth();
    AtomicInteger attempts = new AtomicInteger();
    fixture.commands.delegateTo(callback ->
        callback.onApplied(
            attempts.incrementAndGet() < 3
                ? new ApplyResult.Rejected(new Rejection.Auth(AuthError.OLD_REVISION))
                : new ApplyResult.Applied(
                    AuthenticateResponse.newBuilder().setToken(".9").build(), 3)));

    assertThat(auth.authenticate(authenticateRequest("alice", "letmein")).getToken())
        .endsWith(".9");
    assertThat(attempts).hasValue(3);
  }

  @Test
  void usersAndRoles_queried_areVisibleOnlyToAuthorizedCallers() throws Exception {
    enableAuth();
    AuthBlockingStub root = fixture.as("root", auth);
    AuthBlockingStub alice = fixture.as("alice", auth);

    assertThat(root.userList(AuthUserListRequest.getDefaultInstance()).getUsersList())
        .containsExactly("alice", "root");
    assertThat(root.roleList(AuthRoleListRequest.getDefaultInstance()).getRolesList())
        .containsExactly("reader");
    assertThat(alice.userGet(user("alice")).getRolesList()).containsExactly("reader");
    assertThat(alice.roleGet(role("reader")).getPermList()).containsExactly(allow(READ, "a", "b"));
    assertThat(Calls.failureOf(() -> alice.userGet(user("root"))).getCode())
        .isEqualTo(Status.Code.PERMISSION_DENIED);
    assertThat(
            Calls.failureOf(() -> alice.userList(AuthUserListRequest.getDefaultInstance()))
                .getCode())
        .isEqualTo(Status.Code.PERMISSION_DENIED);
    assertThat(Calls.failureOf(() -> root.userGet(user("bob"))).getDescription())
        .isEqualTo("etcdserver: user name not found");
    assertThat(Calls.failureOf(() -> root.roleGet(role("root"))).getDescription())
        .isEqualTo("etcdserver: role name not found");
  }

  private static AuthUserGetRequest user(String name) {
    return AuthUserGetRequest.newBuilder().setName(name).build();
  }

  private static AuthRoleGetRequest role(String name) {
    return AuthRoleGetRequest.newBuilder().setRole(name).build();
  }

  @Test
  void status_anyCaller_succeeds() throws Exception {
    enableAuth();

    AuthStatusResponse status = auth.authStatus(AuthStatusRequest.getDefaultInstance());

    assertThat(status.getEnabled()).isTrue();
    assertThat(status.getAuthRevision()).isEqualTo(REVISION);
    assertThat(status.getHeader()).isEqualTo(fixture.headers.at(1));
  }
}
