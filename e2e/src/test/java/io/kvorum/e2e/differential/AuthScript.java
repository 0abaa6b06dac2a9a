package io.kvorum.e2e.differential;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.grpc.MethodDescriptor;
import io.kvorum.proto.auth.UserAddOptions;
import io.kvorum.proto.etcd.AlarmRequest;
import io.kvorum.proto.etcd.AlarmRequest.AlarmAction;
import io.kvorum.proto.etcd.AlarmType;
import io.kvorum.proto.etcd.AuthDisableRequest;
import io.kvorum.proto.etcd.AuthEnableRequest;
import io.kvorum.proto.etcd.AuthGrpc;
import io.kvorum.proto.etcd.AuthRoleAddRequest;
import io.kvorum.proto.etcd.AuthRoleDeleteRequest;
import io.kvorum.proto.etcd.AuthRoleGetRequest;
import io.kvorum.proto.etcd.AuthRoleGrantPermissionRequest;
import io.kvorum.proto.etcd.AuthRoleListRequest;
import io.kvorum.proto.etcd.AuthRoleRevokePermissionRequest;
import io.kvorum.proto.etcd.AuthStatusRequest;
import io.kvorum.proto.etcd.AuthUserAddRequest;
import io.kvorum.proto.etcd.AuthUserChangePasswordRequest;
import io.kvorum.proto.etcd.AuthUserDeleteRequest;
import io.kvorum.proto.etcd.AuthUserGetRequest;
import io.kvorum.proto.etcd.AuthUserGrantRoleRequest;
import io.kvorum.proto.etcd.AuthUserListRequest;
import io.kvorum.proto.etcd.AuthUserRevokeRoleRequest;
import io.kvorum.proto.etcd.AuthenticateRequest;
import io.kvorum.proto.etcd.ClusterGrpc;
import io.kvorum.proto.etcd.CompactionRequest;
import io.kvorum.proto.etcd.Compare;
import io.kvorum.proto.etcd.DefragmentRequest;
import io.kvorum.proto.etcd.DeleteRangeRequest;
import io.kvorum.proto.etcd.HashKVRequest;
import io.kvorum.proto.etcd.HashRequest;
import io.kvorum.proto.etcd.KVGrpc;
import io.kvorum.proto.etcd.LeaseGrantRequest;
import io.kvorum.proto.etcd.LeaseGrpc;
import io.kvorum.proto.etcd.LeaseKeepAliveRequest;
import io.kvorum.proto.etcd.LeaseLeasesRequest;
import io.kvorum.proto.etcd.LeaseRevokeRequest;
import io.kvorum.proto.etcd.LeaseTimeToLiveRequest;
import io.kvorum.proto.etcd.MaintenanceGrpc;
import io.kvorum.proto.etcd.MemberListRequest;
import io.kvorum.proto.etcd.MemberPromoteRequest;
import io.kvorum.proto.etcd.MemberRemoveRequest;
import io.kvorum.proto.etcd.MoveLeaderRequest;
import io.kvorum.proto.etcd.PutRequest;
import io.kvorum.proto.etcd.RangeRequest;
import io.kvorum.proto.etcd.RequestOp;
import io.kvorum.proto.etcd.StatusRequest;
import io.kvorum.proto.etcd.TxnRequest;
import io.kvorum.proto.etcd.WatchCreateRequest;
import io.kvorum.proto.etcd.WatchGrpc;
import io.kvorum.proto.etcd.WatchRequest;
import java.util.ArrayList;
import java.util.List;

/// Generates random requests from several users, mixed with permission changes (spec/api.md §3.7).
/// Some requests are also invalid, so that more than one error applies.
///
/// Permissions always use the same range for a given key, because etcd can store a permission twice
/// if another exists for that key. Reads never use an inverted range, because whether etcd allows
/// one depends on the shape of a search tree.
final class AuthScript {
  /// The password of every user. `wrong` is also tried.
  static final String PASSWORD = "letmein";

  /// The users that send requests. The empty name means anonymous.
  private static final List<String> PRINCIPALS =
      List.of("root", "root", "alice", "alice", "bob", "");

  private static final List<String> NAMES = List.of("alice", "alice", "bob", "carol", "root", "");
  private static final List<String> ROLES = List.of("one", "one", "two", "three", "root", "");
  private static final List<String> KEYS = List.of("a", "b", "c", "d", "e", "f");
  private static final List<String> RANGE_ENDS = List.of("", "c", "e", "", "\0", "a");

  /// Each kind of error is injected into one in this many requests.
  private static final int INVALID_ONE_IN = 20;

  private static final long UNKNOWN_MEMBER = 99;
  private static final long FUTURE_REVISION = 1_000_000;

  /// Auth is re-enabled after this many requests, in case the script has disabled it.
  private static final int REQUESTS_PER_ROUND = 50;

  private final Rng rng;
  private int requests;

  AuthScript(Rng rng) {
    this.rng = rng;
  }

  /// A request and the user who sends it.
  record Step(String principal, MethodDescriptor<?, ?> method, Message request) {}

  /// Returns the requests that enable auth.
  static List<Step> enableAuthSteps() {
    return List.of(
        new Step("", AuthGrpc.getUserAddMethod(), user("root")),
        new Step(
            "",
            AuthGrpc.getUserGrantRoleMethod(),
            AuthUserGrantRoleRequest.newBuilder().setUser("root").setRole("root").build()),
        new Step("", AuthGrpc.getAuthEnableMethod(), AuthEnableRequest.getDefaultInstance()));
  }

  /// Enables auth, and sends transactions without keys, each right after a change that makes a JWT
  /// stale. Random scripts rarely do that.
  static List<Step> keylessTxnSteps() {
    TxnRequest empty = TxnRequest.getDefaultInstance();
    RequestOp nested = RequestOp.newBuilder().setRequestTxn(empty).build();
    List<Step> steps = new ArrayList<>(enableAuthSteps());
    for (TxnRequest txn :
        List.of(
            empty,
            TxnRequest.newBuilder().addSuccess(nested).build(),
            TxnRequest.newBuilder().addFailure(nested).build())) {
      steps.add(new Step("root", AuthGrpc.getUserAddMethod(), user("user" + steps.size())));
      steps.add(new Step("root", KVGrpc.getTxnMethod(), txn));
      steps.add(new Step("", KVGrpc.getTxnMethod(), txn));
    }
    return steps;
  }

  static Step authenticate(String name, String password) {
    return new Step(
        "",
        AuthGrpc.getAuthenticateMethod(),
        AuthenticateRequest.newBuilder().setName(name).setPassword(password).build());
  }

  private static AuthUserAddRequest user(String name) {
    return AuthUserAddRequest.newBuilder().setName(name).setPassword(PASSWORD).build();
  }

  Step next() {
    int inRound = requests++ % REQUESTS_PER_ROUND;
    if (inRound < enableAuthSteps().size()) {
      return enableAuthSteps().get(inRound);
    }
    int roll = rng.below(100);
    String principal = rng.oneOf(PRINCIPALS);
    if (roll < 60) {
      return kvStep(principal);
    }
    if (roll < 65) {
      return adminStep(principal);
    }
    return roll < 69
        ? authenticate(rng.oneOf(NAMES), rng.oneIn(3) ? PASSWORD : "wrong")
        : authStep(rng.oneIn(4) ? principal : "root");
  }

  private Step kvStep(String principal) {
    ByteString key = bytes(rng.oneOf(KEYS));
    long lease = rng.between(1, 4);
    return switch (rng.below(15)) {
      case 0, 1, 2 -> new Step(principal, KVGrpc.getPutMethod(), put());
      case 3, 4 -> new Step(principal, KVGrpc.getRangeMethod(), range());
      case 5 -> new Step(principal, KVGrpc.getDeleteRangeMethod(), delete());
      case 6, 7 -> new Step(principal, KVGrpc.getTxnMethod(), txn(2));
      case 8 ->
          new Step(
              principal,
              LeaseGrpc.getLeaseGrantMethod(),
              LeaseGrantRequest.newBuilder()
                  .setID(lease)
                  .setTTL(rng.oneIn(INVALID_ONE_IN) ? Long.MAX_VALUE : 9_000)
                  .build());
      case 9 ->
          new Step(
              principal,
              LeaseGrpc.getLeaseRevokeMethod(),
              LeaseRevokeRequest.newBuilder().setID(lease).build());
      case 10 ->
          new Step(
              principal,
              LeaseGrpc.getLeaseTimeToLiveMethod(),
              LeaseTimeToLiveRequest.newBuilder().setID(lease).setKeys(rng.oneIn(2)).build());
      case 11 -> new Step(principal, KVGrpc.getRangeStreamMethod(), range());
      case 12 ->
          new Step(
              principal,
              LeaseGrpc.getLeaseKeepAliveMethod(),
              LeaseKeepAliveRequest.newBuilder().setID(lease).build());
      case 13 ->
          new Step(
              principal,
              WatchGrpc.getWatchMethod(),
              WatchRequest.newBuilder()
                  .setCreateRequest(
                      WatchCreateRequest.newBuilder().setKey(key).setRangeEnd(endAfter(key)))
                  .build());
      default ->
          new Step(
              principal, LeaseGrpc.getLeaseLeasesMethod(), LeaseLeasesRequest.getDefaultInstance());
    };
  }

  /// Generates a server-wide or cluster-wide request. Only compactions change state.
  private Step adminStep(String principal) {
    return switch (rng.below(10)) {
      case 0 ->
          new Step(
              principal, ClusterGrpc.getMemberListMethod(), MemberListRequest.getDefaultInstance());
      case 1 ->
          new Step(
              principal,
              ClusterGrpc.getMemberRemoveMethod(),
              MemberRemoveRequest.newBuilder().setID(UNKNOWN_MEMBER).build());
      case 2 ->
          new Step(
              principal,
              ClusterGrpc.getMemberPromoteMethod(),
              MemberPromoteRequest.newBuilder().setID(UNKNOWN_MEMBER).build());
      case 3 ->
          new Step(
              principal, MaintenanceGrpc.getStatusMethod(), StatusRequest.getDefaultInstance());
      case 4 ->
          new Step(
              principal,
              MaintenanceGrpc.getAlarmMethod(),
              AlarmRequest.newBuilder()
                  .setAction(rng.oneIn(2) ? AlarmAction.GET : AlarmAction.DEACTIVATE)
                  .setAlarm(AlarmType.NOSPACE)
                  .build());
      case 5 ->
          new Step(
              principal,
              MaintenanceGrpc.getDefragmentMethod(),
              DefragmentRequest.getDefaultInstance());
      case 6 ->
          new Step(principal, MaintenanceGrpc.getHashMethod(), HashRequest.getDefaultInstance());
      case 7 ->
          new Step(
              principal,
              MaintenanceGrpc.getHashKVMethod(),
              HashKVRequest.newBuilder().setRevision(rng.oneIn(3) ? FUTURE_REVISION : 0).build());
      case 8 ->
          new Step(
              principal,
              MaintenanceGrpc.getMoveLeaderMethod(),
              MoveLeaderRequest.newBuilder().setTargetID(UNKNOWN_MEMBER).build());
      default ->
          new Step(
              principal,
              KVGrpc.getCompactMethod(),
              CompactionRequest.newBuilder()
                  .setRevision(rng.oneIn(3) ? FUTURE_REVISION : rng.below(200))
                  .build());
    };
  }

  private static ByteString bytes(String text) {
    return ByteString.copyFromUtf8(text);
  }

  private ByteString key() {
    return bytes(rng.oneIn(INVALID_ONE_IN) ? "" : rng.oneOf(KEYS));
  }

  private PutRequest put() {
    return PutRequest.newBuilder()
        .setKey(key())
        .setValue(bytes(rng.oneIn(3) ? "" : "v" + rng.below(100)))
        .setLease(rng.oneIn(3) ? 1 + rng.below(3) : 0)
        .setPrevKv(rng.oneIn(3))
        .setIgnoreValue(rng.oneIn(INVALID_ONE_IN))
        .setIgnoreLease(rng.oneIn(INVALID_ONE_IN))
        .build();
  }

  private ByteString endAfter(ByteString key) {
    ByteString end = bytes(rng.oneOf(RANGE_ENDS));
    boolean isOpen = end.equals(Keys.ZERO);
    return isOpen || ByteString.unsignedLexicographicalComparator().compare(key, end) < 0
        ? end
        : ByteString.EMPTY;
  }

  private RangeRequest range() {
    ByteString key = key();
    return RangeRequest.newBuilder()
        .setKey(key)
        .setRangeEnd(endAfter(key))
        .setSerializable(rng.oneIn(2))
        .setRevision(rng.oneIn(INVALID_ONE_IN) ? FUTURE_REVISION : 0)
        .build();
  }

  /// Never generates an open-ended delete, which can crash etcd when combined with a put.
  private DeleteRangeRequest delete() {
    ByteString key = key();
    ByteString end = endAfter(key);
    return DeleteRangeRequest.newBuilder()
        .setKey(key)
        .setRangeEnd(end.equals(Keys.ZERO) ? ByteString.EMPTY : end)
        .setPrevKv(rng.oneIn(3))
        .build();
  }

  private TxnRequest txn(int depth) {
    TxnRequest.Builder txn = TxnRequest.newBuilder();
    if (rng.oneIn(2)) {
      ByteString key = key();
      txn.addCompare(Compare.newBuilder().setKey(key).setRangeEnd(endAfter(key)));
    }
    for (int more = rng.below(3); more > 0; more--) {
      txn.addSuccess(operation(depth));
    }
    for (int more = rng.below(3); more > 0; more--) {
      txn.addFailure(operation(depth));
    }
    return txn.build();
  }

  private RequestOp operation(int depth) {
    if (depth > 0 && rng.oneIn(3)) {
      return RequestOp.newBuilder().setRequestTxn(txn(depth - 1)).build();
    }
    return switch (rng.below(3)) {
      case 0 -> RequestOp.newBuilder().setRequestPut(put()).build();
      case 1 -> RequestOp.newBuilder().setRequestDeleteRange(delete()).build();
      default -> RequestOp.newBuilder().setRequestRange(range()).build();
    };
  }

  private Step authStep(String principal) {
    String name = rng.oneOf(NAMES);
    String role = rng.oneOf(ROLES);
    return switch (rng.below(40)) {
      case 0, 1, 2 ->
          new Step(
              principal,
              AuthGrpc.getUserAddMethod(),
              user(name).toBuilder()
                  .setOptions(UserAddOptions.newBuilder().setNoPassword(rng.oneIn(4)))
                  .build());
      case 3 ->
          new Step(
              principal,
              AuthGrpc.getUserDeleteMethod(),
              AuthUserDeleteRequest.newBuilder().setName(name).build());
      case 4 ->
          new Step(
              principal,
              AuthGrpc.getUserChangePasswordMethod(),
              AuthUserChangePasswordRequest.newBuilder()
                  .setName(name)
                  .setPassword(PASSWORD)
                  .build());
      case 5, 6, 7, 8, 9, 10 ->
          new Step(
              principal,
              AuthGrpc.getUserGrantRoleMethod(),
              AuthUserGrantRoleRequest.newBuilder().setUser(name).setRole(role).build());
      case 11, 12 ->
          new Step(
              principal,
              AuthGrpc.getUserRevokeRoleMethod(),
              AuthUserRevokeRoleRequest.newBuilder().setName(name).setRole(role).build());
      case 13, 14, 15, 16 ->
          new Step(
              principal,
              AuthGrpc.getRoleAddMethod(),
              AuthRoleAddRequest.newBuilder().setName(role).build());
      case 17 ->
          new Step(
              principal,
              AuthGrpc.getRoleDeleteMethod(),
              AuthRoleDeleteRequest.newBuilder().setRole(role).build());
      case 18, 19, 20, 21, 22, 23, 24, 25 -> grantPermission(principal, role);
      case 26, 27 -> revokePermission(principal, role);
      case 28 ->
          new Step(
              principal, AuthGrpc.getAuthEnableMethod(), AuthEnableRequest.getDefaultInstance());
      case 29 ->
          rng.oneIn(4)
              ? new Step(
                  principal,
                  AuthGrpc.getAuthDisableMethod(),
                  AuthDisableRequest.getDefaultInstance())
              : new Step(
                  principal,
                  AuthGrpc.getAuthStatusMethod(),
                  AuthStatusRequest.getDefaultInstance());
      case 30, 31 ->
          new Step(
              principal, AuthGrpc.getAuthStatusMethod(), AuthStatusRequest.getDefaultInstance());
      case 32, 33 ->
          new Step(
              principal,
              AuthGrpc.getUserGetMethod(),
              AuthUserGetRequest.newBuilder().setName(name).build());
      case 34, 35 ->
          new Step(
              principal, AuthGrpc.getUserListMethod(), AuthUserListRequest.getDefaultInstance());
      case 36, 37 ->
          new Step(
              principal,
              AuthGrpc.getRoleGetMethod(),
              AuthRoleGetRequest.newBuilder().setRole(role).build());
      default ->
          new Step(
              principal, AuthGrpc.getRoleListMethod(), AuthRoleListRequest.getDefaultInstance());
    };
  }

  private Step grantPermission(String principal, String role) {
    int key = rng.below(KEYS.size());
    AuthRoleGrantPermissionRequest.Builder grant =
        AuthRoleGrantPermissionRequest.newBuilder().setName(role);
    if (!rng.oneIn(INVALID_ONE_IN)) {
      grant
          .getPermBuilder()
          .setPermTypeValue(rng.below(3))
          .setKey(bytes(KEYS.get(key)))
          .setRangeEnd(bytes(RANGE_ENDS.get(key)));
    }
    return new Step(principal, AuthGrpc.getRoleGrantPermissionMethod(), grant.build());
  }

  private Step revokePermission(String principal, String role) {
    int key = rng.below(KEYS.size());
    return new Step(
        principal,
        AuthGrpc.getRoleRevokePermissionMethod(),
        AuthRoleRevokePermissionRequest.newBuilder()
            .setRole(role)
            .setKey(bytes(KEYS.get(key)))
            .setRangeEnd(bytes(RANGE_ENDS.get(key)))
            .build());
  }
}
