package io.kvorum.server.rpc;

import io.kvorum.replica.auth.RequiredAccess;

/// Defines when calls to an RPC method are authorized while auth is enabled. Every method that a
/// member serves must be listed in [#of]; unlisted methods are denied.
enum MethodAuthPolicy {
  /// No authorization is required: the method is open to all clients.
  PUBLIC,
  /// Requires an authenticated user. Checked on arrival and again before responding, because the
  /// response reflects the member's state at that time. If the method accesses keys, the handler
  /// also checks key permissions.
  ANY_USER,
  /// Like [#ANY_USER], but requires the `root` role.
  ROOT,
  /// A mutation that requires the `root` role. Checked only on arrival; the response is always
  /// sent, because the client needs to know the outcome.
  ROOT_MUTATION,
  /// Authorized by the handler, against the state that it builds the response from.
  ON_READ,
  /// Authorized by every member when it applies the command.
  ON_APPLY,
  /// No policy is defined for the method, so all calls are denied.
  UNDEFINED;

  /// Returns the access required when the request arrives.
  RequiredAccess requestAccess() {
    return switch (this) {
      case PUBLIC, ON_READ, ON_APPLY -> RequiredAccess.NONE;
      case ANY_USER -> RequiredAccess.ANY_USER;
      case ROOT, ROOT_MUTATION -> RequiredAccess.ROOT;
      case UNDEFINED -> RequiredAccess.MEMBERS_ONLY;
    };
  }

  /// Returns the access required when the response is sent.
  RequiredAccess responseAccess() {
    return this == ROOT_MUTATION ? RequiredAccess.NONE : requestAccess();
  }

  /// Returns the policy for a method.
  ///
  /// @param method the full method name, such as `etcdserverpb.KV/Range`
  static MethodAuthPolicy of(String method) {
    return switch (method) {
      case "etcdserverpb.KV/Range", "etcdserverpb.KV/RangeStream" -> ON_READ;
      case "etcdserverpb.KV/Txn" -> ON_READ; // write txns are authorized on apply
      case "etcdserverpb.KV/Put", "etcdserverpb.KV/DeleteRange" -> ON_APPLY;
      case "etcdserverpb.KV/Compact" -> ROOT_MUTATION;

      case "etcdserverpb.Watch/Watch" -> ON_READ;

      case "etcdserverpb.Lease/LeaseGrant", "etcdserverpb.Lease/LeaseRevoke" -> ON_APPLY;
      case "etcdserverpb.Lease/LeaseKeepAlive",
          "etcdserverpb.Lease/LeaseTimeToLive",
          "etcdserverpb.Lease/LeaseLeases" ->
          ANY_USER;

      case "etcdserverpb.Cluster/MemberList" -> ANY_USER;
      case "etcdserverpb.Cluster/MemberAdd",
          "etcdserverpb.Cluster/MemberRemove",
          "etcdserverpb.Cluster/MemberUpdate",
          "etcdserverpb.Cluster/MemberPromote" ->
          ROOT_MUTATION;

      case "etcdserverpb.Maintenance/Status" -> ANY_USER;
      case "etcdserverpb.Maintenance/Alarm" -> ON_APPLY;
      case "etcdserverpb.Maintenance/Hash",
          "etcdserverpb.Maintenance/HashKV",
          "etcdserverpb.Maintenance/Snapshot" ->
          ROOT;
      case "etcdserverpb.Maintenance/Defragment",
          "etcdserverpb.Maintenance/MoveLeader",
          "etcdserverpb.Maintenance/Downgrade" ->
          ROOT_MUTATION;

      case "etcdserverpb.Auth/AuthStatus", "etcdserverpb.Auth/Authenticate" -> PUBLIC;
      case "etcdserverpb.Auth/UserGet",
          "etcdserverpb.Auth/UserList",
          "etcdserverpb.Auth/RoleGet",
          "etcdserverpb.Auth/RoleList" ->
          ON_READ;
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
          ON_APPLY;

      case "v3lockpb.Lock/Lock",
          "v3lockpb.Lock/Unlock",
          "v3electionpb.Election/Campaign",
          "v3electionpb.Election/Proclaim",
          "v3electionpb.Election/Resign" ->
          ON_APPLY;
      case "v3electionpb.Election/Leader", "v3electionpb.Election/Observe" -> ON_READ;

      case "kvorum.v1.Admin/Revisions" -> ANY_USER;
      case "kvorum.v1.Admin/Show",
          "kvorum.v1.Admin/List",
          "kvorum.v1.Admin/Search",
          "kvorum.v1.Admin/Leases",
          "kvorum.v1.Admin/Locks",
          "kvorum.v1.Admin/History",
          "kvorum.v1.Admin/Diff" ->
          ON_READ;
      case "kvorum.v1.Admin/Rollback" -> ON_READ; // its writes are authorized on apply
      case "kvorum.v1.Admin/Top", "kvorum.v1.Admin/Clients" -> ROOT;
      case "kvorum.v1.Admin/Disconnect", "kvorum.v1.Admin/Join" -> ROOT_MUTATION;
      case "kvorum.v1.Admin/Doctor" -> ON_READ; // the request can carry a password

      case "grpc.health.v1.Health/Check",
          "grpc.health.v1.Health/List",
          "grpc.health.v1.Health/Watch" ->
          PUBLIC;
      // The API schema is public.
      case "grpc.reflection.v1.ServerReflection/ServerReflectionInfo",
          "grpc.reflection.v1alpha.ServerReflection/ServerReflectionInfo" ->
          PUBLIC;
      default -> UNDEFINED;
    };
  }
}
