package io.kvorum.server;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.grpc.Context;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.AbstractStub;
import io.grpc.stub.MetadataUtils;
import io.grpc.stub.StreamObserver;
import io.kvorum.proto.auth.Permission;
import io.kvorum.proto.election.CampaignRequest;
import io.kvorum.proto.election.CampaignResponse;
import io.kvorum.proto.election.ElectionGrpc;
import io.kvorum.proto.election.ElectionGrpc.ElectionBlockingStub;
import io.kvorum.proto.election.LeaderRequest;
import io.kvorum.proto.election.LeaderResponse;
import io.kvorum.proto.election.ProclaimRequest;
import io.kvorum.proto.election.ResignRequest;
import io.kvorum.proto.etcd.AuthDisableRequest;
import io.kvorum.proto.etcd.AuthEnableRequest;
import io.kvorum.proto.etcd.AuthGrpc;
import io.kvorum.proto.etcd.AuthGrpc.AuthBlockingStub;
import io.kvorum.proto.etcd.AuthRoleAddRequest;
import io.kvorum.proto.etcd.AuthRoleGrantPermissionRequest;
import io.kvorum.proto.etcd.AuthUserAddRequest;
import io.kvorum.proto.etcd.AuthUserGrantRoleRequest;
import io.kvorum.proto.etcd.AuthUserRevokeRoleRequest;
import io.kvorum.proto.etcd.AuthenticateRequest;
import io.kvorum.proto.etcd.KVGrpc;
import io.kvorum.proto.etcd.KVGrpc.KVBlockingStub;
import io.kvorum.proto.etcd.LeaseGrantRequest;
import io.kvorum.proto.etcd.LeaseGrpc;
import io.kvorum.proto.etcd.LeaseGrpc.LeaseBlockingStub;
import io.kvorum.proto.etcd.LeaseRevokeRequest;
import io.kvorum.proto.etcd.PutRequest;
import io.kvorum.proto.etcd.RangeRequest;
import io.kvorum.proto.lock.LockGrpc;
import io.kvorum.proto.lock.LockGrpc.LockBlockingStub;
import io.kvorum.proto.lock.LockRequest;
import io.kvorum.proto.lock.LockResponse;
import io.kvorum.proto.lock.UnlockRequest;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests the `Lock` and `Election` services on a real member (spec/api.md §3.8). Leases 1 to 4
/// belong to four clients.
class LockAndElectionIT {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);
  private static final ByteString NAME = ByteString.copyFromUtf8("shared");
  private static final ByteString QUEUE = ByteString.copyFromUtf8("shared/");
  private static final ByteString QUEUE_END = ByteString.copyFromUtf8("shared0");

  @TempDir private Path directory;
  private RunningMember member;
  private KVBlockingStub kv;
  private LeaseBlockingStub leases;
  private LockBlockingStub locks;
  private ElectionBlockingStub elections;

  @BeforeEach
  void start() throws Exception {
    member = new RunningMember(directory, builder -> builder.set("bcrypt-cost", "4"));
    kv = KVGrpc.newBlockingStub(member.channel());
    leases = LeaseGrpc.newBlockingStub(member.channel());
    locks = LockGrpc.newBlockingStub(member.channel());
    elections = ElectionGrpc.newBlockingStub(member.channel());
    for (long id = 1; id <= 4; id++) {
      var _ = leases.leaseGrant(LeaseGrantRequest.newBuilder().setID(id).setTTL(600).build());
    }
  }

  @AfterEach
  void stop() {
    member.close();
  }

  private static LockRequest lock(long lease) {
    return LockRequest.newBuilder().setName(NAME).setLease(lease).build();
  }

  private static UnlockRequest unlock(LockResponse held) {
    return UnlockRequest.newBuilder().setKey(held.getKey()).build();
  }

  private static CampaignRequest campaign(long lease, String value) {
    return CampaignRequest.newBuilder()
        .setName(NAME)
        .setLease(lease)
        .setValue(ByteString.copyFromUtf8(value))
        .build();
  }

  private static LeaderRequest leader() {
    return LeaderRequest.newBuilder().setName(NAME).build();
  }

  private static <RespT> CompletableFuture<RespT> async(Supplier<RespT> call) {
    return CompletableFuture.supplyAsync(call, Thread::startVirtualThread);
  }

  private static Status failureOf(Supplier<?> call) {
    try {
      return Status.OK.withDescription("response: " + call.get());
    } catch (StatusRuntimeException e) {
      return e.getStatus();
    }
  }

  private List<String> queue() {
    return keys(kv);
  }

  private static List<String> keys(KVBlockingStub reader) {
    return reader
        .range(RangeRequest.newBuilder().setKey(QUEUE).setRangeEnd(QUEUE_END).build())
        .getKvsList()
        .stream()
        .map(pair -> pair.getKey().toStringUtf8())
        .toList();
  }

  private static void awaitKeys(KVBlockingStub reader, String... expected) throws Exception {
    long startNanos = System.nanoTime();
    while (!keys(reader).equals(List.of(expected))) {
      assertThat(System.nanoTime() - startNanos).isLessThan(TIMEOUT.toNanos());
      TimeUnit.MILLISECONDS.sleep(5);
    }
  }

  private static <RespT> RespT result(CompletableFuture<RespT> call) {
    assertThat(call).succeedsWithin(TIMEOUT);
    return call.join();
  }

  @Test
  void threeClients_contendForLock_acquireInFifoOrder() throws Exception {
    LockResponse first = locks.lock(lock(3));
    CompletableFuture<LockResponse> second = async(() -> locks.lock(lock(1)));
    awaitKeys(kv, "shared/1", "shared/3");
    CompletableFuture<LockResponse> third = async(() -> locks.lock(lock(2)));
    awaitKeys(kv, "shared/1", "shared/2", "shared/3");

    assertThat(first.getKey().toStringUtf8()).isEqualTo("shared/3");
    assertThat(first.getHeader().getRevision()).isEqualTo(2);
    assertThat(locks.lock(lock(3)).getKey()).as("the same lease again").isEqualTo(first.getKey());
    long freedAt = locks.unlock(unlock(first)).getHeader().getRevision();
    assertThat(result(second).getHeader().getRevision()).isEqualTo(freedAt);
    assertThat(third).isNotDone();
    var _ = locks.unlock(unlock(second.join()));
    assertThat(result(third).getKey().toStringUtf8()).isEqualTo("shared/2");
  }

  @Test
  void callCanceled_whileWaiting_leavesQueue() throws Exception {
    var _ = locks.lock(lock(1));
    Context.CancellableContext call = startLockCall(lock(2));
    awaitKeys(kv, "shared/1", "shared/2");

    call.cancel(null);

    awaitKeys(kv, "shared/1");
  }

  @Test
  void callCanceled_whileKeyIsBeingWritten_stillDeletesIt() throws Exception {
    var _ = locks.lock(lock(1));

    for (int i = 0; i < 50; i++) {
      Context.CancellableContext call = startLockCall(lock(2));
      var _ = queue(); // the member has received the call
      call.cancel(null);
      var _ = kv.put(PutRequest.newBuilder().setKey(NAME).build()); // and has applied its write

      awaitKeys(kv, "shared/1");
    }
  }

  @Test
  void retryOfAWaitingCall_bothAreCanceled_leavesNoKey() throws Exception {
    var _ = locks.lock(lock(1));

    // Each round has its own lease. The put below can overtake the retry's write, which would
    // otherwise take over the key of the next round, and then delete it.
    for (long lease = 100; lease < 150; lease++) {
      var _ = leases.leaseGrant(LeaseGrantRequest.newBuilder().setID(lease).setTTL(600).build());
      Context.CancellableContext first = startLockCall(lock(lease));
      awaitKeys(kv, "shared/1", "shared/" + Long.toHexString(lease));
      Context.CancellableContext retry = startLockCall(lock(lease));
      var _ = queue();
      retry.cancel(null);
      first.cancel(null);
      var _ = kv.put(PutRequest.newBuilder().setKey(NAME).build());

      awaitKeys(kv, "shared/1");
    }
  }

  /// Makes a call that is canceled with the context.
  private Context.CancellableContext startLockCall(LockRequest request) {
    Context.CancellableContext call = Context.current().withCancellation();
    call.run(() ->
        LockGrpc.newStub(member.channel())
            .lock(request, new ResponseCollector<>(new ArrayList<>())));
    return call;
  }

  /// Only the watch can detect this: neither the predecessor nor the client does anything.
  @Test
  void leaseRevoked_whileCallWaits_failsCallImmediately() throws Exception {
    var _ = locks.lock(lock(1));
    CompletableFuture<Status> waiting = async(() -> failureOf(() -> locks.lock(lock(2))));
    CompletableFuture<Status> candidate =
        async(() -> failureOf(() -> elections.campaign(campaign(3, "me"))));
    awaitKeys(kv, "shared/1", "shared/2", "shared/3");

    var _ = leases.leaseRevoke(LeaseRevokeRequest.newBuilder().setID(2).build());
    var _ = leases.leaseRevoke(LeaseRevokeRequest.newBuilder().setID(3).build());

    assertThat(result(waiting).getDescription()).isEqualTo("mutex: session is expired");
    assertThat(result(candidate).getDescription()).isEqualTo("election: not leader");
    assertThat(queue()).containsExactly("shared/1");
  }

  @Test
  void invalidRequests_failWithEtcdMessagesAndNoCodes() {
    assertThat(
            List.of(
                failureOf(() -> locks.lock(lock(99))),
                failureOf(() -> locks.unlock(UnlockRequest.getDefaultInstance())),
                failureOf(() -> elections.leader(leader())),
                failureOf(() -> elections.proclaim(ProclaimRequest.getDefaultInstance())),
                failureOf(() -> elections.resign(ResignRequest.getDefaultInstance()))))
        .allMatch(status -> status.getCode() == Status.Code.UNKNOWN)
        .extracting(Status::getDescription)
        .containsExactly(
            "etcdserver: requested lease not found",
            "etcdserver: key is not provided",
            "election: no leader",
            "\"leader\" field must be provided",
            "\"leader\" field must be provided");
  }

  @Test
  void leader_canProclaimAndResign_onlyWhileItIsLeader() {
    CampaignResponse won = elections.campaign(campaign(1, "first"));
    var _ = elections.campaign(campaign(1, "second"));
    assertThat(elections.leader(leader()).getKv().getValue().toStringUtf8()).isEqualTo("second");

    ProclaimRequest proclaim =
        ProclaimRequest.newBuilder()
            .setLeader(won.getLeader())
            .setValue(ByteString.copyFromUtf8("third"))
            .build();
    var _ = elections.proclaim(proclaim);
    assertThat(elections.leader(leader()).getKv())
        .extracting(pair -> pair.getValue().toStringUtf8(), pair -> pair.getLease())
        .containsExactly("third", 1L);

    var _ = elections.resign(ResignRequest.newBuilder().setLeader(won.getLeader()).build());
    assertThat(failureOf(() -> elections.proclaim(proclaim)).getDescription())
        .isEqualTo("election: not leader");
    assertThat(queue()).isEmpty();
  }

  @Test
  void observer_seesEveryLeaderAndValue_evenShortLivedOnes() throws Exception {
    CampaignResponse before = elections.campaign(campaign(4, "before"));
    BlockingQueue<Object> received = new LinkedBlockingQueue<>();
    ElectionGrpc.newStub(member.channel()).observe(leader(), new ResponseCollector<>(received));
    assertThat(nextValue(received)).isEqualTo("before");
    var _ = elections.resign(ResignRequest.newBuilder().setLeader(before.getLeader()).build());

    List<String> expected = new ArrayList<>();
    for (int term = 0; term < 20; term++) {
      CampaignResponse won = elections.campaign(campaign(1 + term % 4, "leader " + term));
      var _ =
          elections.proclaim(
              ProclaimRequest.newBuilder()
                  .setLeader(won.getLeader())
                  .setValue(ByteString.copyFromUtf8("still " + term))
                  .build());
      var _ = elections.resign(ResignRequest.newBuilder().setLeader(won.getLeader()).build());
      expected.addAll(List.of("leader " + term, "still " + term));
    }

    for (String value : expected) {
      assertThat(nextValue(received)).isEqualTo(value);
    }
  }

  private static String nextValue(BlockingQueue<Object> received) throws InterruptedException {
    Object next = Objects.requireNonNull(received.poll(60, TimeUnit.SECONDS), "no response");
    return ((LeaderResponse) next).getKv().getValue().toStringUtf8();
  }

  /// The first call's connection breaks, and its member notices late.
  @Test
  void callCanceled_afterRetryWithSameLease_leavesKeyForRetry() throws Exception {
    LockResponse held = locks.lock(lock(1));
    Context.CancellableContext early = startLockCall(lock(2));
    awaitKeys(kv, "shared/1", "shared/2");
    CompletableFuture<LockResponse> late = async(() -> locks.lock(lock(2)));
    awaitVersion("shared/2", 2);
    Context.CancellableContext last = startLockCall(lock(3));
    awaitKeys(kv, "shared/1", "shared/2", "shared/3");

    early.cancel(null);
    last.cancel(null);
    awaitKeys(kv, "shared/1", "shared/2"); // both calls have completed
    var _ = locks.unlock(unlock(held));

    assertThat(result(late).getKey().toStringUtf8()).isEqualTo("shared/2");
  }

  private void awaitVersion(String key, long version) throws InterruptedException {
    RangeRequest request = RangeRequest.newBuilder().setKey(ByteString.copyFromUtf8(key)).build();
    long startNanos = System.nanoTime();
    while (kv.range(request).getKvs(0).getVersion() != version) {
      assertThat(System.nanoTime() - startNanos).isLessThan(TIMEOUT.toNanos());
      TimeUnit.MILLISECONDS.sleep(5);
    }
  }

  /// The token was valid when the call presented it.
  @Test
  void tokenInvalidated_whileCallWaits_callStillAcquiresLock() throws Exception {
    AuthBlockingStub root = enableAuth();
    LockResponse held = as("root", locks).lock(lock(1));
    Metadata token = authenticate("alice");
    CompletableFuture<LockResponse> waiting = async(() -> with(token, locks).lock(lock(2)));
    awaitKeys(as("root", kv), "shared/1", "shared/2");

    var _ = root.authDisable(AuthDisableRequest.getDefaultInstance());
    var _ = root.authEnable(AuthEnableRequest.getDefaultInstance());
    assertThat(failureOf(() -> with(token, locks).lock(lock(3))))
        .extracting(Status::getCode, Status::getDescription)
        .containsExactly(Status.Code.UNKNOWN, "etcdserver: invalid auth token");
    var _ = as("root", locks).unlock(unlock(held));

    assertThat(result(waiting).getKey().toStringUtf8()).isEqualTo("shared/2");
  }

  /// Otherwise the lock would be unavailable until the lease expires.
  @Test
  void permissionRevoked_whileCallWaits_callFailsAndKeyIsDeleted() throws Exception {
    AuthBlockingStub root = enableAuth();
    LockResponse held = as("root", locks).lock(lock(1));
    CompletableFuture<Status> waiting =
        async(() -> failureOf(() -> as("alice", locks).lock(lock(2))));
    awaitKeys(as("root", kv), "shared/1", "shared/2");

    var _ =
        root.userRevokeRole(
            AuthUserRevokeRoleRequest.newBuilder().setName("alice").setRole("worker").build());
    var _ = as("root", locks).unlock(unlock(held));

    assertThat(result(waiting))
        .extracting(Status::getCode, Status::getDescription)
        .containsExactly(Status.Code.UNKNOWN, "etcdserver: permission denied");
    awaitKeys(as("root", kv));
  }

  /// Enables auth and lets Alice use the lock.
  private AuthBlockingStub enableAuth() {
    AuthBlockingStub auth = AuthGrpc.newBlockingStub(member.channel());
    for (String name : List.of("root", "alice")) {
      var _ = auth.userAdd(AuthUserAddRequest.newBuilder().setName(name).setPassword(name).build());
    }
    var _ = auth.roleAdd(AuthRoleAddRequest.newBuilder().setName("worker").build());
    var _ =
        auth.roleGrantPermission(
            AuthRoleGrantPermissionRequest.newBuilder()
                .setName("worker")
                .setPerm(
                    Permission.newBuilder()
                        .setPermType(Permission.Type.READWRITE)
                        .setKey(QUEUE)
                        .setRangeEnd(QUEUE_END))
                .build());
    var _ = auth.userGrantRole(grant("root", "root"));
    var _ = auth.userGrantRole(grant("alice", "worker"));
    var _ = auth.authEnable(AuthEnableRequest.getDefaultInstance());
    return as("root", auth);
  }

  private static AuthUserGrantRoleRequest grant(String user, String role) {
    return AuthUserGrantRoleRequest.newBuilder().setUser(user).setRole(role).build();
  }

  private <S extends AbstractStub<S>> S as(String user, S stub) {
    return with(authenticate(user), stub);
  }

  private static <S extends AbstractStub<S>> S with(Metadata token, S stub) {
    return stub.withInterceptors(MetadataUtils.newAttachHeadersInterceptor(token));
  }

  private Metadata authenticate(String user) {
    Metadata headers = new Metadata();
    headers.put(
        Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER),
        AuthGrpc.newBlockingStub(member.channel())
            .authenticate(AuthenticateRequest.newBuilder().setName(user).setPassword(user).build())
            .getToken());
    return headers;
  }

  /// Collects a call's responses and its error, if any.
  private record ResponseCollector<RespT>(Collection<Object> received)
      implements StreamObserver<RespT> {
    @Override
    public void onNext(RespT response) {
      received.add(response);
    }

    @Override
    public void onError(Throwable failure) {
      received.add(failure);
    }

    @Override
    public void onCompleted() {}
  }
}
