package io.kvorum.cli.features;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static io.kvorum.server.pipeline.Calls.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import com.google.protobuf.ByteString;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.health.v1.HealthCheckRequest;
import io.grpc.health.v1.HealthGrpc;
import io.kvorum.proto.admin.AdminGrpc;
import io.kvorum.proto.admin.DoctorRequest;
import io.kvorum.proto.admin.HistoryRequest;
import io.kvorum.proto.admin.KeySelector;
import io.kvorum.proto.admin.RevisionSelector;
import io.kvorum.proto.admin.RollbackRequest;
import io.kvorum.proto.admin.TopRequest;
import io.kvorum.proto.admin.ValueOptions;
import io.kvorum.proto.auth.Permission;
import io.kvorum.proto.election.CampaignRequest;
import io.kvorum.proto.election.ElectionGrpc;
import io.kvorum.proto.election.LeaderRequest;
import io.kvorum.proto.etcd.AlarmRequest;
import io.kvorum.proto.etcd.AuthEnableRequest;
import io.kvorum.proto.etcd.AuthGrpc;
import io.kvorum.proto.etcd.AuthRoleAddRequest;
import io.kvorum.proto.etcd.AuthRoleGrantPermissionRequest;
import io.kvorum.proto.etcd.AuthRoleRevokePermissionRequest;
import io.kvorum.proto.etcd.AuthUserAddRequest;
import io.kvorum.proto.etcd.AuthUserGrantRoleRequest;
import io.kvorum.proto.etcd.AuthenticateRequest;
import io.kvorum.proto.etcd.ClusterGrpc;
import io.kvorum.proto.etcd.DeleteRangeRequest;
import io.kvorum.proto.etcd.KVGrpc;
import io.kvorum.proto.etcd.LeaseGrantRequest;
import io.kvorum.proto.etcd.LeaseGrpc;
import io.kvorum.proto.etcd.LeaseKeepAliveRequest;
import io.kvorum.proto.etcd.MaintenanceGrpc;
import io.kvorum.proto.etcd.MemberListRequest;
import io.kvorum.proto.etcd.PutRequest;
import io.kvorum.proto.etcd.RangeRequest;
import io.kvorum.proto.etcd.RequestOp;
import io.kvorum.proto.etcd.SnapshotRequest;
import io.kvorum.proto.etcd.StatusRequest;
import io.kvorum.proto.etcd.TxnRequest;
import io.kvorum.proto.etcd.WatchCreateRequest;
import io.kvorum.proto.etcd.WatchGrpc;
import io.kvorum.proto.etcd.WatchRequest;
import io.kvorum.proto.lock.LockGrpc;
import io.kvorum.proto.lock.LockRequest;
import io.kvorum.server.ApiProtocol;
import io.kvorum.server.BlockingCall;
import io.kvorum.server.RunningMember;
import io.kvorum.server.audit.AuditLines;
import io.kvorum.server.member.StartupException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/// Tests what a member records in its audit log (spec/admin.md §7). Alice can access only `/a/`.
class AuditIT {
  private static final String SECRET = "hunter2";
  private static final String DENIED = "result:denied,error:etcdserver: permission denied";
  private static final String WRONG_PASSWORD =
      "result:denied,error:etcdserver: authentication failed, invalid user ID or password";

  private static Path file;
  private static RunningMember member;
  private static String root;
  private static String alice;
  private static int linesRead;

  @BeforeAll
  static void start(@TempDir Path directory) throws Exception {
    file = directory.resolve("audit.log");
    member =
        new RunningMember(
            directory,
            builder ->
                builder
                    .features(Features.ALL)
                    .set("audit-log", file.toString())
                    .set("bcrypt-cost", "4")
                    .set("unsafe-no-fsync", "true"));
    var auth = AuthGrpc.newBlockingStub(member.channel());
    for (String name : List.of("root", "alice")) {
      var _ =
          auth.userAdd(AuthUserAddRequest.newBuilder().setName(name).setPassword(SECRET).build());
      var _ = auth.roleAdd(AuthRoleAddRequest.newBuilder().setName(name).build());
      var _ =
          auth.userGrantRole(
              AuthUserGrantRoleRequest.newBuilder().setUser(name).setRole(name).build());
    }
    var _ = auth.roleGrantPermission(grantToAlice("/a/", "/a0"));
    var _ = auth.authEnable(AuthEnableRequest.getDefaultInstance());
    root = auth.authenticate(login("root", SECRET)).getToken();
    alice = auth.authenticate(login("alice", SECRET)).getToken();

    assertThat(newLines())
        .hasSize(8)
        .endsWith(
            "UserAdd,user:alice,result:ok",
            "RoleAdd,role:alice,result:ok",
            "UserGrantRole,user:alice,role:alice,result:ok",
            "RoleGrantPermission,keys:[{op:grant,key:/a/,range_end:/a0}],role:alice,permission:READWRITE,result:ok",
            "AuthEnable,result:ok");
  }

  @AfterAll
  static void stop() throws Exception {
    member.close();
    assertThat(Files.readString(file)).doesNotContain(SECRET, root, alice);
  }

  @BeforeEach
  void skipEarlierLines() throws Exception {
    var _ = newLines();
  }

  private static AuthenticateRequest login(String name, String password) {
    return AuthenticateRequest.newBuilder().setName(name).setPassword(password).build();
  }

  private static AuthRoleGrantPermissionRequest grantToAlice(String key, String end) {
    return AuthRoleGrantPermissionRequest.newBuilder()
        .setName("alice")
        .setPerm(
            Permission.newBuilder()
                .setPermType(Permission.Type.READWRITE)
                .setKey(copyFromUtf8(key))
                .setRangeEnd(copyFromUtf8(end)))
        .build();
  }

  private static PutRequest put(String key) {
    return PutRequest.newBuilder().setKey(copyFromUtf8(key)).setValue(copyFromUtf8(SECRET)).build();
  }

  private static RangeRequest get(String key) {
    return RangeRequest.newBuilder().setKey(copyFromUtf8(key)).build();
  }

  private static WatchRequest watch(String key) {
    return WatchRequest.newBuilder()
        .setCreateRequest(WatchCreateRequest.newBuilder().setKey(copyFromUtf8(key)))
        .build();
  }

  private static <ReqT, RespT> BlockingCall<ReqT, RespT> open(
      ApiProtocol protocol, String token, MethodDescriptor<ReqT, RespT> method, ReqT request) {
    Metadata headers = new Metadata();
    if (!token.isEmpty()) {
      headers.put(Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER), token);
    }
    var call = new BlockingCall<>(member.channel(protocol), method, headers);
    call.send(request);
    return call;
  }

  /// Makes a call and waits for its end. Returns its first response, if any.
  @CanIgnoreReturnValue
  private static <ReqT, RespT> Optional<RespT> call(
      ApiProtocol protocol, String token, MethodDescriptor<ReqT, RespT> method, ReqT request)
      throws InterruptedException {
    try (var call = open(protocol, token, method, request)) {
      Optional<RespT> first = call.next();
      for (Optional<RespT> next = first; next.isPresent(); next = call.next()) {}
      return first;
    }
  }

  @CanIgnoreReturnValue
  private static <ReqT, RespT> Optional<RespT> call(
      String token, MethodDescriptor<ReqT, RespT> method, ReqT request)
      throws InterruptedException {
    return call(ApiProtocol.GRPC, token, method, request);
  }

  private static void grantLease(long id) throws InterruptedException {
    call(
        root,
        LeaseGrpc.getLeaseGrantMethod(),
        LeaseGrantRequest.newBuilder().setID(id).setTTL(600).build());
  }

  /// Returns the lines since the last call, without their revisions. A denied read marks their end.
  private static List<String> newLines() throws InterruptedException {
    String marker = "marker-" + linesRead;
    call("", KVGrpc.getRangeMethod(), get(marker));
    await(() -> AuditLines.read(file).stream().anyMatch(line -> line.contains(marker)));
    List<String> all = AuditLines.read(file);
    List<String> lines = all.subList(linesRead, all.size());
    linesRead = all.size();
    return lines.stream()
        .filter(line -> !line.contains(marker))
        .map(line -> AuditLines.abbreviate(line).replaceFirst(",revision:\\d+", ""))
        .toList();
  }

  @ParameterizedTest
  @EnumSource
  void writes_made_areRecordedWithTheirOutcome(ApiProtocol protocol) throws Exception {
    long revision =
        call(protocol, alice, KVGrpc.getPutMethod(), put("/a/w"))
            .orElseThrow()
            .getHeader()
            .getRevision();
    call(
        protocol,
        alice,
        KVGrpc.getTxnMethod(),
        TxnRequest.newBuilder()
            .addSuccess(RequestOp.newBuilder().setRequestPut(put("/a/w1")))
            .addFailure(RequestOp.newBuilder().setRequestPut(put("/a/w2")))
            .build());
    call(
        protocol,
        root,
        KVGrpc.getDeleteRangeMethod(),
        DeleteRangeRequest.newBuilder()
            .setKey(copyFromUtf8("/a/w"))
            .setRangeEnd(copyFromUtf8("/a/x"))
            .build());
    call(protocol, alice, KVGrpc.getPutMethod(), put("/a/w").toBuilder().setLease(255).build());
    call(protocol, alice, KVGrpc.getPutMethod(), put(""));

    assertThat(newLines())
        .containsExactly(
            "Put,principal:alice,keys:[{op:put,key:/a/w}],result:ok",
            "Txn,principal:alice,keys:[{op:put,key:/a/w1}],result:ok,succeeded:true",
            "DeleteRange,principal:root,keys:[{op:delete,key:/a/w,range_end:/a/x}],result:ok,deleted:2",
            "Put,principal:alice,keys:[{op:put,key:/a/w}],lease:ff,result:failed,error:etcdserver:"
                + " requested lease not found",
            "Put,principal:alice,keys:[{op:put,key:}],result:failed,error:etcdserver: key is not"
                + " provided");
    assertThat(file)
        .content()
        .contains("/a/w\"}],\"result\":\"ok\",\"revision\":" + revision + "}");
  }

  @ParameterizedTest
  @EnumSource
  void deniedRequests_made_areRecordedOnce(ApiProtocol protocol) throws Exception {
    call(protocol, alice, KVGrpc.getPutMethod(), put("/b"));
    call(protocol, "forged", KVGrpc.getPutMethod(), put("/a/"));
    call(protocol, alice, KVGrpc.getRangeMethod(), get("/b"));
    call(alice, KVGrpc.getRangeStreamMethod(), get("/b")); // not served as JSON
    call(
        protocol, alice, MaintenanceGrpc.getSnapshotMethod(), SnapshotRequest.getDefaultInstance());
    call(protocol, "", MaintenanceGrpc.getStatusMethod(), StatusRequest.getDefaultInstance());
    call(protocol, "", AuthGrpc.getAuthenticateMethod(), login("root", SECRET + "?"));
    call(
        protocol,
        alice,
        ElectionGrpc.getLeaderMethod(),
        LeaderRequest.newBuilder().setName(copyFromUtf8("/b")).build());

    assertThat(newLines())
        .containsExactly(
            "Put,principal:alice,keys:[{op:put,key:/b}]," + DENIED,
            "Put,keys:[{op:put,key:/a/}],result:denied,error:etcdserver: invalid auth token",
            "Range,principal:alice,keys:[{op:read,key:/b}]," + DENIED,
            "RangeStream,principal:alice,keys:[{op:read,key:/b}]," + DENIED,
            "Snapshot,principal:alice," + DENIED,
            "Status,result:denied,error:etcdserver: user name is empty",
            "Authenticate,user:root," + WRONG_PASSWORD,
            "Leader,principal:alice,keys:[{op:read,prefix:/b}]," + DENIED);
  }

  @ParameterizedTest
  @EnumSource
  void streams_laterRequestIsDenied_recordThatRequest(ApiProtocol protocol) throws Exception {
    long lease = protocol == ApiProtocol.GRPC ? 0x10 : 0x11;
    grantLease(lease);
    call(root, KVGrpc.getPutMethod(), put("/b").toBuilder().setLease(lease).build());
    var _ = newLines();

    try (var watches = open(protocol, alice, WatchGrpc.getWatchMethod(), watch("/a/"));
        var renewals =
            open(
                protocol,
                alice,
                LeaseGrpc.getLeaseKeepAliveMethod(),
                LeaseKeepAliveRequest.newBuilder().setID(1).build())) {
      assertThat(watches.next().orElseThrow().getCanceled()).isFalse();
      watches.send(watch("/b"));
      assertThat(watches.next().orElseThrow().getCanceled()).isTrue();
      assertThat(renewals.next()).isPresent();
      renewals.send(LeaseKeepAliveRequest.newBuilder().setID(lease).build());
      assertThat(renewals.next()).isEmpty();
    }

    assertThat(newLines())
        .containsExactly(
            "Watch,principal:alice,keys:[{op:read,key:/b}]," + DENIED,
            "LeaseKeepAlive,principal:alice,lease:%x,".formatted(lease) + DENIED);
  }

  @Test
  void watcher_losesItsPermission_isRecorded() throws Exception {
    call(root, AuthGrpc.getRoleGrantPermissionMethod(), grantToAlice("/c", ""));
    try (var watches = open(ApiProtocol.GRPC, alice, WatchGrpc.getWatchMethod(), watch("/c"))) {
      assertThat(watches.next().orElseThrow().getCanceled()).isFalse();
      var _ = newLines();

      call(
          root,
          AuthGrpc.getRoleRevokePermissionMethod(),
          AuthRoleRevokePermissionRequest.newBuilder()
              .setRole("alice")
              .setKey(copyFromUtf8("/c"))
              .build());

      assertThat(watches.next().orElseThrow().getCanceled()).isTrue();
    }
    assertThat(newLines())
        .containsExactlyInAnyOrder(
            "RoleRevokePermission,principal:root,keys:[{op:revoke,key:/c}],role:alice,result:ok",
            "Watch,principal:alice,keys:[{op:read,key:/c}]," + DENIED);
  }

  @Test
  void readsAndPolls_allowed_areNotRecordedButSnapshotIs() throws Exception {
    call(root, KVGrpc.getRangeMethod(), get("/b"));
    call(
        root,
        KVGrpc.getTxnMethod(),
        TxnRequest.newBuilder()
            .addSuccess(RequestOp.newBuilder().setRequestRange(get("/b")))
            .build());
    call(root, MaintenanceGrpc.getStatusMethod(), StatusRequest.getDefaultInstance());
    call(root, MaintenanceGrpc.getAlarmMethod(), AlarmRequest.getDefaultInstance());
    call(root, ClusterGrpc.getMemberListMethod(), MemberListRequest.getDefaultInstance());
    call(root, AdminGrpc.getTopMethod(), TopRequest.getDefaultInstance());
    call(
        "",
        AdminGrpc.getDoctorMethod(),
        DoctorRequest.newBuilder().setName("alice").setPassword(SECRET).build());
    call("", HealthGrpc.getCheckMethod(), HealthCheckRequest.getDefaultInstance());
    call("", AuthGrpc.getAuthenticateMethod(), login("root", SECRET));
    call(root, MaintenanceGrpc.getSnapshotMethod(), SnapshotRequest.getDefaultInstance());

    assertThat(newLines()).containsExactly("Snapshot,principal:root,result:ok");
  }

  @Test
  void adminCalls_made_areRecordedWithTheirWrites() throws Exception {
    long target =
        call(alice, KVGrpc.getPutMethod(), put("/a/other")).orElseThrow().getHeader().getRevision();
    call(alice, KVGrpc.getPutMethod(), put("/a/r/new"));
    var _ = newLines();
    ByteString prefix = copyFromUtf8("/a/r/");

    call(
        alice,
        AdminGrpc.getRollbackMethod(),
        RollbackRequest.newBuilder()
            .setSelector(KeySelector.newBuilder().addPrefixes(prefix))
            .setTo(RevisionSelector.newBuilder().setRevision(target))
            .build());
    call(
        alice,
        AdminGrpc.getHistoryMethod(),
        HistoryRequest.newBuilder()
            .setSelector(KeySelector.newBuilder().addPrefixes(prefix))
            .setValues(ValueOptions.newBuilder().setRevealSecrets(true))
            .build());
    call(alice, AdminGrpc.getTopMethod(), TopRequest.getDefaultInstance());
    call(
        "",
        AdminGrpc.getDoctorMethod(),
        DoctorRequest.newBuilder().setName("root").setPassword(SECRET + "?").build());

    assertThat(newLines())
        .containsExactly(
            "Rollback,principal:alice,keys:[{op:delete,key:/a/r/new}],result:ok,succeeded:true",
            "Rollback,principal:alice,keys:[{op:rollback,prefix:/a/r/}],to_revision:%d,dry_run:false,result:ok"
                .formatted(target),
            "History,principal:alice,keys:[{op:read,prefix:/a/r/}],reveal_secrets:true,result:ok",
            "Top,principal:alice," + DENIED,
            "Doctor,user:root," + WRONG_PASSWORD);
  }

  @Test
  void campaign_canceledWhileWaitingBehindALock_recordsEveryWrite() throws Exception {
    ByteString name = copyFromUtf8("/a/lock");
    grantLease(0xa);
    grantLease(0xb);
    call(
        alice,
        LockGrpc.getLockMethod(),
        LockRequest.newBuilder().setName(name).setLease(0xa).build());
    CampaignRequest campaign =
        CampaignRequest.newBuilder()
            .setName(name)
            .setLease(0xb)
            .setValue(copyFromUtf8(SECRET))
            .build();

    try (var _ = open(ApiProtocol.GRPC, alice, ElectionGrpc.getCampaignMethod(), campaign)) {
      await(() -> AuditLines.read(file).getLast().contains("/a/lock/b"));
    }

    await(() -> AuditLines.read(file).getLast().contains("delete"));
    assertThat(newLines())
        .containsExactly(
            "LeaseGrant,principal:root,lease:a,result:ok",
            "LeaseGrant,principal:root,lease:b,result:ok",
            "Lock,principal:alice,keys:[{op:put,key:/a/lock/a}],result:ok,succeeded:true",
            "Campaign,principal:alice,keys:[{op:put,key:/a/lock/b}],result:ok,succeeded:true",
            "Campaign,principal:alice,keys:[{op:delete,key:/a/lock/b}],result:ok,succeeded:true");
  }

  @Test
  @EnabledOnOs(OS.LINUX)
  void fifoWithoutReader_overflows_memberStartsServesAndStops(@TempDir Path directory)
      throws Exception {
    Path fifo = directory.resolve("fifo");
    assertThat(new ProcessBuilder("mkfifo", fifo.toString()).start().waitFor()).isZero();
    TxnRequest.Builder txn = TxnRequest.newBuilder();
    for (int i = 0; i < 128; i++) { // a line of about 64 KiB
      txn.addSuccess(RequestOp.newBuilder().setRequestPut(put(i + "\0".repeat(500))));
    }

    try (RunningMember blocked =
        new RunningMember(
            directory,
            builder -> builder.features(Features.ALL).set("audit-log", fifo.toString()))) {
      for (int i = 0; i < 150; i++) {
        var _ = KVGrpc.newBlockingStub(blocked.channel()).txn(txn.build());
      }

      assertThat(blocked.get("/metrics"))
          .containsPattern("\nkvorum_audit_dropped_records_total [1-9]");
    }
  }

  @Test
  void missingDirectory_memberStarted_fails(@TempDir Path directory) {
    Path missing = directory.resolve("missing/audit.log");

    assertThatThrownBy(() ->
            new RunningMember(
                directory,
                builder -> builder.features(Features.ALL).set("audit-log", missing.toString())))
        .isInstanceOf(StartupException.class)
        .hasMessageContaining("cannot open the audit log");
  }
}
