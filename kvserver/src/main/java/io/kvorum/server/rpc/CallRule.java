package io.kvorum.server.rpc;

import io.kvorum.replica.auth.RequiredAccess;

/// Defines when calls to an RPC method are authorized while auth is enabled. Every method that a
/// member serves must be listed in [#of]; unlisted methods are denied.
enum CallRule {
  /// Never authorized: the method is open to all clients.
  ANYBODY,
  /// Requires an authenticated user. Checked on arrival and again before responding, because the
  /// response reflects the member's state at that time. If the method accesses keys, the handler
  /// also checks key permissions.
  ANY_USER,
  /// Like [#ANY_USER], but requires the `root` role.
  ROOT,
  /// A mutation that requires the `root` role. Checked only on arrival; the response is always
  /// sent, because the client needs to know the outcome.
  ROOT_TO_CHANGE,
  /// Authorized by the handler, against the state that it builds the response from.
  WHEN_READ,
  /// Authorized by every member when it applies the command.
  WHEN_APPLIED,
  /// No policy is defined for the method, so all calls are denied.
  MISSING;

  /// Returns the access required when the request arrives.
  public RequiredAccess atArrival() {
    return switch (this) {
      case ANYBODY, WHEN_READ, WHEN_APPLIED -> RequiredAccess.NOTHING;
      case ANY_USER -> RequiredAccess.ANY_USER;
      case ROOT, ROOT_TO_CHANGE -> RequiredAccess.ROOT;
      case MISSING -> RequiredAccess.MEMBERS_ONLY;
    };
  }

  /// Returns the access required when the response is sent.
  public RequiredAccess atAnswer() {
    return this == ROOT_TO_CHANGE ? RequiredAccess.NOTHING : atArrival();
  }

  /// Returns the policy for a method.
  ///
  /// @param method the full method name, such as `etcdserverpb.KV/Range`
  public static CallRule of(String method) {
    return switch (method) {
      case "etcdserverpb.KV/Range", "etcdserverpb.KV/RangeStream" -> WHEN_READ;
      case "etcdserverpb.KV/Txn" -> WHEN_READ; // write txns are authorized on apply
      case "etcdserverpb.KV/Put", "etcdserverpb.KV/DeleteRange" -> WHEN_APPLIED;
      case "etcdserverpb.KV/Compact" -> ROOT_TO_CHANGE;

      case "etcdserverpb.Watch/Watch" -> WHEN_READ;

      case "etcdserverpb.Lease/LeaseGrant", "etcdserverpb.Lease/LeaseRevoke" -> WHEN_APPLIED;
      case "etcdserverpb.Lease/LeaseKeepAlive",
          "etcdserverpb.Lease/LeaseTimeToLive",
          "etcdserverpb.Lease/LeaseLeases" ->
          ANY_USER;

      case "etcdserverpb.Cluster/MemberList" -> ANY_USER;
      case "etcdserverpb.Cluster/MemberAdd",
          "etcdserverpb.Cluster/MemberRemove",
          "etcdserverpb.Cluster/MemberUpdate",
          "etcdserverpb.Cluster/MemberPromote" ->
          ROOT_TO_CHANGE;

      case "etcdserverpb.Maintenance/Status" -> ANY_USER;
      case "etcdserverpb.Maintenance/Alarm" -> WHEN_APPLIED;
      case "etcdserverpb.Maintenance/Hash",
          "etcdserverpb.Maintenance/HashKV",
          "etcdserverpb.Maintenance/Snapshot" ->
          ROOT;
      case "etcdserverpb.Maintenance/Defragment",
          "etcdserverpb.Maintenance/MoveLeader",
          "etcdserverpb.Maintenance/Downgrade" ->
          ROOT_TO_CHANGE;

      case "etcdserverpb.Auth/AuthStatus", "etcdserverpb.Auth/Authenticate" -> ANYBODY;
      case "etcdserverpb.Auth/UserGet",
          "etcdserverpb.Auth/UserList",
          "etcdserverpb.Auth/RoleGet",
          "etcdserverpb.Auth/RoleList" ->
          WHEN_READ;
      case "etcdserverpb.Auth/AuthEnable",
          "etcdserverpb.Auth/AuthDisable",
          "etcdserverpb.Auth/UserAdd",
          "etcdserverpb.Auth/UserDelete",
          "etcdserverpb.Auth/UserChangePassword",
          "etcdserverpb.Auth/UserGrantRole",
          "etcdserverpb.Auth/UserRevokeRole",
          "etcdserverpb.Auth/RoleAdd",
          "etcdserverpb.Auth/RoleDelete",
          "etcdserverpb.Auth/RoleGrantPermission",
          "etcdserverpb.Auth/RoleRevokePermission" ->
          WHEN_APPLIED;

      case "v3lockpb.Lock/Lock",
          "v3lockpb.Lock/Unlock",
          "v3electionpb.Election/Campaign",
          "v3electionpb.Election/Proclaim",
          "v3electionpb.Election/Resign" ->
          WHEN_APPLIED;
      case "v3electionpb.Election/Leader", "v3electionpb.Election/Observe" -> WHEN_READ;

      case "grpc.health.v1.Health/Check",
          "grpc.health.v1.Health/List",
          "grpc.health.v1.Health/Watch" ->
          ANYBODY;
      // The API schema is public.
      case "grpc.reflection.v1.ServerReflection/ServerReflectionInfo",
          "grpc.reflection.v1alpha.ServerReflection/ServerReflectionInfo" ->
          ANYBODY;
      default -> MISSING;
    };
  }
}
