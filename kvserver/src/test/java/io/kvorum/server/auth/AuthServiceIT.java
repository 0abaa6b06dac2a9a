package io.kvorum.server.auth;

import static io.kvorum.proto.auth.Permission.Type.READ;
import static io.kvorum.replica.auth.AuthRecords.REVISION;
import static io.kvorum.replica.auth.AuthRecords.may;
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
import io.kvorum.replica.auth.Passwords;
import io.kvorum.replica.auth.SimpleTokens;
import io.kvorum.replica.command.ApplyResult;
import io.kvorum.replica.command.AuthRefusal;
import io.kvorum.replica.command.Rejection;
import io.kvorum.replica.proto.command.AuthChange;
import io.kvorum.replica.proto.command.Login;
import io.kvorum.server.rpc.Calls;
import io.kvorum.server.rpc.ServedStore;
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
  private static final Passwords PASSWORDS = new Passwords(Runnable::run, 4);

  @TempDir private Path directory;
  private ServedStore served;
  private AuthBlockingStub auth;

  @BeforeEach
  void serve() throws Exception {
    served = ServedStore.in(directory.resolve("db"));
    auth = AuthGrpc.newBlockingStub(served.channel());
  }

  @AfterEach
  void stop() {
    served.close();
  }

  /// Enables auth. Alice's password is `letmein`.
  private void turnOn() throws Exception {
    ByteString hash = PASSWORDS.hash("letmein", () -> false).get();
    served.apply(
        new AuthRecords()
                .withRole("reader", may(READ, "a", "b"))
                .withUserAndPassword("alice", hash, "reader")
            ::store);
  }

  private static AuthenticateRequest login(String name, String password) {
    return AuthenticateRequest.newBuilder().setName(name).setPassword(password).build();
  }

  @Test
  void newUser_added_isLoggedWithTheHashOnly() throws Exception {
    served.commands.apply(AuthChange.getDefaultInstance(), 3);

    assertThat(
            auth.userAdd(
                    AuthUserAddRequest.newBuilder().setName("bob").setPassword("secret").build())
                .getHeader())
        .isEqualTo(served.headers.at(3));

    AuthUserAddRequest logged = served.commands.proposed().getFirst().getAuthChange().getUserAdd();
    assertThat(logged.getPassword()).isEmpty();
    assertThat(PASSWORDS.matches("secret", decoded(logged.getHashedPassword()), () -> false).get())
        .isTrue();
  }

  @Test
  void userWithoutPassword_added_isLoggedWithoutHash() {
    served.commands.apply(AuthChange.getDefaultInstance(), 3);

    auth.userAdd(
        AuthUserAddRequest.newBuilder()
            .setName("bob")
            .setHashedPassword("of the client")
            .setOptions(UserAddOptions.newBuilder().setNoPassword(true))
            .build());
    auth.userChangePassword(AuthUserChangePasswordRequest.newBuilder().setName("bob").build());

    assertThat(served.commands.proposed().getFirst().getAuthChange().getUserAdd())
        .extracting(AuthUserAddRequest::getPassword, AuthUserAddRequest::getHashedPassword)
        .containsExactly("", "");
    assertThat(
            served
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
  void passwordThatBcryptWouldCut_added_isRefused() {
    assertThat(
            Calls.failureOf(
                () ->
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
  void userAddedBySomebodyElseThanRoot_isRefusedBeforeItsPasswordIsHashed() throws Exception {
    turnOn();

    assertThat(
            Calls.failureOf(
                    () ->
                        served
                            .as("alice", auth)
                            .userAdd(
                                AuthUserAddRequest.newBuilder()
                                    .setName("bob")
                                    .setPassword("secret")
                                    .build()))
                .getDescription())
        .isEqualTo("etcdserver: permission denied");
    assertThat(served.commands.proposed()).isEmpty();
  }

  @Test
  void login_withTheRightPassword_getsATokenWhoseSecretIsNotLogged() throws Exception {
    turnOn();
    served.commands.apply(AuthenticateResponse.newBuilder().setToken(".42").build(), 3);

    String token = auth.authenticate(login("alice", "letmein")).getToken();

    Login logged = served.commands.proposed().getFirst().getLogin();
    assertThat(token).matches("[a-zA-Z]{16}\\.42");
    assertThat(logged)
        .isEqualTo(
            Login.newBuilder()
                .setName("alice")
                .setAuthRevision(REVISION)
                .setSecretHash(SimpleTokens.hashOf(token.substring(0, 16)))
                .build());
  }

  @Test
  void logins_thatCannotSucceed_areRefusedWithTheReason() throws Exception {
    assertThat(Calls.failureOf(() -> auth.authenticate(login("alice", "letmein"))).getDescription())
        .isEqualTo("etcdserver: authentication is not enabled");
    turnOn();

    assertThat(Calls.failureOf(() -> auth.authenticate(login("alice", "wrong"))).getDescription())
        .isEqualTo("etcdserver: authentication failed, invalid user ID or password");
    assertThat(Calls.failureOf(() -> auth.authenticate(login("bob", "letmein"))).getDescription())
        .isEqualTo("etcdserver: authentication failed, invalid user ID or password");
    assertThat(served.commands.proposed()).isEmpty();
  }

  /// The password may have been changed since it was checked.
  @Test
  void login_usersChangeMeanwhile_passwordIsCheckedAgain() throws Exception {
    turnOn();
    AtomicInteger attempts = new AtomicInteger();
    served.commands.handTo(
        callback ->
            callback.applied(
                attempts.incrementAndGet() < 3
                    ? new ApplyResult.Rejected(new Rejection.Auth(AuthRefusal.OLD_REVISION))
                    : new ApplyResult.Applied(
                        AuthenticateResponse.newBuilder().setToken(".9").build(), 3)));

    assertThat(auth.authenticate(login("alice", "letmein")).getToken()).endsWith(".9");
    assertThat(attempts).hasValue(3);
  }

  @Test
  void usersAndRoles_asked_areShownToThoseWhoMaySeeThem() throws Exception {
    turnOn();
    AuthBlockingStub root = served.as("root", auth);
    AuthBlockingStub alice = served.as("alice", auth);

    assertThat(root.userList(AuthUserListRequest.getDefaultInstance()).getUsersList())
        .containsExactly("alice", "root");
    assertThat(root.roleList(AuthRoleListRequest.getDefaultInstance()).getRolesList())
        .containsExactly("reader");
    assertThat(alice.userGet(user("alice")).getRolesList()).containsExactly("reader");
    assertThat(alice.roleGet(role("reader")).getPermList()).containsExactly(may(READ, "a", "b"));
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
  void status_askedByAnybody_isAnswered() throws Exception {
    turnOn();

    AuthStatusResponse status = auth.authStatus(AuthStatusRequest.getDefaultInstance());

    assertThat(status.getEnabled()).isTrue();
    assertThat(status.getAuthRevision()).isEqualTo(REVISION);
    assertThat(status.getHeader()).isEqualTo(served.headers.at(1));
  }
}
