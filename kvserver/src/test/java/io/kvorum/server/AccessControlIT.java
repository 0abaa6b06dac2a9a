package io.kvorum.server;

import static io.kvorum.proto.auth.Permission.Type.READ;
import static io.kvorum.proto.auth.Permission.Type.WRITE;
import static io.kvorum.replica.auth.AuthRecords.allow;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import com.google.protobuf.ByteString;
import io.grpc.Channel;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.AbstractStub;
import io.grpc.stub.MetadataUtils;
import io.kvorum.proto.auth.Permission;
import io.kvorum.proto.etcd.AlarmRequest;
import io.kvorum.proto.etcd.AlarmRequest.AlarmAction;
import io.kvorum.proto.etcd.AlarmType;
import io.kvorum.proto.etcd.AuthDisableRequest;
import io.kvorum.proto.etcd.AuthEnableRequest;
import io.kvorum.proto.etcd.AuthGrpc;
import io.kvorum.proto.etcd.AuthGrpc.AuthBlockingStub;
import io.kvorum.proto.etcd.AuthRoleAddRequest;
import io.kvorum.proto.etcd.AuthRoleGetRequest;
import io.kvorum.proto.etcd.AuthRoleGrantPermissionRequest;
import io.kvorum.proto.etcd.AuthRoleRevokePermissionRequest;
import io.kvorum.proto.etcd.AuthUserAddRequest;
import io.kvorum.proto.etcd.AuthUserChangePasswordRequest;
import io.kvorum.proto.etcd.AuthUserGrantRoleRequest;
import io.kvorum.proto.etcd.AuthenticateRequest;
import io.kvorum.proto.etcd.DeleteRangeRequest;
import io.kvorum.proto.etcd.KVGrpc;
import io.kvorum.proto.etcd.KVGrpc.KVBlockingStub;
import io.kvorum.proto.etcd.LeaseGrantRequest;
import io.kvorum.proto.etcd.LeaseGrpc;
import io.kvorum.proto.etcd.MaintenanceGrpc;
import io.kvorum.proto.etcd.PutRequest;
import io.kvorum.proto.etcd.RangeRequest;
import io.kvorum.proto.etcd.RequestOp;
import io.kvorum.proto.etcd.StatusRequest;
import io.kvorum.proto.etcd.TxnRequest;
import io.kvorum.proto.etcd.WatchCreateRequest;
import io.kvorum.proto.etcd.WatchGrpc;
import io.kvorum.proto.etcd.WatchRequest;
import io.kvorum.proto.etcd.WatchResponse;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.EnumSource;

/// Tests users and permissions on a real member (spec/api.md §3.7). Alice can read key `a`, and Bob
/// can write key `b`. Tests cite the vulnerabilities they cover.
@ParameterizedClass
@EnumSource
class AccessControlIT {
  private static final long LEASE = 7;

  private final ApiProtocol protocol;
  @TempDir private Path directory;
  private RunningMember member;
  private Channel client;
  private KVBlockingStub kv;

  AccessControlIT(ApiProtocol protocol) {
    this.protocol = protocol;
  }

  @BeforeEach
  void start() throws Exception {
    member =
        new RunningMember(
            directory,
            builder -> builder.set("bcrypt-cost", "4").set("quota-backend-bytes", "1000000"));
    client = member.channel(protocol);
    kv = KVGrpc.newBlockingStub(client);
    AuthBlockingStub auth = AuthGrpc.newBlockingStub(client);
    for (String name : List.of("root", "alice", "bob")) {
      var _ = auth.userAdd(AuthUserAddRequest.newBuilder().setName(name).setPassword(name).build());
    }
    addRole(auth, "reader", allow(READ, "a", ""));
    addRole(auth, "writer", allow(WRITE, "b", ""));
    var _ = auth.userGrantRole(grant("root", "root"));
    var _ = auth.userGrantRole(grant("alice", "reader"));
    var _ = auth.userGrantRole(grant("bob", "writer"));
    var _ = auth.authEnable(AuthEnableRequest.getDefaultInstance());
  }

  @AfterEach
  void stop() {
    member.close();
  }

  private static void addRole(AuthBlockingStub auth, String name, Permission permission) {
    var _ = auth.roleAdd(AuthRoleAddRequest.newBuilder().setName(name).build());
    var _ =
        auth.roleGrantPermission(
            AuthRoleGrantPermissionRequest.newBuilder().setName(name).setPerm(permission).build());
  }

  private static AuthUserGrantRoleRequest grant(String user, String role) {
    return AuthUserGrantRoleRequest.newBuilder().setUser(user).setRole(role).build();
  }

  private static ByteString bytes(String text) {
    return ByteString.copyFromUtf8(text);
  }

  /// Authenticates and returns the headers for that user's calls.
  private Metadata as(String user) {
    String token =
        AuthGrpc.newBlockingStub(client)
            .authenticate(AuthenticateRequest.newBuilder().setName(user).setPassword(user).build())
            .getToken();
    Metadata headers = new Metadata();
    headers.put(Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER), token);
    return headers;
  }

  private <S extends AbstractStub<S>> S as(String user, S stub) {
    return stub.withInterceptors(MetadataUtils.newAttachHeadersInterceptor(as(user)));
  }

  private static void assertDenied(Runnable call) {
    StatusRuntimeException rejection =
        catchThrowableOfType(StatusRuntimeException.class, call::run);

    assertThat(rejection).as("rejection").isNotNull();
    assertThat(rejection.getStatus().getDescription()).isEqualTo("etcdserver: permission denied");
  }

  private static WatchRequest watch(String key, String rangeEnd) {
    return WatchRequest.newBuilder()
        .setCreateRequest(
            WatchCreateRequest.newBuilder().setKey(bytes(key)).setRangeEnd(bytes(rangeEnd)))
        .build();
  }

  /// GHSA-xg4h-6gfc-h4m8: etcd checked a different range than the one it watched.
  @Test
  void watchOfAllKeys_withPermissionForOne_isDenied() throws Exception {
    try (BlockingCall<WatchRequest, WatchResponse> watch =
        new BlockingCall<>(client, WatchGrpc.getWatchMethod(), as("alice"))) {
      watch.send(watch("a", "\0"));
      watch.send(watch("a", ""));

      assertThat(watch.next().orElseThrow())
          .extracting(
              WatchResponse::getCreated, WatchResponse::getCanceled, WatchResponse::getWatchId)
          .containsExactly(true, true, -1L);
      assertThat(watch.next().orElseThrow().getCanceled()).isFalse();
    }
  }

  @Test
  void watch_permissionRevoked_isCanceledBeforeNextEvent() throws Exception {
    KVBlockingStub root = as("root", kv);
    PutRequest put = PutRequest.newBuilder().setKey(bytes("a")).build();
    try (BlockingCall<WatchRequest, WatchResponse> watch =
        new BlockingCall<>(client, WatchGrpc.getWatchMethod(), as("alice"))) {
      watch.send(watch("a", ""));
      assertThat(watch.next().orElseThrow().getCreated()).isTrue();
      var _ = root.put(put);
      assertThat(watch.next().orElseThrow().getEventsCount()).isEqualTo(1);

      var _ =
          as("root", AuthGrpc.newBlockingStub(client))
              .roleRevokePermission(
                  AuthRoleRevokePermissionRequest.newBuilder()
                      .setRole("reader")
                      .setKey(bytes("a"))
                      .build());
      var _ = root.put(put);

      WatchResponse end = watch.next().orElseThrow();
      assertThat(end.getCanceled()).isTrue();
      assertThat(end.getCancelReason())
          .isEqualTo("rpc error: code = PermissionDenied desc = etcdserver: permission denied");
      assertThat(end.getEventsCount()).isZero();
    }
  }

  /// The old password may have been compromised.
  @Test
  void watch_passwordChanged_isCanceled() throws Exception {
    try (BlockingCall<WatchRequest, WatchResponse> watch =
        new BlockingCall<>(client, WatchGrpc.getWatchMethod(), as("alice"))) {
      watch.send(watch("a", ""));
      assertThat(watch.next().orElseThrow().getCreated()).isTrue();

      var _ =
          as("root", AuthGrpc.newBlockingStub(client))
              .userChangePassword(
                  AuthUserChangePasswordRequest.newBuilder()
                      .setName("alice")
                      .setPassword("new")
                      .build());

      assertThat(watch.next()).isEmpty();
      assertThat(watch.closeStatus().getCode()).isEqualTo(Status.Code.UNAVAILABLE);
      assertThat(watch.closeStatus().getDescription()).isEqualTo("etcdserver: invalid auth token");
    }
  }

  /// CVE-2026-33343: etcd did not check nested transactions.
  @Test
  void transaction_withForbiddenKeyAnywhere_isDenied() {
    KVBlockingStub alice = as("alice", kv);

    for (TxnRequest txn : transactionsWith(rangeOp("a"))) {
      assertThat(alice.txn(txn).getHeader().getRevision()).isPositive();
    }
    for (RequestOp forbidden : List.of(rangeOp("b"), deleteOp("a"), putOp(put("a")))) {
      for (TxnRequest txn : transactionsWith(forbidden)) {
        assertDenied(() -> alice.txn(txn));
      }
    }
  }

  /// Returns transactions with this operation in the executed branch, in the other branch, and
  /// nested.
  private static List<TxnRequest> transactionsWith(RequestOp operation) {
    TxnRequest reached = TxnRequest.newBuilder().addSuccess(operation).build();
    TxnRequest skipped = TxnRequest.newBuilder().addFailure(operation).build();
    return List.of(
        reached,
        skipped,
        TxnRequest.newBuilder().addSuccess(RequestOp.newBuilder().setRequestTxn(skipped)).build(),
        TxnRequest.newBuilder().addFailure(RequestOp.newBuilder().setRequestTxn(reached)).build());
  }

  private static RequestOp rangeOp(String key) {
    return RequestOp.newBuilder()
        .setRequestRange(RangeRequest.newBuilder().setKey(bytes(key)))
        .build();
  }

  private static RequestOp deleteOp(String key) {
    return RequestOp.newBuilder()
        .setRequestDeleteRange(DeleteRangeRequest.newBuilder().setKey(bytes(key)))
        .build();
  }

  private static RequestOp putOp(PutRequest.Builder put) {
    return RequestOp.newBuilder().setRequestPut(put).build();
  }

  private static PutRequest.Builder put(String key) {
    return PutRequest.newBuilder().setKey(bytes(key));
  }

  /// etcd 21681: in transactions, etcd required only write permission on the key.
  @Test
  void put_withPrevKvOrSharedLease_needsMoreThanWritePermission() {
    var _ =
        as("root", LeaseGrpc.newBlockingStub(client))
            .leaseGrant(LeaseGrantRequest.newBuilder().setID(LEASE).setTTL(9_000).build());
    var _ = as("root", kv).put(put("a").setLease(LEASE).build());
    KVBlockingStub bob = as("bob", kv);

    for (PutRequest.Builder put : List.of(put("b").setPrevKv(true), put("b").setLease(LEASE))) {
      assertDenied(() -> bob.put(put.build()));
      for (TxnRequest txn : transactionsWith(putOp(put))) {
        assertDenied(() -> bob.txn(txn));
      }
    }
    for (TxnRequest txn : transactionsWith(putOp(put("b")))) {
      assertThat(bob.txn(txn).getSucceeded()).isTrue();
    }
  }

  /// etcd 22386: while the store was full, anyone could delete keys and disable auth.
  @Test
  void noSpaceAlarm_requestsThatFreeSpace_stillNeedPermission() {
    var _ =
        as("root", MaintenanceGrpc.newBlockingStub(client))
            .alarm(
                AlarmRequest.newBuilder()
                    .setAction(AlarmAction.ACTIVATE)
                    .setAlarm(AlarmType.NOSPACE)
                    .build());
    KVBlockingStub bob = as("bob", kv);
    AuthBlockingStub bobAuth = as("bob", AuthGrpc.newBlockingStub(client));

    assertDenied(() -> bob.deleteRange(deleteOp("a").getRequestDeleteRange()));
    assertDenied(() -> bobAuth.authDisable(AuthDisableRequest.getDefaultInstance()));
    assertThat(bob.deleteRange(deleteOp("b").getRequestDeleteRange()).getDeleted()).isZero();
  }

  @Test
  void putBeyondTheQuota_denied_raisesNoAlarm() {
    PutRequest put =
        PutRequest.newBuilder().setKey(bytes("a")).setValue(bytes("v".repeat(1_000_000))).build();

    assertThatThrownBy(() -> kv.put(put)).hasMessageContaining("user name is empty");
    assertDenied(() -> as("bob", kv).put(put));

    assertThat(
            as("root", MaintenanceGrpc.newBlockingStub(client))
                .alarm(AlarmRequest.getDefaultInstance())
                .getAlarmsList())
        .isEmpty();
  }

  @Test
  void noSpaceAlarm_deniedPut_doesNotReachTheLog() {
    var maintenance = as("root", MaintenanceGrpc.newBlockingStub(client));
    KVBlockingStub bob = as("bob", kv);
    var _ =
        maintenance.alarm(
            AlarmRequest.newBuilder()
                .setAction(AlarmAction.ACTIVATE)
                .setAlarm(AlarmType.NOSPACE)
                .build());
    long index = maintenance.status(StatusRequest.getDefaultInstance()).getRaftIndex();

    for (int i = 0; i < 20; i++) {
      assertDenied(() -> bob.put(PutRequest.newBuilder().setKey(bytes("a")).build()));
    }

    // The member can append a few entries of its own, such as the cluster's version.
    assertThat(maintenance.status(StatusRequest.getDefaultInstance()).getRaftIndex())
        .isLessThan(index + 20);
  }

  @Test
  void role_readByItsUser_includesPermissions() {
    List<Permission> permissions =
        as("alice", AuthGrpc.newBlockingStub(client))
            .roleGet(AuthRoleGetRequest.newBuilder().setRole("reader").build())
            .getPermList();

    assertThat(permissions).containsExactly(allow(READ, "a", ""));
  }
}
