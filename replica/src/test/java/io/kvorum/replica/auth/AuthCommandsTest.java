package io.kvorum.replica.auth;

import static io.kvorum.proto.auth.Permission.Type.READ;
import static io.kvorum.proto.auth.Permission.Type.READWRITE;
import static io.kvorum.proto.auth.Permission.Type.WRITE;
import static io.kvorum.replica.apply.ApplyFixture.bytes;
import static io.kvorum.replica.auth.AuthRecords.allow;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.proto.auth.Role;
import io.kvorum.proto.etcd.AuthenticateResponse;
import io.kvorum.proto.etcd.LeaseGrantRequest;
import io.kvorum.proto.etcd.LeaseRevokeRequest;
import io.kvorum.proto.etcd.PutRequest;
import io.kvorum.replica.apply.ApplyFixture;
import io.kvorum.replica.command.AuthError;
import io.kvorum.replica.command.Principal;
import io.kvorum.replica.command.Rejection;
import io.kvorum.replica.proto.command.LogCommand;
import io.kvorum.replica.proto.command.MemberAttributes;
import java.nio.file.Path;
import java.time.Duration;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/// Tests user and role changes and their effect on other commands (spec/api.md §3.7).
class AuthCommandsTest {
  @TempDir private Path directory;
  private ApplyFixture fixture;

  @BeforeEach
  void open() {
    fixture = new ApplyFixture(directory.resolve("member"));
  }

  @AfterEach
  void close() {
    fixture.close();
  }

  private AuthState state() {
    return fixture.store.auth(AuthState::of);
  }

  private void assertRejected(LogCommand.Builder command, AuthError reason) {
    assertThat(fixture.executeRejected(command)).isEqualTo(new Rejection.Auth(reason));
  }

  /// Adds Alice, who can write the prefix `a/`, and enables auth. Later commands are issued by the
  /// member itself.
  private void enableAuth() {
    fixture.executeSuccessfully(AuthChanges.addUser("alice"));
    fixture.executeSuccessfully(AuthChanges.addRole("writer"));
    fixture.executeSuccessfully(AuthChanges.grant("writer", allow(READWRITE, "a/", "a0")));
    fixture.executeSuccessfully(AuthChanges.grantRole("alice", "writer"));
    AuthChanges.enableWithRoot().forEach(fixture::executeSuccessfully);
    fixture.principal = Principal.MEMBER;
  }

  private Principal.User user(String name) {
    return new Principal.User(name, state().revision());
  }

  private static LogCommand.Builder put(String key, long lease) {
    return LogCommand.newBuilder()
        .setPut(PutRequest.newBuilder().setKey(bytes(key)).setLease(lease));
  }

  @Test
  void auth_enabledWithoutRoot_isRejected() {
    assertRejected(AuthChanges.enable(), AuthError.ROOT_USER_MISSING);
    fixture.executeSuccessfully(AuthChanges.addUser("root"));
    assertRejected(AuthChanges.enable(), AuthError.ROOT_ROLE_MISSING);
    fixture.executeSuccessfully(AuthChanges.grantRole("root", "root"));
    long revision = state().revision();

    fixture.executeSuccessfully(AuthChanges.enable());

    assertThat(state().isEnabled()).isTrue();
    assertThat(state().revision()).isEqualTo(revision);
  }

  @Test
  void usersAndRoles_changed_incrementOnlyAuthRevision() {
    long currentRevision = fixture.store.currentRevision();
    assertThat(state().revision()).isEqualTo(1);

    fixture.executeSuccessfully(AuthChanges.addUser("alice"));
    fixture.executeSuccessfully(AuthChanges.addRole("writer"));
    fixture.executeSuccessfully(AuthChanges.grantRole("alice", "writer"));
    fixture.executeSuccessfully(AuthChanges.grantRole("alice", "writer"));

    assertThat(state().revision()).as("the second grant changed nothing").isEqualTo(4);
    assertThat(fixture.store.currentRevision()).isEqualTo(currentRevision);
  }

  @Test
  void invalidChanges_areRejectedWithReason() {
    fixture.executeSuccessfully(AuthChanges.addUser("alice"));
    fixture.executeSuccessfully(AuthChanges.addRole("writer"));

    assertRejected(AuthChanges.addUser(""), AuthError.USER_EMPTY);
    assertRejected(AuthChanges.addUser("alice"), AuthError.USER_EXISTS);
    assertRejected(AuthChanges.deleteUser("bob"), AuthError.USER_NOT_FOUND);
    assertRejected(AuthChanges.changePassword("bob"), AuthError.USER_NOT_FOUND);
    assertRejected(AuthChanges.grantRole("bob", "writer"), AuthError.USER_NOT_FOUND);
    assertRejected(AuthChanges.grantRole("alice", "reader"), AuthError.ROLE_NOT_FOUND);
    assertRejected(AuthChanges.revokeRole("alice", "writer"), AuthError.ROLE_NOT_GRANTED);
    assertRejected(AuthChanges.addRole(""), AuthError.ROLE_EMPTY);
    assertRejected(AuthChanges.addRole("writer"), AuthError.ROLE_EXISTS);
    assertRejected(AuthChanges.deleteRole("reader"), AuthError.ROLE_NOT_FOUND);
    assertRejected(AuthChanges.grant("writer", allow(READ, "", "b")), AuthError.INVALID_MANAGEMENT);
    assertRejected(
        AuthChanges.grant("reader", allow(READ, "b", "a")), AuthError.INVALID_MANAGEMENT);
    assertRejected(AuthChanges.grant("reader", allow(READ, "a", "b")), AuthError.ROLE_NOT_FOUND);
    assertRejected(AuthChanges.revoke("writer", "a", ""), AuthError.PERMISSION_NOT_GRANTED);
  }

  private static LogCommand.Builder limited(LogCommand.Builder command) {
    command.getAuthChangeBuilder().setMaxHeapBytes(64 << 10);
    return command;
  }

  @Test
  void usersAndRoles_atHeapLimit_canShrinkButNotGrow() {
    String longName = "n".repeat(10_000);
    enableAuth();
    fixture.executeSuccessfully(limited(AuthChanges.addUser(longName)));
    fixture.executeSuccessfully(AuthChanges.addRole(longName + longName));

    assertRejected(limited(AuthChanges.addUser("bob")), AuthError.STORE_FULL);
    assertRejected(limited(AuthChanges.addRole("reader")), AuthError.STORE_FULL);
    assertRejected(limited(AuthChanges.grantRole("alice", "root")), AuthError.STORE_FULL);
    assertRejected(
        limited(AuthChanges.grant("writer", allow(READ, "b", ""))), AuthError.STORE_FULL);
    fixture.executeSuccessfully(limited(AuthChanges.changePassword("alice")));
    fixture.executeSuccessfully(limited(AuthChanges.deleteRole(longName + longName)));
    fixture.executeSuccessfully(limited(AuthChanges.addUser("bob")));
  }

  @Test
  void permissions_sharedByUsers_countOncePerUser() {
    fixture.executeSuccessfully(AuthChanges.addRole("shared"));
    for (int i = 0; i < 30; i++) {
      fixture.executeSuccessfully(AuthChanges.grant("shared", allow(READWRITE, "key" + i, "")));
      fixture.executeSuccessfully(AuthChanges.addUser("user" + i));
      fixture.executeSuccessfully(AuthChanges.grantRole("user" + i, "shared"));
    }

    assertRejected(limited(AuthChanges.addUser("bob")), AuthError.STORE_FULL);
  }

  @Test
  void root_whileAuthEnabled_cannotBeRemoved() {
    enableAuth();
    fixture.executeSuccessfully(AuthChanges.addRole("root"));

    assertRejected(AuthChanges.deleteUser("root"), AuthError.INVALID_MANAGEMENT);
    assertRejected(AuthChanges.revokeRole("root", "root"), AuthError.INVALID_MANAGEMENT);
    assertRejected(AuthChanges.deleteRole("root"), AuthError.INVALID_MANAGEMENT);
    fixture.executeSuccessfully(AuthChanges.disable());
    fixture.executeSuccessfully(AuthChanges.deleteUser("root"));
  }

  @Test
  void permissions_granted_areOrderedAndReplaceThoseForTheSameRange() {
    fixture.executeSuccessfully(AuthChanges.addRole("writer"));
    fixture.executeSuccessfully(AuthChanges.grant("writer", allow(WRITE, "b", "c")));
    fixture.executeSuccessfully(AuthChanges.grant("writer", allow(READ, "a", "")));
    fixture.executeSuccessfully(AuthChanges.grant("writer", allow(READ, "b", "")));
    fixture.executeSuccessfully(AuthChanges.grant("writer", allow(READWRITE, "b", "c")));

    Role writer = state().role("writer").orElseThrow();

    assertThat(writer.getKeyPermissionList())
        .containsExactly(allow(READ, "a", ""), allow(READWRITE, "b", "c"), allow(READ, "b", ""));
    fixture.executeSuccessfully(AuthChanges.revoke("writer", "b", "c"));
    assertThat(state().role("writer").orElseThrow().getKeyPermissionList())
        .containsExactly(allow(READ, "a", ""), allow(READ, "b", ""));
  }

  @Test
  void roleDeleted_usersLoseIt() {
    enableAuth();

    fixture.executeSuccessfully(AuthChanges.deleteRole("writer"));

    assertThat(state().user("alice").orElseThrow().getRolesList()).isEmpty();
    fixture.principal = user("alice");
    assertRejected(put("a/1", 0), AuthError.PERMISSION_DENIED);
  }

  @Test
  void userCommands_requirePermissions() {
    enableAuth();

    fixture.principal = user("alice");
    fixture.executeSuccessfully(put("a/1", 0));
    assertRejected(put("b/1", 0), AuthError.PERMISSION_DENIED);
    assertRejected(AuthChanges.disable(), AuthError.PERMISSION_DENIED);
    fixture.principal = Principal.ANONYMOUS;
    assertRejected(put("a/2", 0), AuthError.USER_EMPTY);
    fixture.principal = user("root");
    fixture.executeSuccessfully(put("b/1", 0));

    assertThat(fixture.keys()).containsExactly("a/1", "b/1");
  }

  @Test
  void usersChangedAfterAuthentication_commandIsRejected() {
    enableAuth();
    Principal identified = user("alice");

    fixture.executeSuccessfully(AuthChanges.addRole("other"));

    fixture.principal = identified;
    assertRejected(put("a/1", 0), AuthError.OLD_REVISION);
  }

  @Test
  void leaseWithForbiddenKeys_userCannotAttachKeys() {
    enableAuth();
    fixture.executeSuccessfully(
        LogCommand.newBuilder().setLeaseGrant(LeaseGrantRequest.newBuilder().setID(7).setTTL(60)));
    fixture.principal = user("alice");
    fixture.executeSuccessfully(put("a/1", 7));
    fixture.executeSuccessfully(put("a/2", 7));
    fixture.principal = Principal.MEMBER;

    fixture.executeSuccessfully(put("b/1", 7));

    fixture.principal = user("alice");
    assertRejected(put("a/3", 7), AuthError.PERMISSION_DENIED);
    assertRejected(
        LogCommand.newBuilder().setLeaseRevoke(LeaseRevokeRequest.newBuilder().setID(7)),
        AuthError.PERMISSION_DENIED);
    fixture.executeSuccessfully(put("a/1", 0));
  }

  /// Each change takes away Alice's permission to write the prefix `b/`.
  static Stream<LogCommand.Builder> revocations() {
    return Stream.of(
        AuthChanges.revoke("second", "b/", "b0"),
        AuthChanges.grant("second", allow(READ, "b/", "b0")),
        AuthChanges.revokeRole("alice", "second"),
        AuthChanges.deleteRole("second"));
  }

  @ParameterizedTest
  @MethodSource("revocations")
  void userHasAttachedKey_losesPermissionForIt_cannotAttachOthers(LogCommand.Builder revocation) {
    enableAuth();
    fixture.executeSuccessfully(AuthChanges.addRole("second"));
    fixture.executeSuccessfully(AuthChanges.grant("second", allow(WRITE, "b/", "b0")));
    fixture.executeSuccessfully(AuthChanges.grantRole("alice", "second"));
    fixture.executeSuccessfully(
        LogCommand.newBuilder().setLeaseGrant(LeaseGrantRequest.newBuilder().setID(7).setTTL(60)));
    fixture.principal = user("alice");
    fixture.executeSuccessfully(put("b/1", 7));
    fixture.principal = Principal.MEMBER;

    fixture.executeSuccessfully(revocation);

    fixture.principal = user("alice");
    assertRejected(put("a/1", 7), AuthError.PERMISSION_DENIED);
    fixture.executeSuccessfully(put("a/1", 0));
  }

  @Test
  void userDeniedALease_forbiddenKeyIsDetached_canRevokeIt() {
    enableAuth();
    fixture.executeSuccessfully(
        LogCommand.newBuilder().setLeaseGrant(LeaseGrantRequest.newBuilder().setID(7).setTTL(60)));
    fixture.executeSuccessfully(put("a/1", 7));
    fixture.executeSuccessfully(put("b/1", 7));
    LogCommand.Builder revoke =
        LogCommand.newBuilder().setLeaseRevoke(LeaseRevokeRequest.newBuilder().setID(7));
    fixture.principal = user("alice");
    assertRejected(revoke.clone(), AuthError.PERMISSION_DENIED);
    assertRejected(revoke.clone(), AuthError.PERMISSION_DENIED);

    fixture.principal = Principal.MEMBER;
    fixture.executeSuccessfully(put("b/1", 0));

    fixture.principal = user("alice");
    fixture.executeSuccessfully(revoke);
  }

  @Test
  void internalCommands_whileAuthEnabled_areExecuted() {
    enableAuth();
    LogCommand.Builder attributes =
        LogCommand.newBuilder()
            .setMemberAttributes(MemberAttributes.newBuilder().setMemberId(5).setName("five"));

    fixture.executeSuccessfully(attributes);

    fixture.principal = user("root");
    assertRejected(attributes, AuthError.PERMISSION_DENIED);
    assertRejected(AuthChanges.authenticate("root", 1, "secret"), AuthError.PERMISSION_DENIED);
  }

  @Test
  void authenticate_applied_issuesTokenValidUntilUserChanges() {
    fixture.principal = Principal.MEMBER;
    assertRejected(AuthChanges.authenticate("alice", 1, "secret"), AuthError.NOT_ENABLED);
    enableAuth();
    long revision = state().revision();
    assertRejected(
        AuthChanges.authenticate("alice", revision - 1, "secret"), AuthError.OLD_REVISION);

    String rest =
        fixture
            .execute(
                AuthChanges.authenticate("alice", revision, "secret"), AuthenticateResponse.class)
            .getToken();

    assertThat(rest).isEqualTo("." + fixture.appliedIndex.get());
    assertThat(fixture.tokens.resolve("secret" + rest, revision)).contains(user("alice"));
    fixture.executeSuccessfully(AuthChanges.changePassword("alice"));
    assertThat(fixture.tokens.resolve("secret" + rest, revision)).isEmpty();
  }

  @Test
  void auth_disabled_invalidatesAllTokens() {
    enableAuth();
    fixture.execute(AuthChanges.authenticate("alice", state().revision(), "secret"));
    String token = "secret." + fixture.appliedIndex.get();
    assertThat(fixture.tokens.resolve(token, 1)).isPresent();

    fixture.executeSuccessfully(AuthChanges.disable());

    assertThat(fixture.tokens.resolve(token, 1)).isEmpty();
    fixture.principal = Principal.ANONYMOUS;
    fixture.executeSuccessfully(put("b/1", 0));
  }

  @Test
  void memberRestarted_keepsUsersAndPermissions() {
    enableAuth();
    long revision = state().revision();

    fixture.close();
    fixture = new ApplyFixture(directory.resolve("member"));

    assertThat(state().isEnabled()).isTrue();
    assertThat(state().revision()).isEqualTo(revision);
    fixture.principal = user("alice");
    fixture.executeSuccessfully(put("a/1", 0));
    assertRejected(put("b/1", 0), AuthError.PERMISSION_DENIED);
  }

  @Test
  void snapshotInstalled_replacesUsersAndPermissions() {
    enableAuth();
    try (ApplyFixture behind = new ApplyFixture(directory.resolve("behind"))) {
      behind.tokens.register("alice", SimpleTokenProvider.hashSecret("secret"), 1);

      behind.install(fixture, directory.resolve("checkpoint"));

      assertThat(behind.store.auth(AuthState::of).isEnabled()).isTrue();
      behind.principal = Principal.ANONYMOUS;
      assertThat(behind.executeRejected(put("a/1", 0)))
          .isEqualTo(new Rejection.Auth(AuthError.USER_EMPTY));
      assertThat(behind.tokens.resolve("secret.1", 1))
          .as("may have been invalidated in the meantime")
          .isEmpty();
    }
  }

  @Test
  void unusedToken_expiresAfterTtl() {
    enableAuth();
    fixture.execute(AuthChanges.authenticate("alice", state().revision(), "secret"));

    fixture.clock.advance(Duration.ofMinutes(5));

    assertThat(fixture.tokens.resolve("secret." + fixture.appliedIndex.get(), 1)).isEmpty();
  }
}
