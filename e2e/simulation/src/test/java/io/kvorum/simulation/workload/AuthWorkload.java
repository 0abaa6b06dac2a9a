package io.kvorum.simulation.workload;

import static io.kvorum.simulation.check.Violation.Guarantee.PERMISSION;
import static io.kvorum.simulation.workload.Workloads.bytes;

import com.google.protobuf.ByteString;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.kvorum.proto.auth.Permission;
import io.kvorum.proto.etcd.AuthEnableRequest;
import io.kvorum.proto.etcd.AuthGrpc;
import io.kvorum.proto.etcd.AuthRoleAddRequest;
import io.kvorum.proto.etcd.AuthRoleGrantPermissionRequest;
import io.kvorum.proto.etcd.AuthRoleRevokePermissionRequest;
import io.kvorum.proto.etcd.AuthUserAddRequest;
import io.kvorum.proto.etcd.AuthUserGrantRoleRequest;
import io.kvorum.proto.etcd.RangeRequest;
import io.kvorum.proto.etcd.RequestOp;
import io.kvorum.proto.etcd.ResponseOp;
import io.kvorum.proto.etcd.WatchCreateRequest;
import io.kvorum.proto.etcd.WatchGrpc;
import io.kvorum.proto.etcd.WatchRequest;
import io.kvorum.proto.etcd.WatchResponse;
import io.kvorum.proto.mvcc.KeyValue;
import io.kvorum.simulation.machine.Scheduler;
import io.kvorum.simulation.machine.SimulatedProcess;
import java.util.List;
import java.util.Optional;

/// Gives a user access to a new key, and takes it away while the user reads, writes and watches it.
/// Nothing that the user does before the grant or after the revocation may succeed, and no later
/// value may reach the user, not even from a member that is behind.
public final class AuthWorkload {
  static final String USER = "tenant";

  private final Workloads shared;
  private final Client root;
  private final Client user;
  private final Scheduler scheduler = Scheduler.current();

  AuthWorkload(Workloads shared, Client root, Client user) {
    this.shared = shared;
    this.root = root;
    this.user = user;
  }

  /// Creates the users, each with a role of the same name, and enables authentication.
  public static void enableAuth(Client client) {
    for (String name : List.of("root", USER)) {
      client.insist(
          AuthGrpc.getUserAddMethod(),
          AuthUserAddRequest.newBuilder().setName(name).setPassword(Client.PASSWORD).build(),
          "already exists");
      client.insist(
          AuthGrpc.getRoleAddMethod(),
          AuthRoleAddRequest.newBuilder().setName(name).build(),
          "already exists");
      client.insist(
          AuthGrpc.getUserGrantRoleMethod(),
          AuthUserGrantRoleRequest.newBuilder().setUser(name).setRole(name).build(),
          "already granted");
    }
    PermissionWorkload.grant(client);
    LeasePermissionWorkload.grant(client);
    client.insist(
        AuthGrpc.getAuthEnableMethod(), AuthEnableRequest.getDefaultInstance(), "already enabled");
  }

  /// Lets the user read and write a key.
  ///
  /// @return whether there was only one attempt, so that no other can undo a later revocation
  static boolean grant(Client root, ByteString key) {
    return root.insist(
        AuthGrpc.getRoleGrantPermissionMethod(),
        AuthRoleGrantPermissionRequest.newBuilder()
            .setName(USER)
            .setPerm(Permission.newBuilder().setKey(key).setPermType(Permission.Type.READWRITE))
            .build(),
        "already granted");
  }

  static void revoke(Client root, ByteString key) {
    root.insist(
        AuthGrpc.getRoleRevokePermissionMethod(),
        AuthRoleRevokePermissionRequest.newBuilder().setRole(USER).setKey(key).build(),
        "not granted");
  }

  void step() {
    new Round().run();
    shared.think();
  }

  private final class Round extends ClientCall.Listener<WatchResponse> {
    private final ByteString key = bytes("secret/" + shared.nextId());
    private boolean isGranted;
    private long lastPermittedRevision = Long.MAX_VALUE;
    private boolean isOver;

    void run() {
      Thread access = SimulatedProcess.current().start(USER, this::access);
      scheduler.sleepMillis(1, 300);
      isGranted = true;
      boolean isOnlyGrant = grant(root, key);
      ClientCall<WatchRequest, WatchResponse> watch = watch();
      scheduler.sleepMillis(10, 2_000);
      revoke(root, key);
      if (isOnlyGrant) {
        scheduler.timeline().count("permission revoked");
        lastPermittedRevision = shared.history.revision();
        shared.execute(root, shared.put(key, 0));
        scheduler.sleepMillis(100, 2_000);
      }
      isOver = true;
      watch.cancel(null, null);
      while (access.isAlive()) {
        scheduler.sleepMillis(10, 100);
      }
    }

    private ClientCall<WatchRequest, WatchResponse> watch() {
      ClientCall<WatchRequest, WatchResponse> call =
          user.start(user.anyMember(), WatchGrpc.getWatchMethod(), CallOptions.DEFAULT, this);
      call.request(Integer.MAX_VALUE);
      call.sendMessage(
          WatchRequest.newBuilder()
              .setCreateRequest(WatchCreateRequest.newBuilder().setKey(key))
              .build());
      return call;
    }

    private void access() {
      while (!isOver) {
        RequestOp request =
            scheduler.chance(0.3)
                ? shared.put(key, 0)
                : RequestOp.newBuilder()
                    .setRequestRange(
                        RangeRequest.newBuilder()
                            .setKey(key)
                            .setSerializable(scheduler.chance(0.3)))
                    .build();
        boolean wasRevoked = lastPermittedRevision != Long.MAX_VALUE;
        Optional<ResponseOp> response = shared.execute(user, request).response();
        if (response.isPresent()) {
          PERMISSION.check(
              isGranted && (!wasRevoked || request.getRequestRange().getSerializable()),
              "%s has succeeded without permission",
              request);
          response.get().getResponseRange().getKvsList().forEach(this::checkVisible);
          scheduler.sleepMillis(1, 100);
        }
      }
    }

    @Override
    public void onMessage(WatchResponse response) {
      response.getEventsList().forEach(event -> checkVisible(event.getKv()));
    }

    private void checkVisible(KeyValue keyValue) {
      PERMISSION.check(
          keyValue.getModRevision() <= lastPermittedRevision,
          "the user has seen %s without permission",
          keyValue);
    }
  }
}
