package io.kvorum.simulation.workload;

import static io.kvorum.simulation.check.Violation.Guarantee.PERMISSION;
import static io.kvorum.simulation.workload.Workloads.bytes;

import com.google.protobuf.ByteString;
import io.kvorum.proto.auth.Permission;
import io.kvorum.proto.etcd.AuthGrpc;
import io.kvorum.proto.etcd.AuthRoleGrantPermissionRequest;
import io.kvorum.proto.etcd.LeaseGrpc;
import io.kvorum.proto.etcd.LeaseRevokeRequest;
import io.kvorum.simulation.machine.Scheduler;

/// Lets a user attach a key to a lease, and then makes the lease hold a key that the user may not
/// write: either the user's permission is revoked, or root attaches another key. From then on, the
/// user must be unable to attach any key to that lease, or to revoke it, although the members have
/// cached that the user could.
final class LeasePermissionWorkload {
  /// An attempt often fails for another reason, such as a fault or an expired token.
  private static final int ATTEMPTS = 3;

  private final Workloads shared;
  private final Client root;
  private final Client user;
  private final Scheduler scheduler = Scheduler.current();

  LeasePermissionWorkload(Workloads shared, Client root, Client user) {
    this.shared = shared;
    this.root = root;
    this.user = user;
  }

  /// Lets the user write the marker key that every lease has.
  static void grant(Client root) {
    root.insist(
        AuthGrpc.getRoleGrantPermissionMethod(),
        AuthRoleGrantPermissionRequest.newBuilder()
            .setName(AuthWorkload.USER)
            .setPerm(
                Permission.newBuilder()
                    .setKey(bytes("lease/"))
                    .setRangeEnd(bytes("lease0"))
                    .setPermType(Permission.Type.WRITE))
            .build(),
        "already granted");
  }

  void step() {
    ByteString key = bytes("attached/" + shared.nextId());
    if (AuthWorkload.grant(root, key)) {
      new LeaseWorkload(shared, root).grant().ifPresent(lease -> use(lease, key));
    }
    AuthWorkload.revoke(root, key);
    shared.think();
  }

  private void use(long lease, ByteString key) {
    if (!attach(user, key, lease)) {
      return;
    }
    if (scheduler.chance(0.7)) {
      AuthWorkload.revoke(root, key);
    } else if (!attach(root, key.concat(bytes("/forbidden")), lease)) {
      return;
    }
    scheduler.timeline().count("permission for a lease lost");
    PERMISSION.check(
        !attach(user, PermissionWorkload.READ_WRITE_KEY, lease),
        "the user has attached a key to lease %s without permission",
        lease);
    LeaseRevokeRequest revocation = LeaseRevokeRequest.newBuilder().setID(lease).build();
    PERMISSION.check(
        !user.call(LeaseGrpc.getLeaseRevokeMethod(), revocation).isOk(),
        "the user has revoked lease %s without permission",
        lease);
  }

  /// Returns whether a put with the lease has succeeded.
  private boolean attach(Client client, ByteString key, long lease) {
    for (int i = 0; i < ATTEMPTS; i++) {
      if (shared.execute(client, shared.put(key, lease)).isOk()) {
        return true;
      }
    }
    return false;
  }
}
