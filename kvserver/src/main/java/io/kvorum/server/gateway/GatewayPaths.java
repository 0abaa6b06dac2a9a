package io.kvorum.server.gateway;

import java.util.List;

/// Maps gRPC methods to gateway paths. The paths of etcd's methods match those declared in its
/// proto files.
final class GatewayPaths {
  private GatewayPaths() {}

  /// Returns a method's paths, or an empty list if etcd exposes it only over gRPC.
  ///
  /// @param method the full method name, such as `etcdserverpb.KV/Range`
  static List<String> forMethod(String method) {
    return switch (method) {
      case "etcdserverpb.KV/Range" -> List.of("/v3/kv/range");
      case "etcdserverpb.KV/Put" -> List.of("/v3/kv/put");
      case "etcdserverpb.KV/DeleteRange" -> List.of("/v3/kv/deleterange");
      case "etcdserverpb.KV/Txn" -> List.of("/v3/kv/txn");
      case "etcdserverpb.KV/Compact" -> List.of("/v3/kv/compaction");

      case "etcdserverpb.Watch/Watch" -> List.of("/v3/watch");

      case "etcdserverpb.Lease/LeaseGrant" -> List.of("/v3/lease/grant");
      case "etcdserverpb.Lease/LeaseRevoke" -> List.of("/v3/lease/revoke", "/v3/kv/lease/revoke");
      case "etcdserverpb.Lease/LeaseKeepAlive" -> List.of("/v3/lease/keepalive");
      case "etcdserverpb.Lease/LeaseTimeToLive" ->
          List.of("/v3/lease/timetolive", "/v3/kv/lease/timetolive");
      case "etcdserverpb.Lease/LeaseLeases" -> List.of("/v3/lease/leases", "/v3/kv/lease/leases");

      case "etcdserverpb.Cluster/MemberAdd" -> List.of("/v3/cluster/member/add");
      case "etcdserverpb.Cluster/MemberRemove" -> List.of("/v3/cluster/member/remove");
      case "etcdserverpb.Cluster/MemberUpdate" -> List.of("/v3/cluster/member/update");
      case "etcdserverpb.Cluster/MemberList" -> List.of("/v3/cluster/member/list");
      case "etcdserverpb.Cluster/MemberPromote" -> List.of("/v3/cluster/member/promote");

      case "etcdserverpb.Maintenance/Alarm" -> List.of("/v3/maintenance/alarm");
      case "etcdserverpb.Maintenance/Status" -> List.of("/v3/maintenance/status");
      case "etcdserverpb.Maintenance/Defragment" -> List.of("/v3/maintenance/defragment");
      case "etcdserverpb.Maintenance/Hash" -> List.of("/v3/maintenance/hash");
      case "etcdserverpb.Maintenance/HashKV" -> List.of("/v3/maintenance/hashkv");
      case "etcdserverpb.Maintenance/Snapshot" -> List.of("/v3/maintenance/snapshot");
      case "etcdserverpb.Maintenance/MoveLeader" -> List.of("/v3/maintenance/transfer-leadership");
      case "etcdserverpb.Maintenance/Downgrade" -> List.of("/v3/maintenance/downgrade");

      case "etcdserverpb.Auth/AuthEnable" -> List.of("/v3/auth/enable");
      case "etcdserverpb.Auth/AuthDisable" -> List.of("/v3/auth/disable");
      case "etcdserverpb.Auth/AuthStatus" -> List.of("/v3/auth/status");
      case "etcdserverpb.Auth/Authenticate" -> List.of("/v3/auth/authenticate");
      case "etcdserverpb.Auth/UserAdd" -> List.of("/v3/auth/user/add");
      case "etcdserverpb.Auth/UserGet" -> List.of("/v3/auth/user/get");
      case "etcdserverpb.Auth/UserList" -> List.of("/v3/auth/user/list");
      case "etcdserverpb.Auth/UserDelete" -> List.of("/v3/auth/user/delete");
      case "etcdserverpb.Auth/UserChangePassword" -> List.of("/v3/auth/user/changepw");
      case "etcdserverpb.Auth/UserGrantRole" -> List.of("/v3/auth/user/grant");
      case "etcdserverpb.Auth/UserRevokeRole" -> List.of("/v3/auth/user/revoke");
      case "etcdserverpb.Auth/RoleAdd" -> List.of("/v3/auth/role/add");
      case "etcdserverpb.Auth/RoleGet" -> List.of("/v3/auth/role/get");
      case "etcdserverpb.Auth/RoleList" -> List.of("/v3/auth/role/list");
      case "etcdserverpb.Auth/RoleDelete" -> List.of("/v3/auth/role/delete");
      case "etcdserverpb.Auth/RoleGrantPermission" -> List.of("/v3/auth/role/grant");
      case "etcdserverpb.Auth/RoleRevokePermission" -> List.of("/v3/auth/role/revoke");

      case "v3lockpb.Lock/Lock" -> List.of("/v3/lock/lock");
      case "v3lockpb.Lock/Unlock" -> List.of("/v3/lock/unlock");

      case "v3electionpb.Election/Campaign" -> List.of("/v3/election/campaign");
      case "v3electionpb.Election/Proclaim" -> List.of("/v3/election/proclaim");
      case "v3electionpb.Election/Leader" -> List.of("/v3/election/leader");
      case "v3electionpb.Election/Observe" -> List.of("/v3/election/observe");
      case "v3electionpb.Election/Resign" -> List.of("/v3/election/resign");

      case "kvorum.v1.Admin/Revisions" -> List.of("/kvorum/v1/revisions");
      case "kvorum.v1.Admin/Show" -> List.of("/kvorum/v1/show");
      case "kvorum.v1.Admin/List" -> List.of("/kvorum/v1/list");
      case "kvorum.v1.Admin/Search" -> List.of("/kvorum/v1/search");
      case "kvorum.v1.Admin/Leases" -> List.of("/kvorum/v1/leases");
      case "kvorum.v1.Admin/Locks" -> List.of("/kvorum/v1/locks");
      case "kvorum.v1.Admin/History" -> List.of("/kvorum/v1/history");
      case "kvorum.v1.Admin/Diff" -> List.of("/kvorum/v1/diff");
      case "kvorum.v1.Admin/Rollback" -> List.of("/kvorum/v1/rollback");
      case "kvorum.v1.Admin/Top" -> List.of("/kvorum/v1/top");
      case "kvorum.v1.Admin/Clients" -> List.of("/kvorum/v1/clients");
      case "kvorum.v1.Admin/Disconnect" -> List.of("/kvorum/v1/disconnect");
      case "kvorum.v1.Admin/Doctor" -> List.of("/kvorum/v1/doctor");
      case "kvorum.v1.Admin/Join" -> List.of("/kvorum/v1/join");
      default -> List.of();
    };
  }
}
