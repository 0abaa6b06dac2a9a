package io.kvorum.server.rpc;

import io.kvorum.replica.auth.RequiredAccess;

/// When the callers of a method are judged, once access control is on. Every method that a member
/// serves needs a row in [#of]; a method without one is refused.
enum CallRule {
  /// Never: anybody may call it.
  ANYBODY,
  /// When the request arrives, and again before the answer leaves, because it shows what the member
  /// knows by then. Everybody may call the method who has said who he is. If it concerns keys, the
  /// handler judges these in addition.
  ANY_USER,
  /// Like [#ANY_USER], but the method needs the role `root`.
  ROOT,
  /// When the request arrives. The method changes something and needs the role `root`. Its answer
  /// always leaves: the client must learn what has happened.
  ROOT_TO_CHANGE,
  /// By the handler, with the state from which it makes the answer.
  WHEN_READ,
  /// By every member, when it applies the command.
  WHEN_APPLIED,
  /// Nobody has decided yet who may call the method, so nobody may.
  MISSING;

  /// Returns what a request needs when it arrives.
  public RequiredAccess atArrival() {
    return switch (this) {
      case ANYBODY, WHEN_READ, WHEN_APPLIED -> RequiredAccess.NOTHING;
      case ANY_USER -> RequiredAccess.ANY_USER;
      case ROOT, ROOT_TO_CHANGE -> RequiredAccess.ROOT;
      case MISSING -> RequiredAccess.MEMBERS_ONLY;
    };
  }

  /// Returns what the answer needs when it leaves.
  public RequiredAccess atAnswer() {
    return this == ROOT_TO_CHANGE ? RequiredAccess.NOTHING : atArrival();
  }

  /// Returns the rule for a method.
  ///
  /// @param method the full name, such as `etcdserverpb.KV/Range`
  public static CallRule of(String method) {
    return switch (method) {
      case "etcdserverpb.KV/Range", "etcdserverpb.KV/RangeStream" -> WHEN_READ;
      case "etcdserverpb.KV/Txn" -> WHEN_READ; // those that write are judged when they are applied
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
      // The API is public, so what it looks like is no secret.
      case "grpc.reflection.v1.ServerReflection/ServerReflectionInfo",
          "grpc.reflection.v1alpha.ServerReflection/ServerReflectionInfo" ->
          ANYBODY;
      default -> MISSING;
    };
  }
}
