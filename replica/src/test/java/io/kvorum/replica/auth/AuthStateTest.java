package io.kvorum.replica.auth;

import static io.kvorum.mvcc.KeyOrder.KEY_ORDER;
import static io.kvorum.proto.auth.Permission.Type.READ;
import static io.kvorum.proto.auth.Permission.Type.READWRITE;
import static io.kvorum.proto.auth.Permission.Type.WRITE;
import static io.kvorum.replica.auth.AuthRecords.REVISION;
import static io.kvorum.replica.auth.AuthRecords.may;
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
import io.kvorum.replica.auth.RequiredAccess.Right;
import io.kvorum.replica.command.AuthRefusal;
import io.kvorum.replica.command.Requester;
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
  private static final Requester ALICE = new Requester.User("alice", REVISION);
  private static final Requester BOB = new Requester.User("bob", REVISION);
  private static final Requester ROOT = new Requester.User("root", REVISION);
  private static final LeaseId LEASE = new LeaseId(7);

  private final AuthState state =
      new AuthRecords()
          .withRole("own", may(READWRITE, "a", "c"), may(WRITE, "w", ""))
          .withRole("shared", may(READ, "c", "e"))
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
  void ranges_readWithSeveralPermissions_needAllTheirKeys() {
    assertThat(reads(ALICE, "a", "")).isEmpty();
    assertThat(reads(ALICE, "a", "e")).as("spans two roles").isEmpty();
    assertThat(reads(ALICE, "a", "f")).contains(AuthRefusal.PERMISSION_DENIED);
    assertThat(reads(ALICE, "b", "\0"))
        .as("without an end")
        .contains(AuthRefusal.PERMISSION_DENIED);
    assertThat(reads(ALICE, "w", "")).as("write-only").contains(AuthRefusal.PERMISSION_DENIED);
    assertThat(reads(BOB, "a", "")).contains(AuthRefusal.PERMISSION_DENIED);
    assertThat(reads(ROOT, "\0", "\0")).isEmpty();
  }

  @Test
  void requesters_whoseIdentityIsNotCertain_getTheReason() {
    assertThat(reads(Requester.NOBODY, "a", "")).contains(AuthRefusal.USER_EMPTY);
    assertThat(reads(new Requester.User("alice", REVISION - 1), "a", ""))
        .contains(AuthRefusal.OLD_REVISION);
    assertThat(reads(new Requester.User("root", REVISION - 1), "a", ""))
        .contains(AuthRefusal.OLD_REVISION);
    assertThat(reads(new Requester.User("deleted", REVISION), "a", ""))
        .contains(AuthRefusal.PERMISSION_DENIED);
    assertThat(reads(Requester.MEMBER, "a", "")).isEmpty();
  }

  @Test
  void accessControlOff_anythingRequested_isAllowed() {
    AuthState off = state.with(state.status().toBuilder().setEnabled(false).build());

    assertThat(off.refusal(Requester.NOBODY, RequiredAccess.ROOT, leased)).isEmpty();
    assertThat(off.refusal(Requester.NOBODY, RequiredAccess.MEMBERS_ONLY, leased)).isEmpty();
  }

  @Test
  void rootOnlyRequests_judged_ignoreTheRevision() {
    assertThat(state.refusal(new Requester.User("root", 1), RequiredAccess.ROOT, leased)).isEmpty();
    assertThat(state.refusal(ALICE, RequiredAccess.ROOT, leased))
        .contains(AuthRefusal.PERMISSION_DENIED);
    assertThat(state.refusal(Requester.NOBODY, RequiredAccess.ROOT, leased))
        .contains(AuthRefusal.USER_EMPTY);
    assertThat(state.refusal(new Requester.User("deleted", REVISION), RequiredAccess.ROOT, leased))
        .contains(AuthRefusal.USER_NOT_FOUND);
  }

  @Test
  void commandsOfMembers_requestedByRoot_areDenied() {
    assertThat(state.refusal(ROOT, RequiredAccess.MEMBERS_ONLY, leased))
        .contains(AuthRefusal.PERMISSION_DENIED);
    assertThat(state.refusal(Requester.MEMBER, RequiredAccess.MEMBERS_ONLY, leased)).isEmpty();
  }

  @Test
  void usersAndRoles_shown_toThemselvesAndRoot() {
    assertThat(state.refusal(ALICE, new RequiredAccess.ShowUser("alice"), leased)).isEmpty();
    assertThat(state.refusal(ALICE, new RequiredAccess.ShowUser("bob"), leased))
        .contains(AuthRefusal.PERMISSION_DENIED);
    assertThat(state.refusal(ALICE, new RequiredAccess.ShowRole("own"), leased)).isEmpty();
    assertThat(state.refusal(BOB, new RequiredAccess.ShowRole("own"), leased))
        .contains(AuthRefusal.PERMISSION_DENIED);
    assertThat(state.refusal(ROOT, new RequiredAccess.ShowRole("own"), leased)).isEmpty();
    assertThat(state.refusal(Requester.NOBODY, new RequiredAccess.ShowUser("bob"), leased))
        .contains(AuthRefusal.USER_EMPTY);
    assertThat(state.refusal(Requester.NOBODY, new RequiredAccess.ShowRole("own"), leased))
        .contains(AuthRefusal.USER_EMPTY);
  }

  /// CVE-2026-33343: etcd did not check nested transactions.
  @Test
  void nestedTransaction_withForbiddenOperation_isDeniedAsAWhole() {
    for (RequestOp forbidden : List.of(get("z"), put("c"), delete("a", "d"))) {
      TxnRequest inner = TxnRequest.newBuilder().addFailure(forbidden).build();
      RequestOp nested = RequestOp.newBuilder().setRequestTxn(inner).build();

      assertThat(writes(ALICE, TxnRequest.newBuilder().addSuccess(nested)))
          .as("%s", forbidden)
          .contains(AuthRefusal.PERMISSION_DENIED);
    }
  }

  @Test
  void transaction_anyPartForbidden_isDenied() {
    TxnRequest.Builder allowed =
        TxnRequest.newBuilder()
            .addCompare(compare("a", ""))
            .addSuccess(put("a"))
            .addFailure(get("d"));

    assertThat(writes(ALICE, allowed)).isEmpty();
    assertThat(writes(ALICE, allowed.clone().addCompare(compare("w", ""))))
        .contains(AuthRefusal.PERMISSION_DENIED);
    assertThat(writes(ALICE, allowed.clone().addCompare(compare("a", "\0"))))
        .as("the range of a compare")
        .contains(AuthRefusal.PERMISSION_DENIED);
    assertThat(writes(ALICE, allowed.clone().addFailure(put("d"))))
        .as("the branch that is not taken")
        .contains(AuthRefusal.PERMISSION_DENIED);
  }

  @Test
  void emptyTransaction_requestedByNobody_isAllowed() {
    assertThat(writes(Requester.NOBODY, TxnRequest.newBuilder())).isEmpty();
    assertThat(writes(new Requester.User("alice", REVISION - 1), TxnRequest.newBuilder()))
        .contains(AuthRefusal.OLD_REVISION);
  }

  @Test
  void previousPairs_askedForWithoutTheRightToRead_areDenied() {
    assertThat(judged(ALICE, LogCommand.newBuilder().setPut(putOf("w", false)))).isEmpty();
    assertThat(judged(ALICE, LogCommand.newBuilder().setPut(putOf("w", true))))
        .contains(AuthRefusal.PERMISSION_DENIED);
    DeleteRangeRequest.Builder delete = DeleteRangeRequest.newBuilder().setKey(bytes("w"));
    assertThat(judged(ALICE, LogCommand.newBuilder().setDeleteRange(delete))).isEmpty();
    assertThat(judged(ALICE, LogCommand.newBuilder().setDeleteRange(delete.setPrevKv(true))))
        .contains(AuthRefusal.PERMISSION_DENIED);
  }

  /// Revoking a lease deletes all its keys.
  @Test
  void lease_withForeignKeys_canNeitherBeRevokedNorGetFurtherKeys() {
    LogCommand.Builder revoke =
        LogCommand.newBuilder().setLeaseRevoke(LeaseRevokeRequest.newBuilder().setID(7));
    LogCommand.Builder attach =
        LogCommand.newBuilder().setPut(putOf("a", false).toBuilder().setLease(7));
    attached = Map.of(LEASE, List.of("a", "w"));
    assertThat(judged(ALICE, revoke)).isEmpty();
    assertThat(judged(ALICE, attach)).isEmpty();

    attached = Map.of(LEASE, List.of("a", "w", "z"));

    assertThat(judged(ALICE, revoke)).contains(AuthRefusal.PERMISSION_DENIED);
    assertThat(judged(ALICE, attach)).contains(AuthRefusal.PERMISSION_DENIED);
    assertThat(judged(ROOT, revoke)).isEmpty();
  }

  @Test
  void lease_shown_needsTheRightToReadItsKeys() {
    attached = Map.of(LEASE, List.of("a", "d"));
    assertThat(showsLease(ALICE)).isEmpty();
    assertThat(showsLease(BOB)).contains(AuthRefusal.PERMISSION_DENIED);

    attached = Map.of(LEASE, List.of("a", "w"));

    assertThat(showsLease(ALICE)).contains(AuthRefusal.PERMISSION_DENIED);
  }

  /// Matches which of these requests etcd allows, and its errors for the others.
  @Test
  void leaseWithoutKeys_shown_needsAnyUser() {
    Requester outdated = new Requester.User("alice", REVISION - 1);
    assertThat(showsLease(BOB)).isEmpty();
    assertThat(showsLease(outdated)).isEmpty();
    assertThat(showsLease(Requester.NOBODY)).contains(AuthRefusal.USER_EMPTY);

    attached = Map.of(LEASE, List.of("a"));

    assertThat(showsLease(outdated)).contains(AuthRefusal.OLD_REVISION);
    assertThat(showsLease(new Requester.User("root", REVISION - 1))).isEmpty();
  }

  private Optional<AuthRefusal> showsLease(Requester who) {
    return state.refusal(who, new RequiredAccess.Leases(Right.READ, List.of(LEASE)), leased);
  }

  /// The name comes from a certificate, which may also have no name.
  @Test
  void namesThatNoUserHas_judged_areKnownButHaveNoRights() {
    Requester stranger = new Requester.User("stranger", REVISION);
    Requester nameless = new Requester.User("", REVISION);

    assertThat(reads(stranger, "a", "")).contains(AuthRefusal.PERMISSION_DENIED);
    assertThat(reads(nameless, "a", "")).contains(AuthRefusal.PERMISSION_DENIED);
    assertThat(state.refusal(stranger, RequiredAccess.ROOT, leased))
        .contains(AuthRefusal.USER_NOT_FOUND);
    assertThat(state.refusal(nameless, RequiredAccess.ROOT, leased))
        .contains(AuthRefusal.USER_EMPTY);
    assertThat(state.refusal(stranger, RequiredAccess.ANY_USER, leased)).isEmpty();
    assertThat(state.refusal(nameless, RequiredAccess.ANY_USER, leased)).isEmpty();
  }

  @Test
  void roleChangedOrRemoved_judgedAgain_usersHaveItsNewRights() {
    AuthState without = state.withoutRole("shared");
    AuthState wider =
        state.with(
            state.role("shared").orElseThrow().toBuilder()
                .addKeyPermission(may(READ, "x", "z"))
                .build());

    assertThat(without.refusal(ALICE, reading("c", "d"), leased))
        .contains(AuthRefusal.PERMISSION_DENIED);
    assertThat(without.refusal(ALICE, reading("a", "c"), leased)).isEmpty();
    assertThat(wider.refusal(ALICE, reading("x", "z"), leased)).isEmpty();
  }

  @Test
  void userChanged_judgedAgain_hasTheRightsOfHisRoles() {
    User bob = state.user("bob").orElseThrow().toBuilder().addRoles("shared").build();

    AuthState changed = state.with(List.of(bob));

    assertThat(changed.refusal(BOB, reading("c", "e"), leased)).isEmpty();
    assertThat(changed.withoutUser("bob").refusal(BOB, reading("c", "e"), leased))
        .contains(AuthRefusal.PERMISSION_DENIED);
  }

  @Test
  void newStore_read_isOffAtRevisionOne() {
    AuthState empty = AuthState.of(new TreeMap<>(KEY_ORDER));

    assertThat(empty.isEnabled()).isFalse();
    assertThat(empty.revision()).isEqualTo(1);
    assertThat(empty.users()).isEmpty();
  }

  @Test
  void namesBeyondTheBasicPlane_ordered_asTheirBytes() {
    List<String> names = Arrays.asList("\uff5e", "😀", "b", "ab", "a");

    names.sort(AuthState.BY_NAME);

    assertThat(names).containsExactly("a", "ab", "b", "\uff5e", "😀");
  }

  private Optional<AuthRefusal> reads(Requester who, String key, String rangeEnd) {
    return state.refusal(who, reading(key, rangeEnd), leased);
  }

  private static RequiredAccess reading(String key, String rangeEnd) {
    return RequiredAccess.ofRead(
        RangeRequest.newBuilder().setKey(bytes(key)).setRangeEnd(bytes(rangeEnd)).build());
  }

  private Optional<AuthRefusal> writes(Requester who, TxnRequest.Builder txn) {
    return judged(who, LogCommand.newBuilder().setTxn(txn));
  }

  private Optional<AuthRefusal> judged(Requester who, LogCommand.Builder command) {
    return state.refusal(who, RequiredAccess.of(command.build()), leased);
  }

  private static RequestOp get(String key) {
    return RequestOp.newBuilder()
        .setRequestRange(RangeRequest.newBuilder().setKey(bytes(key)))
        .build();
  }

  private static RequestOp put(String key) {
    return RequestOp.newBuilder().setRequestPut(putOf(key, false)).build();
  }

  private static PutRequest putOf(String key, boolean withPrevious) {
    return PutRequest.newBuilder().setKey(bytes(key)).setPrevKv(withPrevious).build();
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
