package io.kvorum.e2e.snapshot;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.AbstractStub;
import io.grpc.stub.MetadataUtils;
import io.kvorum.e2e.ServerProcess;
import io.kvorum.e2e.Values;
import io.kvorum.proto.auth.Permission;
import io.kvorum.proto.etcd.AuthEnableRequest;
import io.kvorum.proto.etcd.AuthGrpc;
import io.kvorum.proto.etcd.AuthRoleAddRequest;
import io.kvorum.proto.etcd.AuthRoleGetRequest;
import io.kvorum.proto.etcd.AuthRoleGrantPermissionRequest;
import io.kvorum.proto.etcd.AuthStatusRequest;
import io.kvorum.proto.etcd.AuthUserAddRequest;
import io.kvorum.proto.etcd.AuthUserGetRequest;
import io.kvorum.proto.etcd.AuthUserGrantRoleRequest;
import io.kvorum.proto.etcd.AuthenticateRequest;
import io.kvorum.proto.etcd.CompactionRequest;
import io.kvorum.proto.etcd.DeleteRangeRequest;
import io.kvorum.proto.etcd.KVGrpc;
import io.kvorum.proto.etcd.LeaseGrantRequest;
import io.kvorum.proto.etcd.LeaseGrpc;
import io.kvorum.proto.etcd.LeaseRevokeRequest;
import io.kvorum.proto.etcd.LeaseTimeToLiveRequest;
import io.kvorum.proto.etcd.LeaseTimeToLiveResponse;
import io.kvorum.proto.etcd.PutRequest;
import io.kvorum.proto.etcd.RangeRequest;
import io.kvorum.proto.etcd.RequestOp;
import io.kvorum.proto.etcd.TxnRequest;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.SplittableRandom;

/// Writes a random history to a server, with leases, deletes, compactions, users and roles, and
/// runs random queries against it. Both are derived from the seed.
final class RandomHistory implements AutoCloseable {
  static final String ROOT = "root";
  static final String PASSWORD = "secret";

  private static final int KEYS = 2_000;
  private static final int LEASES = 20;
  private static final int COMPACTIONS = 8;
  private static final int ROLES = 5;
  private static final long TTL_SECONDS = 9_000;

  private final ManagedChannel channel;
  private final long seed;
  private final SplittableRandom random;
  private KVGrpc.KVBlockingStub keys;
  private LeaseGrpc.LeaseBlockingStub leases;
  private AuthGrpc.AuthBlockingStub users;
  private long currentRevision = 1;
  private long compacted = 1;

  RandomHistory(ServerProcess server, long seed) {
    this.channel =
        Grpc.newChannelBuilder(server.endpoint(), InsecureChannelCredentials.create())
            .maxInboundMessageSize(Integer.MAX_VALUE)
            .build();
    this.seed = seed;
    this.random = new SplittableRandom(seed);
    this.keys = KVGrpc.newBlockingStub(channel);
    this.leases = LeaseGrpc.newBlockingStub(channel);
    this.users = AuthGrpc.newBlockingStub(channel);
  }

  /// A request whose response must be the same on every server.
  sealed interface Query {
    record Range(RangeRequest request) implements Query {}

    record Lease(LeaseTimeToLiveRequest request) implements Query {}

    record User(String name) implements Query {}

    record Role(String name) implements Query {}

    record AuthStatus() implements Query {}
  }

  long currentRevision() {
    return currentRevision;
  }

  /// Applies at least this many changes, then enables auth.
  void write(int changes) {
    for (int lease = 1; lease <= LEASES; lease++) {
      grant(lease);
    }
    int applied = 0;
    int untilCompaction = changes / COMPACTIONS;
    while (applied < changes) {
      int count = random.nextInt(1, 12);
      currentRevision = keys.txn(txn(count)).getHeader().getRevision();
      applied += count;
      untilCompaction -= count;
      if (random.nextInt(400) == 0) {
        int lease = random.nextInt(1, LEASES + 1);
        currentRevision =
            leases
                .leaseRevoke(LeaseRevokeRequest.newBuilder().setID(lease).build())
                .getHeader()
                .getRevision();
        grant(lease);
      }
      if (untilCompaction <= 0) {
        untilCompaction = changes / COMPACTIONS;
        compacted = random.nextLong(compacted + 1, currentRevision + 1);
        var _ = keys.compact(CompactionRequest.newBuilder().setRevision(compacted).build());
      }
    }
    addUsers();
  }

  private void grant(long lease) {
    var _ =
        leases.leaseGrant(LeaseGrantRequest.newBuilder().setID(lease).setTTL(TTL_SECONDS).build());
  }

  /// Returns several changes to distinct keys in one revision.
  private TxnRequest txn(int count) {
    TxnRequest.Builder txn = TxnRequest.newBuilder();
    int first = random.nextInt(KEYS);
    for (int i = 0; i < count; i++) {
      ByteString key = key((first + i * 97) % KEYS);
      RequestOp.Builder operation = txn.addSuccessBuilder();
      if (random.nextInt(5) == 0) {
        operation.setRequestDeleteRange(DeleteRangeRequest.newBuilder().setKey(key));
      } else {
        operation.setRequestPut(
            PutRequest.newBuilder()
                .setKey(key)
                .setValue(value())
                .setLease(random.nextInt(8) == 0 ? random.nextInt(1, LEASES + 1) : 0));
      }
    }
    return txn.build();
  }

  private static ByteString key(int number) {
    return ByteString.copyFromUtf8(String.format(Locale.ROOT, "/registry/%05d", number));
  }

  private ByteString value() {
    if (random.nextInt(8) == 0) {
      return Values.random(random);
    }
    byte[] bytes = new byte[random.nextInt(300)];
    random.nextBytes(bytes);
    return ByteString.copyFrom(bytes);
  }

  private void addUsers() {
    addUser(ROOT, "root");
    for (int i = 0; i < ROLES; i++) {
      String name = "user-" + i;
      var _ = users.roleAdd(AuthRoleAddRequest.newBuilder().setName(name).build());
      var _ =
          users.roleGrantPermission(
              AuthRoleGrantPermissionRequest.newBuilder()
                  .setName(name)
                  .setPerm(
                      Permission.newBuilder()
                          .setPermType(Permission.Type.READWRITE)
                          .setKey(key(i))
                          .setRangeEnd(key(i + random.nextInt(1, 100))))
                  .build());
      addUser(name, name);
    }
    var _ = users.authEnable(AuthEnableRequest.getDefaultInstance());
    authenticate();
  }

  private void addUser(String name, String role) {
    var _ =
        users.userAdd(AuthUserAddRequest.newBuilder().setName(name).setPassword(PASSWORD).build());
    var _ =
        users.userGrantRole(
            AuthUserGrantRoleRequest.newBuilder().setUser(name).setRole(role).build());
  }

  /// Sends all later requests as `root`.
  void authenticate() {
    String token =
        users
            .authenticate(
                AuthenticateRequest.newBuilder().setName(ROOT).setPassword(PASSWORD).build())
            .getToken();
    Metadata headers = new Metadata();
    headers.put(Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER), token);
    keys = with(headers, keys);
    leases = with(headers, leases);
    users = with(headers, users);
  }

  private static <S extends AbstractStub<S>> S with(Metadata headers, S stub) {
    return stub.withInterceptors(MetadataUtils.newAttachHeadersInterceptor(headers));
  }

  Query query(int number) {
    SplittableRandom rng = new SplittableRandom(seed + number);
    return switch (rng.nextInt(20)) {
      case 0 ->
          new Query.Lease(
              LeaseTimeToLiveRequest.newBuilder()
                  .setID(rng.nextInt(1, LEASES + 2))
                  .setKeys(true)
                  .build());
      case 1 -> new Query.User("user-" + rng.nextInt(ROLES + 1));
      case 2 -> new Query.Role("user-" + rng.nextInt(ROLES + 1));
      case 3 -> new Query.AuthStatus();
      default -> new Query.Range(range(rng));
    };
  }

  /// Returns a range at a retained revision or just outside the retained ones.
  private RangeRequest range(SplittableRandom rng) {
    int first = rng.nextInt(KEYS);
    RangeRequest.Builder range =
        RangeRequest.newBuilder()
            .setKey(key(first))
            .setRevision(rng.nextLong(compacted - 1, currentRevision + 1))
            .setLimit(rng.nextInt(3) == 0 ? rng.nextInt(1, 10) : 0)
            .setCountOnly(rng.nextInt(10) == 0);
    if (rng.nextBoolean()) {
      range.setRangeEnd(key(first + rng.nextInt(1, 50)));
    }
    return range.build();
  }

  /// Returns the server's response without server-specific fields.
  String execute(Query query) {
    try {
      return text(
          switch (query) {
            case Query.Range(var request) -> keys.range(request).toBuilder().clearHeader();
            case Query.Lease(var request) -> sorted(leases.leaseTimeToLive(request));
            case Query.User(var name) ->
                users.userGet(AuthUserGetRequest.newBuilder().setName(name).build()).toBuilder()
                    .clearHeader();
            case Query.Role(var name) ->
                users.roleGet(AuthRoleGetRequest.newBuilder().setRole(name).build()).toBuilder()
                    .clearHeader();
            case Query.AuthStatus() ->
                users.authStatus(AuthStatusRequest.getDefaultInstance()).toBuilder().clearHeader();
          });
    } catch (StatusRuntimeException refused) {
      return refused.getStatus().toString();
    }
  }

  /// etcd lists a lease's keys in arbitrary order.
  private static Message.Builder sorted(LeaseTimeToLiveResponse response) {
    List<ByteString> attached = new ArrayList<>(response.getKeysList());
    attached.sort(ByteString.unsignedLexicographicalComparator());
    return response.toBuilder().clearHeader().clearTTL().clearKeys().addAllKeys(attached);
  }

  private static String text(Message.Builder response) {
    return response.build().toString();
  }

  @Override
  public void close() {
    channel.shutdownNow();
  }
}
