package io.kvorum.server.rpc;

import static io.kvorum.server.rpc.AuditPolicy.ALWAYS;
import static io.kvorum.server.rpc.AuditPolicy.IF_DENIED;
import static io.kvorum.server.rpc.MethodAuthPolicy.ANY_USER;
import static io.kvorum.server.rpc.MethodAuthPolicy.ON_APPLY;
import static io.kvorum.server.rpc.MethodAuthPolicy.ON_READ;
import static io.kvorum.server.rpc.MethodAuthPolicy.PUBLIC;
import static io.kvorum.server.rpc.MethodAuthPolicy.ROOT;
import static io.kvorum.server.rpc.MethodAuthPolicy.ROOT_MUTATION;
import static io.kvorum.server.rpc.RpcTable.Trait.APPLICATION;
import static io.kvorum.server.rpc.RpcTable.Trait.CRITICAL;
import static io.kvorum.server.rpc.RpcTable.Trait.IN_ANY_STATE;
import static io.kvorum.server.rpc.RpcTable.Trait.LONG_LIVED;
import static io.kvorum.server.rpc.RpcTable.Trait.NEEDS_DEADLINES;
import static io.kvorum.server.rpc.RpcTable.Trait.NO_QUORUM;
import static io.kvorum.server.rpc.RpcTable.Trait.NO_QUORUM_READ;
import static io.kvorum.server.rpc.RpcTable.Trait.ON_LEARNER;
import static io.kvorum.server.rpc.RpcTable.Trait.WITHOUT_USERS;

import com.google.protobuf.MessageLite;
import io.grpc.MethodDescriptor;
import io.kvorum.server.audit.AuditDetails;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Stream;

/// One row for each RPC that a member serves: its gateway paths, who may call it, what the audit
/// log records, and when it is admitted. `RpcTableTest` fails if a method has no row.
public final class RpcTable {
  private static final Row UNDEFINED =
      new Row(
          List.of(), MethodAuthPolicy.UNDEFINED, ALWAYS, Set.of(), request -> AuditDetails.NONE);

  /// The methods of a server without features.
  public static final RpcTable SERVER = new RpcTable(List.of());

  private final Map<String, Row> rows = new HashMap<>();

  /// The ways in which the admission of a method differs from the default.
  public enum Trait {
    /// A learner serves it (spec/api.md §3.5).
    ON_LEARNER,
    /// It is admitted even if the client exceeds its share of memory.
    CRITICAL,
    /// Applications call it, but probes and operators need not. At the connection limit, it is
    /// served only on a connection that has a regular slot (see `ConnectionSlots`).
    APPLICATION,
    /// Although it has a single request, it stays open indefinitely, so shutdown does not wait for
    /// it.
    LONG_LIVED,
    /// It is served even while the member is starting, as soon as the member's auth state is
    /// current. It never waits for the member to apply the entry that issued a token.
    IN_ANY_STATE,
    /// It is served by a member that is waiting for its first quorum.
    NO_QUORUM,
    /// Like [#NO_QUORUM], but it reads keys, so the member must have applied its whole log.
    NO_QUORUM_READ,

    /// It reads no data and changes nothing, so a standby serves it even before it has copied the
    /// users and roles of its source.
    WITHOUT_USERS,
    /// It depends on the deadlines of leases. A standby does not track those, and rejects it.
    NEEDS_DEADLINES
  }

  /// The rules for one method.
  ///
  /// @param paths the method's paths in the JSON gateway; for etcd's methods, those in its proto
  ///   files
  /// @param details describes the request of a feature's method to the audit log
  public record Row(
      List<String> paths,
      MethodAuthPolicy auth,
      AuditPolicy audit,
      Set<Trait> traits,
      Function<MessageLite, AuditDetails> details) {
    public boolean is(Trait trait) {
      return traits.contains(trait);
    }
  }

  /// Creates a table with the server's own methods, and those of its features.
  public RpcTable(List<Service> featureServices) {
    Stream.concat(serverServices().stream(), featureServices.stream())
        .forEach(service -> rows.putAll(service.rows));
  }

  private static List<Service> serverServices() {
    var kv = new Service("etcdserverpb.KV", "/v3/");
    kv.add("Range", "kv/range", ON_READ, IF_DENIED, ON_LEARNER, NO_QUORUM_READ, APPLICATION);
    kv.add("RangeStream", "", ON_READ, IF_DENIED, ON_LEARNER, NO_QUORUM_READ, APPLICATION);
    kv.add("Txn", "kv/txn", ON_READ, ALWAYS, APPLICATION);
    kv.add("Put", "kv/put", ON_APPLY, ALWAYS, APPLICATION);
    kv.add("DeleteRange", "kv/deleterange", ON_APPLY, ALWAYS, APPLICATION);
    kv.add("Compact", "kv/compaction", ROOT_MUTATION, ALWAYS);

    var watch = new Service("etcdserverpb.Watch", "/v3/");
    watch.add("Watch", "watch", ON_READ, IF_DENIED, APPLICATION);

    var lease = new Service("etcdserverpb.Lease", "/v3/");
    lease.add("LeaseGrant", "lease/grant", ON_APPLY, ALWAYS, APPLICATION);
    lease.add("LeaseRevoke", "lease/revoke kv/lease/revoke", ON_APPLY, ALWAYS);
    lease.add("LeaseKeepAlive", "lease/keepalive", ANY_USER, IF_DENIED, CRITICAL, NEEDS_DEADLINES);
    lease.add(
        "LeaseTimeToLive",
        "lease/timetolive kv/lease/timetolive",
        ANY_USER,
        IF_DENIED,
        NEEDS_DEADLINES);
    lease.add("LeaseLeases", "lease/leases kv/lease/leases", ANY_USER, IF_DENIED);

    var cluster = new Service("etcdserverpb.Cluster", "/v3/cluster/");
    cluster.add("MemberList", "member/list", ANY_USER, IF_DENIED, CRITICAL, NO_QUORUM);
    cluster.add("MemberAdd", "member/add", ROOT_MUTATION, ALWAYS, CRITICAL);
    cluster.add("MemberRemove", "member/remove", ROOT_MUTATION, ALWAYS, CRITICAL);
    cluster.add("MemberUpdate", "member/update", ROOT_MUTATION, ALWAYS, CRITICAL);
    cluster.add("MemberPromote", "member/promote", ROOT_MUTATION, ALWAYS, CRITICAL);

    var maint = new Service("etcdserverpb.Maintenance", "/v3/maintenance/");
    maint.add("Status", "status", ANY_USER, IF_DENIED, ON_LEARNER, NO_QUORUM, WITHOUT_USERS);
    maint.add("Alarm", "alarm", ON_APPLY, ALWAYS);
    maint.add("Hash", "hash", ROOT, ALWAYS);
    maint.add("HashKV", "hashkv", ROOT, ALWAYS);
    maint.add("Snapshot", "snapshot", ROOT, ALWAYS, ON_LEARNER);
    maint.add("Defragment", "defragment", ROOT_MUTATION, ALWAYS);
    maint.add("MoveLeader", "transfer-leadership", ROOT_MUTATION, ALWAYS);
    maint.add("Downgrade", "downgrade", ROOT_MUTATION, ALWAYS);

    var auth = new Service("etcdserverpb.Auth", "/v3/auth/");
    auth.add("AuthStatus", "status", PUBLIC, IF_DENIED, WITHOUT_USERS);
    auth.add("Authenticate", "authenticate", PUBLIC, IF_DENIED, WITHOUT_USERS);
    auth.add("UserGet", "user/get", ON_READ, ALWAYS);
    auth.add("UserList", "user/list", ON_READ, ALWAYS);
    auth.add("RoleGet", "role/get", ON_READ, ALWAYS);
    auth.add("RoleList", "role/list", ON_READ, ALWAYS);
    auth.add("AuthEnable", "enable", ON_APPLY, ALWAYS);
    auth.add("AuthDisable", "disable", ON_APPLY, ALWAYS);
    auth.add("UserAdd", "user/add", ON_APPLY, ALWAYS);
    auth.add("UserDelete", "user/delete", ON_APPLY, ALWAYS);
    auth.add("UserChangePassword", "user/changepw", ON_APPLY, ALWAYS);
    auth.add("UserGrantRole", "user/grant", ON_APPLY, ALWAYS);
    auth.add("UserRevokeRole", "user/revoke", ON_APPLY, ALWAYS);
    auth.add("RoleAdd", "role/add", ON_APPLY, ALWAYS);
    auth.add("RoleDelete", "role/delete", ON_APPLY, ALWAYS);
    auth.add("RoleGrantPermission", "role/grant", ON_APPLY, ALWAYS);
    auth.add("RoleRevokePermission", "role/revoke", ON_APPLY, ALWAYS);

    var lock = new Service("v3lockpb.Lock", "/v3/lock/");
    lock.add("Lock", "lock", ON_APPLY, ALWAYS, APPLICATION, LONG_LIVED);
    lock.add("Unlock", "unlock", ON_APPLY, ALWAYS);

    var election = new Service("v3electionpb.Election", "/v3/election/");
    election.add("Campaign", "campaign", ON_APPLY, ALWAYS, APPLICATION, LONG_LIVED);
    election.add("Proclaim", "proclaim", ON_APPLY, ALWAYS);
    election.add("Resign", "resign", ON_APPLY, ALWAYS);
    election.add("Leader", "leader", ON_READ, IF_DENIED);
    election.add("Observe", "observe", ON_READ, IF_DENIED, APPLICATION, LONG_LIVED);

    var membership = new Service("kvorum.v1.Membership", "/kvorum/v1/");
    membership.add("Join", "join", ROOT_MUTATION, ALWAYS);

    var health = new Service("grpc.health.v1.Health", "");
    health.add("Check", "", PUBLIC, IF_DENIED, CRITICAL, IN_ANY_STATE);

    health.add("Watch", "", PUBLIC, IF_DENIED, CRITICAL, LONG_LIVED, IN_ANY_STATE);

    var reflection = new Service("grpc.reflection.v1.ServerReflection", "");
    reflection.add("ServerReflectionInfo", "", PUBLIC, IF_DENIED, IN_ANY_STATE);

    var oldReflection = new Service("grpc.reflection.v1alpha.ServerReflection", "");
    oldReflection.add("ServerReflectionInfo", "", PUBLIC, IF_DENIED, IN_ANY_STATE);
    return List.of(
        kv,
        watch,
        lease,
        cluster,
        maint,
        auth,
        lock,
        election,
        membership,
        health,
        reflection,
        oldReflection);
  }

  /// Returns a method's row. If it has none, the result denies it to everyone while auth is
  /// enabled.
  ///
  /// @param method the full method name, such as `etcdserverpb.KV/Range`
  public Row row(String method) {
    return rows.getOrDefault(method, UNDEFINED);
  }

  public Row row(MethodDescriptor<?, ?> method) {
    return row(method.getFullMethodName());
  }

  public Set<String> methods() {
    return Collections.unmodifiableSet(rows.keySet());
  }

  /// Collects the rows of one gRPC service.
  public static final class Service {
    private final String name;
    private final String pathPrefix;
    private final Function<MessageLite, AuditDetails> details;
    private final Map<String, Row> rows = new HashMap<>();

    /// @param name the full name, such as `etcdserverpb.KV`
    /// @param pathPrefix the start of its paths in the JSON gateway; `/kvorum/v1/` for a feature
    public Service(String name, String pathPrefix) {
      this(name, pathPrefix, request -> AuditDetails.NONE);
    }

    /// Like [#Service(String, String)], for a service whose requests have [Row#details].
    public Service(String name, String pathPrefix, Function<MessageLite, AuditDetails> details) {
      this.name = name;
      this.pathPrefix = pathPrefix;
      this.details = details;
    }

    /// Adds the row of one method.
    ///
    /// @param paths separated by spaces; empty if the method is served only over gRPC
    public void add(
        String method, String paths, MethodAuthPolicy auth, AuditPolicy audit, Trait... traits) {
      List<String> fullPaths =
          paths.isEmpty()
              ? List.of()
              : Stream.of(paths.split(" ", -1)).map(pathPrefix::concat).toList();
      rows.put(name + "/" + method, new Row(fullPaths, auth, audit, Set.of(traits), details));
    }
  }
}
