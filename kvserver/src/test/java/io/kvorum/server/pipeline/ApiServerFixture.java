package io.kvorum.server.pipeline;

import com.google.protobuf.ByteString;
import io.grpc.BindableService;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.ServerServiceDefinition;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.AbstractStub;
import io.grpc.stub.MetadataUtils;
import io.kvorum.backup.OnlineBackupSource;
import io.kvorum.mvcc.ApplyBatch;
import io.kvorum.mvcc.LeaseRecord;
import io.kvorum.mvcc.MvccStore;
import io.kvorum.mvcc.StoreOptions;
import io.kvorum.mvcc.WriteTxn;
import io.kvorum.proto.etcd.AlarmMember;
import io.kvorum.proto.etcd.Member;
import io.kvorum.raft.RoleKind;
import io.kvorum.raft.membership.ConfigChange;
import io.kvorum.raft.membership.MemberId;
import io.kvorum.raft.node.LeaderOperations;
import io.kvorum.raft.node.RaftStatus;
import io.kvorum.replica.ManualClock;
import io.kvorum.replica.auth.SimpleTokenProvider;
import io.kvorum.replica.limits.RequestSizes;
import io.kvorum.replica.maintenance.AutomaticActions;
import io.kvorum.replica.maintenance.StorageQuota;
import io.kvorum.replica.membership.LeadershipTransferManager;
import io.kvorum.replica.membership.ListenUrl;
import io.kvorum.replica.membership.ReconfigurationChecks;
import io.kvorum.replica.membership.ReconfigurationValidator;
import io.kvorum.replica.peer.PeerConnectionTracker;
import io.kvorum.replica.proto.storage.ClusterVersion;
import io.kvorum.replica.proto.storage.Membership;
import io.kvorum.replica.read.LinearizableReads;
import io.kvorum.replica.read.ReadFailure;
import io.kvorum.replica.state.ClusterState;
import io.kvorum.replica.state.ServingState;
import io.kvorum.server.admission.FairExecutor;
import io.kvorum.server.admission.HeldMemory;
import io.kvorum.server.admission.MemoryLedger;
import io.kvorum.server.admission.SnapshotPins;
import io.kvorum.server.audit.AuditLog;
import io.kvorum.server.rpc.RpcTable;
import io.kvorum.server.service.auth.AuthService;
import io.kvorum.server.service.cluster.ClusterService;
import io.kvorum.server.service.kv.KvService;
import io.kvorum.server.service.kv.StoredLeases;
import io.kvorum.server.service.lease.LeaseService;
import io.kvorum.server.service.lease.ScriptedLessor;
import io.kvorum.server.service.maintenance.MaintenanceService;
import io.kvorum.server.transport.grpc.ClientPort;
import io.kvorum.server.transport.net.EventLoops;
import io.kvorum.server.transport.net.ListenerSpec;
import io.kvorum.server.transport.net.NettyEventLoops;
import io.kvorum.server.transport.net.PortLimits;
import io.kvorum.server.transport.net.SimpleHttpResponse;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/// Serves the client API on a loopback port from a real store. The rest of the member is faked, and
/// tests write directly to the store.
public final class ApiServerFixture implements AutoCloseable {
  static final int MAX_REQUEST_BYTES = 1_572_864;
  static final int MAX_TXN_OPERATIONS = 128;
  public static final MemberId MEMBER = new MemberId(17);
  public static final MemberId LEADER = new MemberId(18);
  public static final List<Member> MEMBERS =
      List.of(
          Member.newBuilder().setID(17).setName("here").addPeerURLs("http://127.0.0.1:1").build(),
          Member.newBuilder().setID(-5).setName("largest id").build());
  public static final long MIN_TTL_SECONDS = 2;
  public static final long CLUSTER = 23;
  public static final long TERM = 5;
  public static final long QUOTA_BYTES = 1_000_000;
  private static final int BCRYPT_COST = 4; // the minimum cost

  public final ManualClock clock = new ManualClock();
  public final ScriptedSubmitter commands = new ScriptedSubmitter();
  public final AtomicInteger readIndexRequests = new AtomicInteger();
  public final AtomicInteger defragmentations = new AtomicInteger();
  public final ScriptedLessor lessor = new ScriptedLessor();
  final FakeCallRecorder meters = new FakeCallRecorder();
  final LeaderRequiredStreams streams;
  public volatile boolean leaderKnown = true;
  volatile boolean diskHung;
  public volatile boolean learner;
  public volatile RoleKind role = RoleKind.FOLLOWER;
  private final ServingState servingState = new FakeServingState();
  private final PeerConnectionTracker connections = new PeerConnectionTracker(System::nanoTime);
  public volatile List<AlarmMember> alarms = List.of();
  public volatile Optional<String> version = Optional.of("3.7.0");
  public final Path spillDirectory;
  public volatile long diskReserveBytes;
  public final MvccStore store;
  final ExecutorService pool = Executors.newFixedThreadPool(4);
  final Executor threads = new FairExecutor(pool, System::nanoTime);

  /// The caller's token for each task on the bulk read pool, such as a range stream chunk.
  public final Queue<Optional<String>> bulkReadTokens = new ConcurrentLinkedQueue<>();

  final SimpleTokenProvider tokens = new SimpleTokenProvider(Duration.ofMinutes(5), clock);
  final AccessControl access;
  private final ReadIndexBarrier readIndexBarrier;
  private final ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor();
  public final ExecutorService hashes =
      new ThreadPoolExecutor(1, 1, 0, TimeUnit.SECONDS, new ArrayBlockingQueue<>(16));
  public final KvService kv;
  public final MaintenanceService maintenance;
  public final ResponseHeaders headers = new ResponseHeaders(CLUSTER, MEMBER, () -> TERM, () -> 0);

  private final NettyEventLoops loops = NettyEventLoops.start(1);
  private final ExecutorService backups = Executors.newCachedThreadPool();
  private final ClientPort port;
  private final ManagedChannel channel;
  private volatile Optional<ReadFailure> readFailure = Optional.empty();
  private final AtomicInteger failingReads = new AtomicInteger();

  /// Runs while a read awaits confirmation, to simulate concurrently applied entries.
  public volatile Runnable applyBeforeReads = () -> {};

  /// Runs before each task on the bulk read pool, such as a step of a scan.
  public volatile Runnable beforeBulkReads = () -> {};

  public volatile boolean hasTooManyLeases;

  private final AtomicLong quotaUsedBytes = new AtomicLong();
  private volatile boolean areDisksFull;

  public static ApiServerFixture in(Path directory) throws IOException {
    return new ApiServerFixture(directory, 256L << 20);
  }

  public ApiServerFixture(Path directory, long readBytes) throws IOException {
    this(directory, readBytes, Optional.empty());
  }

  ApiServerFixture(Path directory, long readBytes, Optional<AuditLog> auditLog) throws IOException {
    this(directory, readBytes, auditLog, RpcTable.SERVER, _ -> Stream.empty());
  }

  /// Starts a server with one more service.
  public static ApiServerFixture serving(
      Path directory,
      List<RpcTable.Service> rows,
      Function<ServiceContext, BindableService> service)
      throws IOException {
    return new ApiServerFixture(
        directory, 256L << 20, Optional.empty(), new RpcTable(rows), service.andThen(Stream::of));
  }

  private ApiServerFixture(
      Path directory,
      long readBytes,
      Optional<AuditLog> auditLog,
      RpcTable rpcs,
      Function<ServiceContext, Stream<BindableService>> moreServices)
      throws IOException {
    this.spillDirectory = Files.createDirectories(directory.resolveSibling("spills"));
    this.store =
        MvccStore.open(directory, StoreOptions.defaults().withNativeBudgetBytes(64L << 20));

    this.readIndexBarrier = new ReadIndexBarrier(this::whenReady, servingState, loops());
    this.access = new AccessControl(store, tokens, false, readIndexBarrier);

    ServiceContext context = context(rpcs);
    RequestSizes sizes = new RequestSizes(MAX_REQUEST_BYTES);
    this.kv = new KvService(context, sizes, MAX_TXN_OPERATIONS, _ -> {});
    this.maintenance =
        new MaintenanceService(
            context,
            "3.7.4",
            new LeadershipTransferManager(
                MEMBER, new FakeRaft(), this::cluster, connections, Duration.ofMillis(50)),
            hashes,
            new OnlineBackupSource(store, Files.createDirectories(directory.resolveSibling("tmp"))),
            timer,
            _ -> {},
            defragmentations::incrementAndGet);
    ClientServices calls = new ClientServices(context, sizes, this::whenReady, meters, auditLog);
    this.streams = calls.leaderStreams;
    this.port =
        serve(
            rpcs,
            readBytes,
            Stream.concat(services(context).stream(), moreServices.apply(context))
                .map(calls::intercept)
                .toList());
    this.channel = newChannel();
  }

  private ClientPort serve(RpcTable rpcs, long readBytes, List<ServerServiceDefinition> services)
      throws IOException {
    var limits =
        new PortLimits(
            1_000,
            64L << 20,
            readBytes,
            100_000,
            8 << 20,
            new PortLimits.KeepAlive(Duration.ofSeconds(5), Duration.ZERO, Duration.ZERO),
            false,
            Duration.ofSeconds(10),
            Duration.ZERO);
    var listener =
        new ListenerSpec(
            new ListenUrl(ListenUrl.Scheme.HTTP, "127.0.0.1", 0, "http://127.0.0.1:0"),
            new ListenerSpec.GrpcServices(
                rpcs, services, List.of(), List.of(), UnaryOperator.identity()),
            exchange -> exchange.send(SimpleHttpResponse.text(404, "")));
    return ClientPort.open(limits, loops, Optional.empty(), List.of(listener), _ -> {});
  }

  public MemoryLedger ledger() {
    return port.ledger();
  }

  /// Returns the spare memory that responses have taken.
  public long reservedBytes() {
    return ledger().responses().usedBytes();
  }

  /// Takes all memory for responses, as other clients.
  public HeldMemory reserveAll() {
    return HeldMemory.leaving(ledger(), 0);
  }

  private ServiceContext context(RpcTable rpcs) {
    Executor bulkReads = read -> threads.execute(() -> recordCaller(read));
    return new ServiceContext(
        rpcs,
        store,
        new StorageQuota(QUOTA_BYTES, quotaUsedBytes::get),
        servingState,
        this::raftStatus,
        this::cluster,
        headers,
        access,
        writes(),
        readIndexBarrier,
        new SnapshotPins(store::replacedBytes, QUOTA_BYTES),
        new SpillDirectory(spillDirectory, 1 << 30, () -> diskReserveBytes),
        loops(),
        new ServiceContext.Pools(
            threads, bulkReads, threads, threads, threads, threads, backups, Runnable::run),
        clock);
  }

  private List<BindableService> services(ServiceContext context) {
    return List.of(
        kv,
        new LeaseService(
            context,
            lessor,
            new StoredLeases(context),
            new LeaseService.GrantPolicy(MIN_TTL_SECONDS, new Random(7), () -> hasTooManyLeases),
            Duration.ofSeconds(7)),
        new ClusterService(
            context,
            new ReconfigurationValidator(
                MEMBER, ReconfigurationChecks.OFF, 1, this::cluster, connections, _ -> false),
            new AutomaticActions(() -> 0),
            () -> 1_700_000_000),
        maintenance,
        new AuthService(context, tokens, BCRYPT_COST));
  }

  /// Returns the scripted alarms, members and version as if they were in the store.
  private ClusterState cluster() {
    var raised = io.kvorum.replica.proto.storage.Alarms.newBuilder().setVersion(1);
    for (AlarmMember alarm : alarms) {
      raised.addAlarms(
          io.kvorum.replica.proto.storage.Alarm.newBuilder()
              .setMemberId(alarm.getMemberID())
              .setType(alarm.getAlarm()));
    }
    Membership.Builder membership = Membership.newBuilder().setVersion(1);
    for (Member member : MEMBERS) {
      membership.addMembers(
          io.kvorum.replica.proto.storage.Member.newBuilder()
              .setId(member.getID())
              .setName(member.getName())
              .addAllPeerUrls(member.getPeerURLsList())
              .setLearner(member.getIsLearner()));
    }
    Map<String, ByteString> clusterMeta = new TreeMap<>();
    clusterMeta.put("alarms", raised.build().toByteString());
    clusterMeta.put("membership", membership.build().toByteString());
    version.ifPresent(reached ->
        clusterMeta.put(
            "cluster-version",
            ClusterVersion.newBuilder()
                .setVersion(1)
                .setClusterVersion(reached)
                .setFeatureLevel(1)
                .build()
                .toByteString()));
    return ClusterState.load(fact -> Optional.ofNullable(clusterMeta.get(fact)));
  }

  /// Reports the scripted status and never transfers leadership.
  private final class FakeRaft implements LeaderOperations {
    @Override
    public RaftStatus status() {
      return raftStatus();
    }

    @Override
    public Map<MemberId, Long> matchIndexes() {
      return Map.of();
    }

    @Override
    public boolean isDiskStalled(MemberId member) {
      return false;
    }

    @Override
    public boolean proposeConfigChange(long token, ConfigChange change, ByteString payload) {
      return false;
    }

    @Override
    public boolean transferLeadership(long token, MemberId target) {
      return true;
    }
  }

  private final class FakeServingState implements ServingState {
    @Override
    public boolean hasLeader() {
      return leaderKnown;
    }

    @Override
    public boolean isLearner() {
      return learner;
    }

    @Override
    public boolean isDiskHung() {
      return diskHung;
    }
  }

  private RaftStatus raftStatus() {
    return new RaftStatus(
        MEMBER,
        role,
        TERM,
        leaderKnown ? Optional.of(LEADER) : Optional.empty(),
        1_000,
        1_001,
        store.appliedIndex());
  }

  private void recordCaller(Runnable read) {
    bulkReadTokens.add(ClientCredentials.current().token());
    beforeBulkReads.run();
    read.run();
  }

  WriteExecutor writes() {
    var quota = new StorageQuota(QUOTA_BYTES, quotaUsedBytes::get);
    var enforcer =
        new QuotaEnforcer(commands, quota, () -> areDisksFull, MEMBER, _ -> 0, Runnable::run);
    return new WriteExecutor(enforcer, headers, loops(), access);
  }

  /// Simulates a cluster in which too few voters have disk space.
  public void fillDisks() {
    areDisksFull = true;
  }

  /// Sets the usage reported to the quota.
  public void setQuotaUsage(long bytes) {
    quotaUsedBytes.set(bytes);
  }

  EventLoops loops() {
    return loops.group()::next;
  }

  private void whenReady(
      Executor loop,
      LinearizableReads.Requirement requirement,
      LinearizableReads.Callback callback) {
    loop.execute(() -> {
      readIndexRequests.incrementAndGet();
      applyBeforeReads.run();
      readFailure
          .filter(_ -> failingReads.getAndDecrement() > 0)
          .ifPresentOrElse(callback::onFailure, callback::onReadReady);
    });
  }

  public void failReads(ReadFailure failure) {
    failReads(failure, Integer.MAX_VALUE);
  }

  /// Fails the next `count` reads.
  public void failReads(ReadFailure failure, int count) {
    failingReads.set(count);
    readFailure = Optional.of(failure);
  }

  public ManagedChannel channel() {
    return channel;
  }

  /// Returns a stub that authenticates as the user.
  public <S extends AbstractStub<S>> S as(String user, S stub) {
    Metadata metadata = new Metadata();
    metadata.put(Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER), tokenOf(user));
    return stub.withInterceptors(MetadataUtils.newAttachHeadersInterceptor(metadata));
  }

  /// Issues a token for a user.
  public String tokenOf(String user) {
    tokens.register(user, SimpleTokenProvider.hashSecret(user), 1);
    return SimpleTokenProvider.token(user, 1);
  }

  /// Opens another connection.
  public ManagedChannel newChannel() {
    return NettyChannelBuilder.forAddress(port.addresses().getFirst())
        .usePlaintext()
        .directExecutor()
        .maxInboundMessageSize(Integer.MAX_VALUE)
        .build();
  }

  /// Applies one log entry.
  public void apply(Consumer<ApplyBatch> entry) {
    ApplyBatch batch = store.newBatch();
    entry.accept(batch);
    batch.commit(store.appliedIndex() + 1, TERM);
  }

  public long write(Consumer<WriteTxn> command) {
    apply(batch -> {
      WriteTxn txn = batch.beginWrite();
      command.accept(txn);
      txn.end();
    });
    return store.currentRevision();
  }

  public long put(String key, ByteString value) {
    return write(txn -> txn.put(ByteString.copyFromUtf8(key), value, 0));
  }

  public long put(String key, String value) {
    return put(key, ByteString.copyFromUtf8(value));
  }

  /// Grants a lease, attaches the keys and returns their revision.
  public long lease(long id, String... keys) {
    apply(batch -> batch.putLease(new LeaseRecord(id, 60, 60_000, 1)));
    return write(txn -> {
      for (String key : keys) {
        txn.put(ByteString.copyFromUtf8(key), ByteString.EMPTY, id);
      }
    });
  }

  public void compact(long revision) {
    apply(batch -> batch.compact(revision));
  }

  /// Waits for the read threads to finish all submitted tasks.
  public void awaitRangeThreads() {
    CountDownLatch all = new CountDownLatch(4);
    for (int i = 0; i < 4; i++) {
      threads.execute(() -> {
        all.countDown();
        await(all);
      });
    }
    await(all);
  }

  /// Waits for the event loop to finish all submitted tasks.
  public void awaitEventLoop() {
    var _ = loops.group().next().submit(() -> {}).syncUninterruptibly();
  }

  /// Makes a call, and runs `action` before each of its bulk reads but the first. The action runs
  /// on the current thread, which owns the store.
  public <T> T interleave(Supplier<T> call, Runnable action) {
    Queue<Runnable> actions = new ConcurrentLinkedQueue<>();
    beforeBulkReads =
        () -> beforeBulkReads = () -> CompletableFuture.runAsync(action, actions::add).join();
    CompletableFuture<T> result = CompletableFuture.supplyAsync(call, Thread::startVirtualThread);
    Calls.await(() -> {
      Optional.ofNullable(actions.poll()).ifPresent(Runnable::run);
      return result.isDone();
    });
    beforeBulkReads = () -> {};
    return result.join();
  }

  public static void await(CountDownLatch latch) {
    try {
      if (!latch.await(20, TimeUnit.SECONDS)) {
        throw new AssertionError("the latch was not released in time");
      }
    } catch (InterruptedException e) {
      throw new AssertionError("interrupted", e);
    }
  }

  @Override
  public void close() {
    channel.shutdownNow();
    port.abort();
    port.close();
    loops.close();
    pool.shutdownNow();
    pool.close();
    timer.shutdownNow();
    hashes.shutdownNow();
    hashes.close();
    backups.shutdownNow();
    backups.close();
    store.close();
  }
}
