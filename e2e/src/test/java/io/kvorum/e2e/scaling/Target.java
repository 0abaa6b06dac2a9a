package io.kvorum.e2e.scaling;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static io.kvorum.e2e.Polling.await;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import com.google.protobuf.ByteString;
import io.kvorum.e2e.ServerProcess;
import io.kvorum.e2e.cluster.ClusterMember;
import io.kvorum.proto.auth.Permission;
import io.kvorum.proto.auth.UserAddOptions;
import io.kvorum.proto.etcd.AuthEnableRequest;
import io.kvorum.proto.etcd.AuthGrpc;
import io.kvorum.proto.etcd.AuthRoleAddRequest;
import io.kvorum.proto.etcd.AuthRoleGrantPermissionRequest;
import io.kvorum.proto.etcd.AuthUserAddRequest;
import io.kvorum.proto.etcd.AuthUserGrantRoleRequest;
import io.kvorum.proto.etcd.AuthenticateRequest;
import io.kvorum.proto.etcd.DeleteRangeRequest;
import io.kvorum.proto.etcd.KVGrpc;
import io.kvorum.proto.etcd.PutRequest;
import io.kvorum.proto.etcd.RangeRequest;
import io.kvorum.proto.etcd.WatchCreateRequest;
import io.kvorum.proto.etcd.WatchGrpc;
import io.kvorum.proto.etcd.WatchRequest;
import io.kvorum.proto.etcd.WatchResponse;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;

/// The member under attack, with authentication enabled, and its two users. The attacker is the
/// user "a", who can read all keys that start with a lowercase letter, and write those that start
/// with "a".
final class Target implements AutoCloseable {
  /// A lease whose keys the attacker can write.
  static final long WRITABLE_LEASE = 3;

  /// A key with a value of 1 MiB. The attacker can read it, but the sample requests end before it.
  static final ByteString LARGE_KEY = copyFromUtf8("z-large");

  private final ServerProcess member;
  private final List<ClusterMember> allMembers;
  private final Client root;
  private final Client attacker;
  private final Client.Call watchStream;
  private int addedUserCount;

  Target(ServerProcess member, List<ClusterMember> allMembers) {
    this.member = member;
    this.allMembers = allMembers;
    try (Client anonymous = new Client(member.clientPort(), "")) {
      enableAuth(anonymous);
      root = connect(anonymous, "root");
      attacker = connect(anonymous, "a");
    }
    root.call(
        KVGrpc.getPutMethod(),
        PutRequest.newBuilder().setKey(LARGE_KEY).setValue(ByteString.copyFrom(new byte[1 << 20])));
    watchStream = attacker.start(WatchGrpc.getWatchMethod());
  }

  /// Has `root` write a revision that is too large for watchers to buffer, and returns it.
  long writeLargeRevision() {
    ByteString value = ByteString.copyFrom(new byte[1_200_000]);
    root.callAll(
        KVGrpc.getPutMethod(),
        4,
        i -> PutRequest.newBuilder().setKey(copyFromUtf8("0" + i)).setValue(value));
    var all =
        DeleteRangeRequest.newBuilder().setKey(copyFromUtf8("0")).setRangeEnd(copyFromUtf8("1"));
    return root.call(KVGrpc.getDeleteRangeMethod(), all).getHeader().getRevision();
  }

  private static void enableAuth(Client client) {
    for (String name : List.of("root", "a")) {
      client.call(
          AuthGrpc.getUserAddMethod(),
          AuthUserAddRequest.newBuilder().setName(name).setPassword(name));
      client.call(AuthGrpc.getRoleAddMethod(), AuthRoleAddRequest.newBuilder().setName(name));
      client.call(
          AuthGrpc.getUserGrantRoleMethod(),
          AuthUserGrantRoleRequest.newBuilder().setUser(name).setRole(name));
    }
    grantAttacker(client, Permission.Type.READ, "{");
    grantAttacker(client, Permission.Type.WRITE, "b");
    client.call(AuthGrpc.getAuthEnableMethod(), AuthEnableRequest.newBuilder());
  }

  private static void grantAttacker(Client client, Permission.Type type, String rangeEnd) {
    var permission =
        Permission.newBuilder()
            .setPermType(type)
            .setKey(copyFromUtf8("a"))
            .setRangeEnd(copyFromUtf8(rangeEnd));
    client.call(
        AuthGrpc.getRoleGrantPermissionMethod(),
        AuthRoleGrantPermissionRequest.newBuilder().setName("a").setPerm(permission));
  }

  /// Has `root` add users, roles of the attacker, and permissions of its role "a", until there are
  /// `count` more of each than at the start.
  void growUsersAndRoles(int count) {
    int first = addedUserCount;
    addedUserCount = count;
    var withoutPassword = UserAddOptions.newBuilder().setNoPassword(true);
    root.callAll(
        AuthGrpc.getUserAddMethod(),
        count - first,
        i ->
            AuthUserAddRequest.newBuilder()
                .setName(Collisions.string(first + i))
                .setOptions(withoutPassword));
    root.callAll(
        AuthGrpc.getRoleAddMethod(),
        count - first,
        i -> AuthRoleAddRequest.newBuilder().setName(Collisions.string(first + i)));
    // One at a time: a grant is slow to apply under the meter, and a member sheds a long backlog.
    for (int i = first; i < count; i++) {
      root.call(
          AuthGrpc.getUserGrantRoleMethod(),
          AuthUserGrantRoleRequest.newBuilder().setUser("a").setRole(Collisions.string(i)));
    }
    for (int i = first; i < count; i++) {
      root.call(
          AuthGrpc.getRoleGrantPermissionMethod(),
          AuthRoleGrantPermissionRequest.newBuilder()
              .setName("a")
              .setPerm(Permission.newBuilder().setKey(Collisions.key("~", i))));
    }
  }

  private static Client connect(Client anonymous, String user) {
    return new Client(
        anonymous.port(), anonymous.call(AuthGrpc.getAuthenticateMethod(), login(user)).getToken());
  }

  static AuthenticateRequest.Builder login(String user) {
    return AuthenticateRequest.newBuilder().setName(user).setPassword(user);
  }

  Client root() {
    return root;
  }

  Client attacker() {
    return attacker;
  }

  /// Returns a stream of the attacker that stays open.
  Client.Call watchStream() {
    return watchStream;
  }

  /// Returns the responses to all requests that have been sent on [#watchStream].
  @CanIgnoreReturnValue
  List<WatchResponse> drainWatchStream() {
    return drain(watchStream);
  }

  /// Returns the responses to all requests that have been sent on a stream of the attacker. Not
  /// every request has one, so this sends another that is always denied.
  @CanIgnoreReturnValue
  static List<WatchResponse> drain(Client.Call stream) {
    var forbidden = WatchCreateRequest.newBuilder().setKey(copyFromUtf8("0"));
    stream.send(WatchRequest.newBuilder().setCreateRequest(forbidden));
    return readUntil(stream, response -> response.getCancelReason().contains("permission denied"));
  }

  /// Returns a watch stream's responses, up to and including the first that matches `isLast`.
  static List<WatchResponse> readUntil(Client.Call stream, Predicate<WatchResponse> isLast) {
    List<WatchResponse> responses = new ArrayList<>();
    do {
      responses.add(WatchGrpc.getWatchMethod().parseResponse(stream.next().newInput()));
    } while (!isLast.test(responses.getLast()));
    return responses;
  }

  /// Waits until every member has applied the writes so far. A quorum does not wait for the
  /// slowest, whose work would otherwise count toward the next step.
  void awaitAppliedEverywhere() {
    for (ClusterMember other : allMembers) {
      try (Client client = new Client(other.clientPort(), root.token())) {
        client.call(KVGrpc.getRangeMethod(), RangeRequest.newBuilder().setKey(copyFromUtf8("0")));
      }
    }
  }

  void awaitSyncedWatchers() {
    await("all watchers have caught up")
        .until(() -> member.metric("etcd_debugging_mvcc_slow_watcher_total") == 0);
  }

  /// Waits until clients use less than two thirds of their memory. A closed connection's is freed
  /// in the background.
  void awaitFreeMemory() {
    await("the clients' memory has been freed")
        .until(() ->
            3 * member.metric("kvorum_client_memory_bytes")
                < 2 * member.metric("kvorum_client_memory_limit_bytes"));
  }

  @Override
  public void close() {
    root.close();
    attacker.close();
  }
}
