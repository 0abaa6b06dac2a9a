package io.kvorum.replica.auth;

import static io.kvorum.mvcc.KeyOrder.KEY_ORDER;
import static io.kvorum.proto.auth.Permission.Type.READ;
import static io.kvorum.proto.auth.Permission.Type.READWRITE;
import static io.kvorum.proto.auth.Permission.Type.WRITE;
import static io.kvorum.replica.auth.AuthRecords.REVISION;
import static io.kvorum.replica.auth.AuthRecords.allow;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.kvorum.lease.LeaseId;
import io.kvorum.proto.auth.User;
import io.kvorum.proto.etcd.Compare;
import io.kvorum.proto.etcd.DeleteRangeRequest;
import io.kvorum.proto.etcd.LeaseRevokeRequest;
import io.kvorum.proto.etcd.PutRequest;
import io.kvorum.proto.etcd.RangeRequest;
import io.kvorum.proto.etcd.RequestOp;
import io.kvorum.proto.etcd.TxnRequest;
import io.kvorum.replica.auth.AuthState.LeasedKeys;
import io.kvorum.replica.auth.RequiredAccess.AccessType;
import io.kvorum.replica.command.AuthError;
import io.kvorum.replica.command.Principal;
import io.kvorum.replica.proto.command.LogCommand;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/// Tests authorization decisions. Alice can read and write `a` to `c`, read `c` to `e`, and write
/// `w`. Bob has no role.
class AuthStateTest {
  private static final Principal ALICE = new Principal.User("alice", REVISION);
  private static final Principal BOB = new Principal.User("bob", REVISION);
  private static final Principal ROOT = new Principal.User("root", REVISION);
  private static final LeaseId LEASE = new LeaseId(7);

  private final AuthState state =
      new AuthRecords()
          .withRole("own", allow(READWRITE, "a", "c"), allow(WRITE, "w", ""))
          .withRole("shared", allow(READ, "c", "e"))
          .withUser("alice", "own", "shared")
          .withUser("bob")
          .state();

  private Map<LeaseId, List<String>> attached = Map.of();

  private final LeasedKeys leased =
      (lease, condition) ->
          attached.getOrDefault(lease, List.of()).stream()
              .map(ByteString::copyFromUtf8)
              .allMatch(condition);

  @Test
  void rangeRead_withSeveralPermissions_needsAllKeysCovered() {
    assertThat(checkRead(ALICE, "a", "")).isEmpty();
    assertThat(checkRead(ALICE, "a", "e")).as("spans two roles").isEmpty();
    assertThat(checkRead(ALICE, "a", "f")).contains(AuthError.PERMISSION_DENIED);
    assertThat(checkRead(ALICE, "b", "\0"))
        .as("open-ended range")
        .contains(AuthError.PERMISSION_DENIED);
    assertThat(checkRead(ALICE, "w", "")).as("write-only").contains(AuthError.PERMISSION_DENIED);
    assertThat(checkRead(BOB, "a", "")).contains(AuthError.PERMISSION_DENIED);
    assertThat(checkRead(ROOT, "\0", "\0")).isEmpty();
  }

  @Test
  void unverifiedPrincipals_areRejectedWithReason() {
    assertThat(checkRead(Principal.ANONYMOUS, "a", "")).contains(AuthError.USER_EMPTY);
    assertThat(checkRead(new Principal.User("alice", REVISION - 1), "a", ""))
        .contains(AuthError.OLD_REVISION);
    assertThat(checkRead(new Principal.User("root", REVISION - 1), "a", ""))
        .contains(AuthError.OLD_REVISION);
    assertThat(checkRead(new Principal.User("deleted", REVISION), "a", ""))
        .contains(AuthError.PERMISSION_DENIED);
    assertThat(checkRead(Principal.MEMBER, "a", "")).isEmpty();
  }

  @Test
  void authDisabled_everythingIsAllowed() {
    AuthState disabled = state.with(state.status().toBuilder().setEnabled(false).build());

    assertThat(disabled.authorize(Principal.ANONYMOUS, RequiredAccess.ROOT, leased)).isEmpty();
    assertThat(disabled.authorize(Principal.ANONYMOUS, RequiredAccess.MEMBERS_ONLY, leased))
        .isEmpty();
  }

  @Test
  void rootOnlyRequests_ignoreAuthRevision() {
    assertThat(state.authorize(new Principal.User("root", 1), RequiredAccess.ROOT, leased))
        .isEmpty();
    assertThat(state.authorize(ALICE, RequiredAccess.ROOT, leased))
        .contains(AuthError.PERMISSION_DENIED);
    assertThat(state.authorize(Principal.ANONYMOUS, RequiredAccess.ROOT, leased))
        .contains(AuthError.USER_EMPTY);
    assertThat(
            state.authorize(new Principal.User("deleted", REVISION), RequiredAccess.ROOT, leased))
        .contains(AuthError.USER_NOT_FOUND);
  }

  @Test
  void internalCommands_requestedByRoot_areDenied() {
    assertThat(state.authorize(ROOT, RequiredAccess.MEMBERS_ONLY, leased))
        .contains(AuthError.PERMISSION_DENIED);
    assertThat(state.authorize(Principal.MEMBER, RequiredAccess.MEMBERS_ONLY, leased)).isEmpty();
  }

  @Test
  void usersAndRoles_areVisibleToThemselvesAndRoot() {
    assertThat(state.authorize(ALICE, new RequiredAccess.ReadUser("alice"), leased)).isEmpty();
    assertThat(state.authorize(ALICE, new RequiredAccess.ReadUser("bob"), leased))
        .contains(AuthError.PERMISSION_DENIED);
    assertThat(state.authorize(ALICE, new RequiredAccess.ReadRole("own"), leased)).isEmpty();
    assertThat(state.authorize(BOB, new RequiredAccess.ReadRole("own"), leased))
        .contains(AuthError.PERMISSION_DENIED);
    assertThat(state.authorize(ROOT, new RequiredAccess.ReadRole("own"), leased)).isEmpty();
    assertThat(state.authorize(Principal.ANONYMOUS, new RequiredAccess.ReadUser("bob"), leased))
        .contains(AuthError.USER_EMPTY);
    assertThat(state.authorize(Principal.ANONYMOUS, new RequiredAccess.ReadRole("own"), leased))
        .contains(AuthError.USER_EMPTY);
  }

  /// CVE-2026-33343: etcd did not check nested transactions.
  @Test
  void nestedTransaction_withForbiddenOperation_isDeniedAsAWhole() {
    for (RequestOp forbidden : List.of(get("z"), put("c"), delete("a", "d"))) {
      TxnRequest inner = TxnRequest.newBuilder().addFailure(forbidden).build();
      RequestOp nested = RequestOp.newBuilder().setRequestTxn(inner).build();

      assertThat(checkWrite(ALICE, TxnRequest.newBuilder().addSuccess(nested)))
          .as("%s", forbidden)
          .contains(AuthError.PERMISSION_DENIED);
    }
  }

  @Test
  void transaction_anyOperationForbidden_isDenied() {
    TxnRequest.Builder allowed =
        TxnRequest.newBuilder()
            .addCompare(compare("a", ""))
            .addSuccess(put("a"))
            .addFailure(get("d"));

    assertThat(checkWrite(ALICE, allowed)).isEmpty();
    assertThat(checkWrite(ALICE, allowed.clone().addCompare(compare("w", ""))))
        .contains(AuthError.PERMISSION_DENIED);
    assertThat(checkWrite(ALICE, allowed.clone().addCompare(compare("a", "\0"))))
        .as("compare range")
        .contains(AuthError.PERMISSION_DENIED);
    assertThat(checkWrite(ALICE, allowed.clone().addFailure(put("d"))))
        .as("the branch that is not taken")
        .contains(AuthError.PERMISSION_DENIED);
  }

  @Test
  void emptyTransaction_anonymous_isAllowed() {
    assertThat(checkWrite(Principal.ANONYMOUS, TxnRequest.newBuilder())).isEmpty();
  }

  @Test
  void keylessTransaction_staleToken_isRejectedOnlyAsRead() {
    Principal stale = new Principal.User("alice", REVISION - 1);
    TxnRequest empty = TxnRequest.getDefaultInstance();
    RequestOp nested = RequestOp.newBuilder().setRequestTxn(empty).build();

    assertThat(state.authorize(stale, RequiredAccess.forRead(empty), leased))
        .contains(AuthError.OLD_REVISION);
    assertThat(checkWrite(stale, TxnRequest.newBuilder().addSuccess(nested))).isEmpty();
    assertThat(checkWrite(stale, TxnRequest.newBuilder().addSuccess(nested).addFailure(get("a"))))
        .contains(AuthError.OLD_REVISION);
  }

  @Test
  void prevKv_withoutReadPermission_isDenied() {
    assertThat(authorize(ALICE, LogCommand.newBuilder().setPut(putOf("w", false)))).isEmpty();
    assertThat(authorize(ALICE, LogCommand.newBuilder().setPut(putOf("w", true))))
        .contains(AuthError.PERMISSION_DENIED);
    DeleteRangeRequest.Builder delete = DeleteRangeRequest.newBuilder().setKey(bytes("w"));
    assertThat(authorize(ALICE, LogCommand.newBuilder().setDeleteRange(delete))).isEmpty();
    assertThat(authorize(ALICE, LogCommand.newBuilder().setDeleteRange(delete.setPrevKv(true))))
        .contains(AuthError.PERMISSION_DENIED);
  }

  /// Revoking a lease deletes all its keys.
  @Test
  void leaseWithForbiddenKeys_cannotBeRevokedOrAttachedTo() {
    LogCommand.Builder revoke =
        LogCommand.newBuilder().setLeaseRevoke(LeaseRevokeRequest.newBuilder().setID(7));
    LogCommand.Builder attach =
        LogCommand.newBuilder().setPut(putOf("a", false).toBuilder().setLease(7));
    attached = Map.of(LEASE, List.of("a", "w"));
    assertThat(authorize(ALICE, revoke)).isEmpty();
    assertThat(authorize(ALICE, attach)).isEmpty();

    attached = Map.of(LEASE, List.of("a", "w", "z"));

    assertThat(authorize(ALICE, revoke)).contains(AuthError.PERMISSION_DENIED);
    assertThat(authorize(ALICE, attach)).contains(AuthError.PERMISSION_DENIED);
    assertThat(authorize(ROOT, revoke)).isEmpty();
  }

  @Test
  void leaseRead_needsReadPermissionOnItsKeys() {
    attached = Map.of(LEASE, List.of("a", "d"));
    assertThat(checkLeaseRead(ALICE)).isEmpty();
    assertThat(checkLeaseRead(BOB)).contains(AuthError.PERMISSION_DENIED);

    attached = Map.of(LEASE, List.of("a", "w"));

    assertThat(checkLeaseRead(ALICE)).contains(AuthError.PERMISSION_DENIED);
  }

  /// Matches which of these requests etcd allows, and its errors for the others.
  @Test
  void leaseWithoutKeys_read_needsAnyUser() {
    Principal stale = new Principal.User("alice", REVISION - 1);
    assertThat(checkLeaseRead(BOB)).isEmpty();
    assertThat(checkLeaseRead(stale)).isEmpty();
    assertThat(checkLeaseRead(Principal.ANONYMOUS)).contains(AuthError.USER_EMPTY);

    attached = Map.of(LEASE, List.of("a"));

    assertThat(checkLeaseRead(stale)).contains(AuthError.OLD_REVISION);
    assertThat(checkLeaseRead(new Principal.User("root", REVISION - 1))).isEmpty();
  }

  private Optional<AuthError> checkLeaseRead(Principal principal) {
    return state.authorize(
        principal, new RequiredAccess.Leases(AccessType.READ, List.of(LEASE)), leased);
  }

  /// The name comes from a certificate, which may also have no name.
  @Test
  void unknownUserNames_areAuthenticatedButHaveNoPermissions() {
    Principal unknownUser = new Principal.User("stranger", REVISION);
    Principal unnamed = new Principal.User("", REVISION);

    assertThat(checkRead(unknownUser, "a", "")).contains(AuthError.PERMISSION_DENIED);
    assertThat(checkRead(unnamed, "a", "")).contains(AuthError.PERMISSION_DENIED);
    assertThat(state.authorize(unknownUser, RequiredAccess.ROOT, leased))
        .contains(AuthError.USER_NOT_FOUND);
    assertThat(state.authorize(unnamed, RequiredAccess.ROOT, leased))
        .contains(AuthError.USER_EMPTY);
    assertThat(state.authorize(unknownUser, RequiredAccess.ANY_USER, leased)).isEmpty();
    assertThat(state.authorize(unnamed, RequiredAccess.ANY_USER, leased)).isEmpty();
  }

  @Test
  void roleChangedOrRemoved_usersGetNewPermissions() {
    AuthState without = state.withoutRole("shared");
    AuthState wider =
        state.with(
            state.role("shared").orElseThrow().toBuilder()
                .addKeyPermission(allow(READ, "x", "z"))
                .build());

    assertThat(without.authorize(ALICE, readAccess("c", "d"), leased))
        .contains(AuthError.PERMISSION_DENIED);
    assertThat(without.authorize(ALICE, readAccess("a", "c"), leased)).isEmpty();
    assertThat(wider.authorize(ALICE, readAccess("x", "z"), leased)).isEmpty();
  }

  @Test
  void userChanged_getsPermissionsOfNewRoles() {
    User bob = state.user("bob").orElseThrow().toBuilder().addRoles("shared").build();

    AuthState changed = state.with(List.of(bob));

    assertThat(changed.authorize(BOB, readAccess("c", "e"), leased)).isEmpty();
    assertThat(changed.withoutUser("bob").authorize(BOB, readAccess("c", "e"), leased))
        .contains(AuthError.PERMISSION_DENIED);
  }

  @Test
  void newStore_hasAuthDisabledAtRevisionOne() {
    AuthState empty = AuthState.of(new TreeMap<>(KEY_ORDER));

    assertThat(empty.isEnabled()).isFalse();
    assertThat(empty.revision()).isEqualTo(1);
    assertThat(empty.users()).isEmpty();
  }

  @Test
  void namesOutsideBmp_areSortedByBytes() {
    List<String> names = Arrays.asList("\uff5e", "😀", "b", "ab", "a");

    names.sort(AuthState.BY_NAME);

    assertThat(names).containsExactly("a", "ab", "b", "\uff5e", "😀");
  }

  private Optional<AuthError> checkRead(Principal principal, String key, String rangeEnd) {
    return state.authorize(principal, readAccess(key, rangeEnd), leased);
  }

  private static RequiredAccess readAccess(String key, String rangeEnd) {
    return RequiredAccess.forRead(
        RangeRequest.newBuilder().setKey(bytes(key)).setRangeEnd(bytes(rangeEnd)).build());
  }

  private Optional<AuthError> checkWrite(Principal principal, TxnRequest.Builder txn) {
    return authorize(principal, LogCommand.newBuilder().setTxn(txn));
  }

  private Optional<AuthError> authorize(Principal principal, LogCommand.Builder command) {
    return state.authorize(principal, RequiredAccess.of(command.build()), leased);
  }

  private static RequestOp get(String key) {
    return RequestOp.newBuilder()
        .setRequestRange(RangeRequest.newBuilder().setKey(bytes(key)))
        .build();
  }

  private static RequestOp put(String key) {
    return RequestOp.newBuilder().setRequestPut(putOf(key, false)).build();
  }

  private static PutRequest putOf(String key, boolean prevKv) {
    return PutRequest.newBuilder().setKey(bytes(key)).setPrevKv(prevKv).build();
  }

  private static RequestOp delete(String key, String rangeEnd) {
    return RequestOp.newBuilder()
        .setRequestDeleteRange(
            DeleteRangeRequest.newBuilder().setKey(bytes(key)).setRangeEnd(bytes(rangeEnd)))
        .build();
  }

  private static Compare compare(String key, String rangeEnd) {
    return Compare.newBuilder().setKey(bytes(key)).setRangeEnd(bytes(rangeEnd)).build();
  }

  private static ByteString bytes(String text) {
    return ByteString.copyFromUtf8(text);
  }
}
