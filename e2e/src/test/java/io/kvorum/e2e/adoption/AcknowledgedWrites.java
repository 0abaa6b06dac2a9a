package io.kvorum.e2e.adoption;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.grpc.Channel;
import io.grpc.StatusRuntimeException;
import io.kvorum.e2e.Polling;
import io.kvorum.e2e.adoption.KubeadmCluster.Node;
import io.kvorum.proto.etcd.AuthEnableRequest;
import io.kvorum.proto.etcd.AuthGrpc;
import io.kvorum.proto.etcd.AuthRoleAddRequest;
import io.kvorum.proto.etcd.AuthRoleListRequest;
import io.kvorum.proto.etcd.AuthUserAddRequest;
import io.kvorum.proto.etcd.AuthUserGrantRoleRequest;
import io.kvorum.proto.etcd.CompactionRequest;
import io.kvorum.proto.etcd.Compare;
import io.kvorum.proto.etcd.DeleteRangeRequest;
import io.kvorum.proto.etcd.KVGrpc;
import io.kvorum.proto.etcd.LeaseGrantRequest;
import io.kvorum.proto.etcd.LeaseGrpc;
import io.kvorum.proto.etcd.LeaseRevokeRequest;
import io.kvorum.proto.etcd.LeaseTimeToLiveRequest;
import io.kvorum.proto.etcd.PutRequest;
import io.kvorum.proto.etcd.RangeRequest;
import io.kvorum.proto.etcd.RequestOp;
import io.kvorum.proto.etcd.TxnRequest;
import io.kvorum.proto.mvcc.KeyValue;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;

/// Writes to a cluster from several threads, and checks later that no acknowledged write is
/// missing.
///
/// Keys under `log/` are written once. Transactions, deletes, revocations, and denied writes run in
/// between, so that an entry that is replayed differently shifts the revisions of the later keys.
final class AcknowledgedWrites {
  private static final int WRITERS_PER_MEMBER = 3;
  private static final int HOT_KEYS = 20;
  private static final int CHECKED_VERSIONS = 20;
  private static final int RETAINED_REVISIONS = 500;
  private static final long TTL_SECONDS = 7200;

  private final Map<ByteString, Long> revisionByKey = new ConcurrentHashMap<>();
  private final NavigableMap<Long, PutRequest> hotVersions = new ConcurrentSkipListMap<>();
  private final Map<Long, Boolean> isLeaseAlive = new ConcurrentHashMap<>();
  private final Set<String> roles = ConcurrentHashMap.newKeySet();
  private final AtomicLong sequence = new AtomicLong();
  private final AtomicLong latestRevision = new AtomicLong();
  private final AtomicLong compactedRevision = new AtomicLong();
  private final List<Thread> writers = new ArrayList<>();
  private volatile boolean isStopping;

  /// Enables auth, after which `guest` has no permissions.
  static void enableAuth(Node node) {
    var auth = AuthGrpc.newBlockingStub(node.connect());
    for (String name : List.of("root", "guest")) {
      var user = AuthUserAddRequest.newBuilder().setName(name);
      user.getOptionsBuilder().setNoPassword(true);
      var _ = auth.userAdd(user.build());
    }
    var _ =
        auth.userGrantRole(
            AuthUserGrantRoleRequest.newBuilder().setUser("root").setRole("root").build());
    var _ = auth.authEnable(AuthEnableRequest.getDefaultInstance());
  }

  /// Starts writing to the given members. Each writer stops once its member is unreachable.
  void start(List<Node> nodes, long seed) {
    isStopping = false;
    SplittableRandom random = new SplittableRandom(seed);
    for (Node node : nodes) {
      Channel channel = node.connect();
      for (int i = 0; i < WRITERS_PER_MEMBER; i++) {
        startWriter(random.split(), next -> write(channel, next));
      }
    }
    Node node = nodes.get(random.nextInt(nodes.size()));
    Channel root = node.connect();
    Channel guest = node.connectAsGuest();
    startWriter(random.split(), next -> administer(root, next));
    startWriter(random.split(), next -> putOnce(guest, next));
  }

  private void startWriter(SplittableRandom random, Consumer<SplittableRandom> step) {
    Runnable loop =
        () -> {
          while (!isStopping) {
            try {
              step.accept(random);
            } catch (StatusRuntimeException e) {
              if (e.getCause() != null) {
                return; // the transport has failed
              }
            }
          }
        };
    writers.add(Thread.ofPlatform().daemon().start(loop));
  }

  void awaitMore(int count) {
    int target = count() + count;
    Polling.await("writes are acknowledged").until(() -> count() >= target);
  }

  int count() {
    return revisionByKey.size();
  }

  void stop() throws InterruptedException {
    isStopping = true;
    for (Thread writer : writers) {
      writer.join();
    }
    writers.clear();
  }

  private static KVGrpc.KVBlockingStub kv(Channel channel) {
    return KVGrpc.newBlockingStub(channel).withDeadlineAfter(30, SECONDS);
  }

  private void write(Channel channel, SplittableRandom random) {
    ByteString key = copyFromUtf8("hot/" + random.nextInt(HOT_KEYS));
    int valueBytes = random.nextInt(20) == 0 ? random.nextInt(60_000) : random.nextInt(300);
    String value = sequence.incrementAndGet() + "v".repeat(valueBytes);
    PutRequest put = PutRequest.newBuilder().setKey(key).setValue(copyFromUtf8(value)).build();
    DeleteRangeRequest delete = DeleteRangeRequest.newBuilder().setKey(key).build();
    switch (random.nextInt(8)) {
      case 0, 1 -> hotVersions.put(kv(channel).put(put).getHeader().getRevision(), put);
      case 2 -> {
        var _ = kv(channel).deleteRange(delete);
      }
      case 3 -> {
        TxnRequest toggle =
            TxnRequest.newBuilder()
                .addCompare(Compare.newBuilder().setKey(key).setVersion(0))
                .addSuccess(RequestOp.newBuilder().setRequestPut(put))
                .addFailure(RequestOp.newBuilder().setRequestDeleteRange(delete))
                .build();
        var _ = kv(channel).txn(toggle);
      }
      default -> putOnce(channel, random);
    }
  }

  private void putOnce(Channel channel, SplittableRandom random) {
    ByteString key = copyFromUtf8("log/" + random.nextInt(100) + "/" + sequence.incrementAndGet());
    PutRequest put = PutRequest.newBuilder().setKey(key).setValue(key).build();
    long revision = kv(channel).put(put).getHeader().getRevision();
    revisionByKey.put(key, revision);
    latestRevision.accumulateAndGet(revision, Math::max);
  }

  /// One thread does all of this, because a revocation that races with an auth change is refused.
  private void administer(Channel channel, SplittableRandom random) {
    var leases = LeaseGrpc.newBlockingStub(channel).withDeadlineAfter(30, SECONDS);
    long id = sequence.incrementAndGet();
    var _ = leases.leaseGrant(LeaseGrantRequest.newBuilder().setID(id).setTTL(TTL_SECONDS).build());
    var _ = kv(channel).put(PutRequest.newBuilder().setKey(leasedKey(id)).setLease(id).build());
    boolean isKept = random.nextInt(4) == 0;
    if (!isKept) {
      var _ = leases.leaseRevoke(LeaseRevokeRequest.newBuilder().setID(id).build());
    }
    isLeaseAlive.put(id, isKept);
    if (random.nextInt(4) == 0) {
      var auth = AuthGrpc.newBlockingStub(channel).withDeadlineAfter(30, SECONDS);
      var _ = auth.roleAdd(AuthRoleAddRequest.newBuilder().setName("role" + id).build());
      roles.add("role" + id);
    }
    long revision = latestRevision.get() - RETAINED_REVISIONS;
    if (random.nextInt(10) == 0 && revision > compactedRevision.get()) {
      compactedRevision.set(revision);
      hotVersions.headMap(revision).clear();
      var _ = kv(channel).compact(CompactionRequest.newBuilder().setRevision(revision).build());
    }
  }

  private static ByteString leasedKey(long id) {
    return copyFromUtf8("leased/" + id);
  }

  /// Checks the member's data, and returns all of its keys. The writers must have stopped.
  List<KeyValue> verify(Node node) {
    Channel channel = node.connect();
    ByteString zero = ByteString.copyFrom(new byte[1]);
    List<KeyValue> all =
        kv(channel)
            .range(RangeRequest.newBuilder().setKey(zero).setRangeEnd(zero).build())
            .getKvsList();
    Map<ByteString, KeyValue> found = new HashMap<>();
    all.forEach(kv -> found.put(kv.getKey(), kv));
    revisionByKey.forEach((key, revision) -> {
      KeyValue actual = found.getOrDefault(key, KeyValue.getDefaultInstance());
      assertThat(actual.getModRevision()).as(key::toStringUtf8).isEqualTo(revision);
      assertThat(actual.getValue()).isEqualTo(key);
    });
    isLeaseAlive.forEach((id, isAlive) ->
        assertThat(found.containsKey(leasedKey(id))).as("lease %d", id).isEqualTo(isAlive));
    verifyRecent(channel);
    var auth = AuthGrpc.newBlockingStub(channel);
    assertThat(Set.copyOf(auth.roleList(AuthRoleListRequest.getDefaultInstance()).getRolesList()))
        .matches(actual -> actual.containsAll(roles), "has all roles");
    return all;
  }

  private void verifyRecent(Channel channel) {
    var history = hotVersions.tailMap(compactedRevision.get(), true).descendingMap();
    for (var version : history.entrySet().stream().limit(CHECKED_VERSIONS).toList()) {
      RangeRequest.Builder range = RangeRequest.newBuilder().setKey(version.getValue().getKey());
      KeyValue actual = kv(channel).range(range.setRevision(version.getKey()).build()).getKvs(0);
      assertThat(actual.getModRevision()).isEqualTo(version.getKey());
      assertThat(actual.getValue()).isEqualTo(version.getValue().getValue());
    }
    var leases = new ConcurrentSkipListMap<>(isLeaseAlive).descendingMap();
    for (var lease : leases.entrySet().stream().limit(CHECKED_VERSIONS).toList()) {
      var request = LeaseTimeToLiveRequest.newBuilder().setID(lease.getKey()).build();
      assertThat(LeaseGrpc.newBlockingStub(channel).leaseTimeToLive(request).getGrantedTTL())
          .isEqualTo(lease.getValue() ? TTL_SECONDS : 0);
    }
  }
}
