package io.kvorum.replica.auth;

import static io.kvorum.proto.auth.Permission.Type.READ;
import static io.kvorum.proto.auth.Permission.Type.READWRITE;
import static io.kvorum.proto.auth.Permission.Type.WRITE;
import static io.kvorum.replica.apply.Workbench.bytes;
import static io.kvorum.replica.auth.AuthRecords.may;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.proto.auth.Role;
import io.kvorum.proto.etcd.AuthenticateResponse;
import io.kvorum.proto.etcd.LeaseGrantRequest;
import io.kvorum.proto.etcd.LeaseRevokeRequest;
import io.kvorum.proto.etcd.PutRequest;
import io.kvorum.replica.apply.Workbench;
import io.kvorum.replica.command.AuthRefusal;
import io.kvorum.replica.command.Rejection;
import io.kvorum.replica.command.Requester;
import io.kvorum.replica.proto.command.LogCommand;
import io.kvorum.replica.proto.command.MemberAttributes;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests user and role changes and their effect on other commands (spec/api.md §3.7).
class AuthCommandsTest {
  @TempDir private Path directory;
  private Workbench bench;

  @BeforeEach
  void open() {
    bench = new Workbench(directory.resolve("member"));
  }

  @AfterEach
  void close() {
    bench.close();
  }

  private AuthState state() {
    return bench.store.auth(AuthState::of);
  }

  private void assertRefused(LogCommand.Builder command, AuthRefusal why) {
    assertThat(bench.rejection(command)).isEqualTo(new Rejection.Auth(why));
  }

  /// Adds Alice, who can write the prefix `a/`, and enables auth. Later commands are issued by the
  /// member itself.
  private void turnOn() {
    bench.applied(AuthChanges.addUser("alice"));
    bench.applied(AuthChanges.addRole("writer"));
    bench.applied(AuthChanges.grant("writer", may(READWRITE, "a/", "a0")));
    bench.applied(AuthChanges.grantRole("alice", "writer"));
    AuthChanges.toTurnOn().forEach(bench::applied);
    bench.requester = Requester.MEMBER;
  }

  private Requester.User user(String name) {
    return new Requester.User(name, state().revision());
  }

  private static LogCommand.Builder put(String key, long lease) {
    return LogCommand.newBuilder()
        .setPut(PutRequest.newBuilder().setKey(bytes(key)).setLease(lease));
  }

  @Test
  void accessControl_turnedOnWithoutRoot_isRefused() {
    assertRefused(AuthChanges.enable(), AuthRefusal.ROOT_USER_MISSING);
    bench.applied(AuthChanges.addUser("root"));
    assertRefused(AuthChanges.enable(), AuthRefusal.ROOT_ROLE_MISSING);
    bench.applied(AuthChanges.grantRole("root", "root"));
    long revision = state().revision();

    bench.applied(AuthChanges.enable());

    assertThat(state().isEnabled()).isTrue();
    assertThat(state().revision()).isEqualTo(revision);
  }

  @Test
  void usersAndRoles_changed_raiseOnlyTheAuthRevision() {
    long head = bench.store.head();
    assertThat(state().revision()).isEqualTo(1);

    bench.applied(AuthChanges.addUser("alice"));
    bench.applied(AuthChanges.addRole("writer"));
    bench.applied(AuthChanges.grantRole("alice", "writer"));
    bench.applied(AuthChanges.grantRole("alice", "writer"));

    assertThat(state().revision()).as("the second grant changed nothing").isEqualTo(4);
    assertThat(bench.store.head()).isEqualTo(head);
  }

  @Test
  void changesThatCannotBe_applied_areRefusedWithTheReason() {
    bench.applied(AuthChanges.addUser("alice"));
    bench.applied(AuthChanges.addRole("writer"));

    assertRefused(AuthChanges.addUser(""), AuthRefusal.USER_EMPTY);
    assertRefused(AuthChanges.addUser("alice"), AuthRefusal.USER_EXISTS);
    assertRefused(AuthChanges.deleteUser("bob"), AuthRefusal.USER_NOT_FOUND);
    assertRefused(AuthChanges.changePassword("bob"), AuthRefusal.USER_NOT_FOUND);
    assertRefused(AuthChanges.grantRole("bob", "writer"), AuthRefusal.USER_NOT_FOUND);
    assertRefused(AuthChanges.grantRole("alice", "reader"), AuthRefusal.ROLE_NOT_FOUND);
    assertRefused(AuthChanges.revokeRole("alice", "writer"), AuthRefusal.ROLE_NOT_GRANTED);
    assertRefused(AuthChanges.addRole(""), AuthRefusal.ROLE_EMPTY);
    assertRefused(AuthChanges.addRole("writer"), AuthRefusal.ROLE_EXISTS);
    assertRefused(AuthChanges.deleteRole("reader"), AuthRefusal.ROLE_NOT_FOUND);
    assertRefused(AuthChanges.grant("writer", may(READ, "", "b")), AuthRefusal.INVALID_MANAGEMENT);
    assertRefused(AuthChanges.grant("reader", may(READ, "b", "a")), AuthRefusal.INVALID_MANAGEMENT);
    assertRefused(AuthChanges.grant("reader", may(READ, "a", "b")), AuthRefusal.ROLE_NOT_FOUND);
    assertRefused(AuthChanges.revoke("writer", "a", ""), AuthRefusal.PERMISSION_NOT_GRANTED);
  }

  @Test
  void root_whileAccessControlIsOn_cannotBeRemoved() {
    turnOn();
    bench.applied(AuthChanges.addRole("root"));

    assertRefused(AuthChanges.deleteUser("root"), AuthRefusal.INVALID_MANAGEMENT);
    assertRefused(AuthChanges.revokeRole("root", "root"), AuthRefusal.INVALID_MANAGEMENT);
    assertRefused(AuthChanges.deleteRole("root"), AuthRefusal.INVALID_MANAGEMENT);
    bench.applied(AuthChanges.disable());
    bench.applied(AuthChanges.deleteUser("root"));
  }

  @Test
  void permissions_granted_areOrderedAndReplaceThoseForTheSameRange() {
    bench.applied(AuthChanges.addRole("writer"));
    bench.applied(AuthChanges.grant("writer", may(WRITE, "b", "c")));
    bench.applied(AuthChanges.grant("writer", may(READ, "a", "")));
    bench.applied(AuthChanges.grant("writer", may(READ, "b", "")));
    bench.applied(AuthChanges.grant("writer", may(READWRITE, "b", "c")));

    Role writer = state().role("writer").orElseThrow();

    assertThat(writer.getKeyPermissionList())
        .containsExactly(may(READ, "a", ""), may(READWRITE, "b", "c"), may(READ, "b", ""));
    bench.applied(AuthChanges.revoke("writer", "b", "c"));
    assertThat(state().role("writer").orElseThrow().getKeyPermissionList())
        .containsExactly(may(READ, "a", ""), may(READ, "b", ""));
  }

  @Test
  void roleDeleted_usersLoseIt() {
    turnOn();

    bench.applied(AuthChanges.deleteRole("writer"));

    assertThat(state().user("alice").orElseThrow().getRolesList()).isEmpty();
    bench.requester = user("alice");
    assertRefused(put("a/1", 0), AuthRefusal.PERMISSION_DENIED);
  }

  @Test
  void commands_requestedByUsers_needTheirRights() {
    turnOn();

    bench.requester = user("alice");
    bench.applied(put("a/1", 0));
    assertRefused(put("b/1", 0), AuthRefusal.PERMISSION_DENIED);
    assertRefused(AuthChanges.disable(), AuthRefusal.PERMISSION_DENIED);
    bench.requester = Requester.NOBODY;
    assertRefused(put("a/2", 0), AuthRefusal.USER_EMPTY);
    bench.requester = user("root");
    bench.applied(put("b/1", 0));

    assertThat(bench.keys()).containsExactly("a/1", "b/1");
  }

  @Test
  void usersChangedAfterARequesterWasIdentified_commandIsRefused() {
    turnOn();
    Requester identified = user("alice");

    bench.applied(AuthChanges.addRole("other"));

    bench.requester = identified;
    assertRefused(put("a/1", 0), AuthRefusal.OLD_REVISION);
  }

  @Test
  void lease_withKeysOfOthers_getsNoFurtherKeysOfAUser() {
    turnOn();
    bench.applied(
        LogCommand.newBuilder().setLeaseGrant(LeaseGrantRequest.newBuilder().setID(7).setTTL(60)));
    bench.requester = user("alice");
    bench.applied(put("a/1", 7));
    bench.applied(put("a/2", 7));
    bench.requester = Requester.MEMBER;

    bench.applied(put("b/1", 7));

    bench.requester = user("alice");
    assertRefused(put("a/3", 7), AuthRefusal.PERMISSION_DENIED);
    assertRefused(
        LogCommand.newBuilder().setLeaseRevoke(LeaseRevokeRequest.newBuilder().setID(7)),
        AuthRefusal.PERMISSION_DENIED);
    bench.applied(put("a/1", 0));
  }

  @Test
  void commandsOfTheMemberItself_whileAccessControlIsOn_areExecuted() {
    turnOn();
    LogCommand.Builder attributes =
        LogCommand.newBuilder()
            .setMemberAttributes(MemberAttributes.newBuilder().setMemberId(5).setName("five"));

    bench.applied(attributes);

    bench.requester = user("root");
    assertRefused(attributes, AuthRefusal.PERMISSION_DENIED);
    assertRefused(AuthChanges.login("root", 1, "secret"), AuthRefusal.PERMISSION_DENIED);
  }

  @Test
  void login_applied_makesATokenUntilTheUserChanges() {
    bench.requester = Requester.MEMBER;
    assertRefused(AuthChanges.login("alice", 1, "secret"), AuthRefusal.NOT_ENABLED);
    turnOn();
    long revision = state().revision();
    assertRefused(AuthChanges.login("alice", revision - 1, "secret"), AuthRefusal.OLD_REVISION);

    String rest =
        bench
            .execute(AuthChanges.login("alice", revision, "secret"), AuthenticateResponse.class)
            .getToken();

    assertThat(rest).isEqualTo("." + bench.appliedIndex.get());
    assertThat(bench.tokens.owner("secret" + rest, revision)).contains(user("alice"));
    bench.applied(AuthChanges.changePassword("alice"));
    assertThat(bench.tokens.owner("secret" + rest, revision)).isEmpty();
  }

  @Test
  void accessControl_turnedOff_endsAllTokens() {
    turnOn();
    bench.execute(AuthChanges.login("alice", state().revision(), "secret"));
    String token = "secret." + bench.appliedIndex.get();
    assertThat(bench.tokens.owner(token, 1)).isPresent();

    bench.applied(AuthChanges.disable());

    assertThat(bench.tokens.owner(token, 1)).isEmpty();
    bench.requester = Requester.NOBODY;
    bench.applied(put("b/1", 0));
  }

  @Test
  void memberRestarted_usersAndRightsAreAsBefore() {
    turnOn();
    long revision = state().revision();

    bench.close();
    bench = new Workbench(directory.resolve("member"));

    assertThat(state().isEnabled()).isTrue();
    assertThat(state().revision()).isEqualTo(revision);
    bench.requester = user("alice");
    bench.applied(put("a/1", 0));
    assertRefused(put("b/1", 0), AuthRefusal.PERMISSION_DENIED);
  }

  @Test
  void snapshotInstalled_usersAndRightsAreThoseOfTheSnapshot() {
    turnOn();
    try (Workbench behind = new Workbench(directory.resolve("behind"))) {
      behind.tokens.issued("alice", SimpleTokens.hashOf("secret"), 1);

      behind.install(bench, directory.resolve("checkpoint"));

      assertThat(behind.store.auth(AuthState::of).isEnabled()).isTrue();
      behind.requester = Requester.NOBODY;
      assertThat(behind.rejection(put("a/1", 0)))
          .isEqualTo(new Rejection.Auth(AuthRefusal.USER_EMPTY));
      assertThat(behind.tokens.owner("secret.1", 1))
          .as("may have been invalidated in the meantime")
          .isEmpty();
    }
  }

  @Test
  void tokenNotUsed_lifePasses_isOver() {
    turnOn();
    bench.execute(AuthChanges.login("alice", state().revision(), "secret"));

    bench.clock.advance(Duration.ofMinutes(5));

    assertThat(bench.tokens.owner("secret." + bench.appliedIndex.get(), 1)).isEmpty();
  }
}
