package io.kvorum.standby;

import static io.kvorum.replica.apply.ApplyFixture.bytes;
import static io.kvorum.standby.ScriptedSource.COMPACTED;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.UnknownFieldSet;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.MethodDescriptor;
import io.kvorum.client.core.RpcClient;
import io.kvorum.client.core.RpcException;
import io.kvorum.common.FileOperations;
import io.kvorum.common.fuzz.FuzzTarget;
import io.kvorum.mvcc.ApplyBatch;
import io.kvorum.mvcc.KeyRange;
import io.kvorum.mvcc.MvccStore;
import io.kvorum.mvcc.RangeQuery;
import io.kvorum.mvcc.ReadTxn;
import io.kvorum.proto.auth.Permission;
import io.kvorum.proto.auth.Role;
import io.kvorum.proto.auth.User;
import io.kvorum.proto.etcd.AuthStatusResponse;
import io.kvorum.proto.etcd.LeaseLeasesResponse;
import io.kvorum.proto.etcd.LeaseStatus;
import io.kvorum.proto.etcd.LeaseTimeToLiveResponse;
import io.kvorum.proto.etcd.RangeResponse;
import io.kvorum.proto.etcd.WatchResponse;
import io.kvorum.proto.mvcc.Event;
import io.kvorum.proto.mvcc.KeyValue;
import io.kvorum.proto.standby.StandbyStatus.Phase;
import io.kvorum.replica.apply.ApplyFixture;
import io.kvorum.replica.limits.HeapLimits;
import io.kvorum.replica.proto.storage.StandbyRecord;
import io.kvorum.replica.state.ClusterMetaKey;
import io.kvorum.replica.state.ClusterState;
import io.kvorum.standby.ScriptedSource.Kind;
import io.kvorum.standby.ScriptedSource.Script;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/// Copies and follows a [ScriptedSource], and applies the steps to a real store. A session may
/// stall or stop, but neither it nor the state machine may throw anything else.
class SourceFuzzTest implements FuzzTarget {
  private static final StandbyLimits LIMITS = new StandbyLimits(48, 2, Duration.ofSeconds(1));

  /// How often a session can ask whether it still leads, which it does before each step.
  private static final int MAX_STEPS = 80;

  private static final long MAX_REUSED_REVISION = 1L << 40;

  private final Path directory = Files.createTempDirectory("source-fuzz-");

  /// A store is confined to one `apply` thread, and is too slow to open for each input.
  private final ExecutorService applyThread = Executors.newSingleThreadExecutor();

  private final RpcClient client =
      RpcClient.builder("127.0.0.1:1").executor(Runnable::run).interceptor(new Router()).build();
  private @Nullable MvccStore reused;
  private @Nullable ScriptedSource source;
  private HeapLimits heap = new HeapLimits(512 << 20);
  private String stall = "";
  private int steps;
  private long nanos;

  SourceFuzzTest() throws IOException {}

  private final class Router implements ClientInterceptor {
    @Override
    public <ReqT, RespT> ClientCall<ReqT, RespT> interceptCall(
        MethodDescriptor<ReqT, RespT> method, CallOptions options, Channel next) {
      return requireNonNull(source).newCall(method);
    }
  }

  private static KeyValue.Builder kv(String key, long created, long revision, long version) {
    return KeyValue.newBuilder()
        .setKey(bytes(key))
        .setValue(bytes("value"))
        .setCreateRevision(created)
        .setModRevision(revision)
        .setVersion(version);
  }

  private static WatchResponse.Builder puts(KeyValue.Builder... kvs) {
    WatchResponse.Builder response = WatchResponse.newBuilder();
    for (KeyValue.Builder kv : kvs) {
      response.addEventsBuilder().setKv(kv);
    }
    return response;
  }

  private static byte[] ordinarySource() {
    var permission = Permission.newBuilder().setKey(bytes("a")).setRangeEnd(bytes("c"));
    var delete = Event.newBuilder().setType(Event.EventType.DELETE).setKv(kv("b", 0, 7, 0));
    return new Script()
        .add(Kind.PUT_ROW, kv("a", 1, 2, 2))
        .add(Kind.PUT_ROW, kv("b", 3, 3, 1).setLease(9))
        .add(Kind.DELETE_ROW, kv("a", 0, 4, 0))
        .add(Kind.LEASE_ROW, new byte[] {0x08, 9, 0x10, 60})
        .add(Kind.USER_ROW, User.newBuilder().setName(bytes("u")).addRoles("r"))
        .add(Kind.ROLE_ROW, Role.newBuilder().setName(bytes("r")).addKeyPermission(permission))
        .add(Kind.WATCH, puts(kv("a", 5, 5, 1), kv("c", 5, 5, 1).setLease(8)).setFragment(true))
        .add(Kind.WATCH, puts(kv("d", 5, 5, 1), kv("a", 5, 6, 2)).addEvents(delete))
        .add(Kind.RANGE, RangeResponse.newBuilder().setCount(1))
        .add(Kind.LEASES, leases(8))
        .add(Kind.TIME_TO_LIVE, LeaseTimeToLiveResponse.newBuilder().setGrantedTTL(5))
        .add(Kind.AUTH_STATUS, AuthStatusResponse.newBuilder().setAuthRevision(2))
        .bytes();
  }

  private static LeaseLeasesResponse.Builder leases(long id) {
    return LeaseLeasesResponse.newBuilder().addLeases(LeaseStatus.newBuilder().setID(id));
  }

  /// Returns groups that are just within Protobuf's default limit in a response, and beyond it in a
  /// log entry.
  private static UnknownFieldSet deeplyNested() {
    UnknownFieldSet fields = UnknownFieldSet.getDefaultInstance();
    for (int depth = 0; depth < 98; depth++) {
      var group = UnknownFieldSet.Field.newBuilder().addGroup(fields).build();
      fields = UnknownFieldSet.newBuilder().addField(15, group).build();
    }
    return fields;
  }

  @Override
  public List<byte[]> seeds() {
    return List.of(
        ordinarySource(),
        new Script()
            .add(Kind.WATCH, puts(kv("a", 4, 4, 1).setUnknownFields(deeplyNested())))
            .bytes(),
        new Script().add(Kind.LEASES, leases(0)).bytes(),
        new Script()
            .add(Kind.PUT_ROW, kv("a", 1, 2, Long.MAX_VALUE))
            .add(Kind.WATCH, puts(kv("a", 1, COMPACTED + 1, Long.MIN_VALUE)))
            .bytes());
  }

  @Test
  void ordinarySource_followed_isCopiedToItsLastRevision() {
    try (var _ = this) {
      fuzz(ordinarySource());

      assertThat(requireNonNull(reused).currentRevision()).isEqualTo(1 + 7);
    }
  }

  /// Returns why a standby with a tiny heap does not follow a source.
  private String stallOn(Script script) {
    try (var _ = this) {
      heap = new HeapLimits(24_000);
      fuzz(script.bytes());
      return stall;
    }
  }

  @Test
  void revision_hasEndlessPuts_stallsBeforeItIsApplied() {
    Script script = new Script();
    for (int i = 0; i < 30; i++) {
      script.add(Kind.WATCH, puts(kv("k" + i, 4, 4, 1)).setFragment(true));
    }

    assertThat(stallOn(script)).contains("in one revision");
  }

  @Test
  void snapshot_refersToEndlessLeasesThatItLacks_stallsBeforeItIsLoaded() {
    Script script = new Script();
    for (int i = 1; i <= 6; i++) {
      script.add(Kind.PUT_ROW, kv("k" + i, 2, 2, 1).setLease(i));
    }

    assertThat(stallOn(script)).contains("6 leases");
    assertThat(steps).as("only the check of each row has asked").isLessThan(10);
  }

  @Test
  void users_multiplyThePermissionsOfTheirRoles_stallBeforeTheyAreDecoded() {
    Role.Builder role = Role.newBuilder().setName(bytes("r"));
    Script script = new Script();
    for (int i = 0; i < 9; i++) {
      role.addKeyPermissionBuilder().setKey(bytes("" + i));
      script.add(Kind.USER_ROW, User.newBuilder().setName(bytes("" + i)).addRoles("r"));
    }

    assertThat(stallOn(script.add(Kind.ROLE_ROW, role))).contains("81 permissions");
  }

  @Override
  public void fuzz(byte[] input) {
    CompletableFuture.runAsync(() -> followWithCleanup(input), applyThread).join();
  }

  private void followWithCleanup(byte[] script) {
    MvccStore store =
        reused == null ? ApplyFixture.openBootstrapped(directory.resolve("db")) : reused;
    reused = store;
    boolean isReusable = false;
    try {
      follow(store, script);
      isReusable = store.currentRevision() < MAX_REUSED_REVISION;
    } finally {
      if (!isReusable) {
        discardStore();
      }
    }
  }

  private void follow(MvccStore store, byte[] script) {
    try {
      source = new ScriptedSource(store, script);
    } catch (InvalidProtocolBufferException _) {
      return;
    }
    forgetSource(store);
    ApplyFixture member = new ApplyFixture(store);
    member.appliesAtOnce = true;
    steps = 0;
    StepProposer proposer = stepProposer(member, this::isLeader);
    var members = new SourceMembers(List.of("source"), _ -> client);
    try {
      var _ =
          new FollowSession(environment(store), new SourceCluster(client, proposer), members).run();
    } catch (StallException e) {
      stall = String.valueOf(e.getMessage());
    } catch (SourceMismatchException | CancellationException | RpcException _) {
      // The agent handles these too.
    }
    SnapshotCopier.finishLoad(stepProposer(member, () -> true), LIMITS);
    try (ReadTxn txn = store.read()) {
      assertThat(txn.range(RangeQuery.all(KeyRange.all()), 0).kvs())
          .allMatch(kv -> kv.version() > 0);
      assertThat(txn.leases()).noneMatch(lease -> lease.id() == 0);
      var _ = txn.hash();
    }
    var _ = new ApplyFixture(store); // as after a restart
  }

  private boolean isLeader() {
    requireNonNull(source).advanceWatch();
    return steps++ < MAX_STEPS;
  }

  private static StepProposer stepProposer(ApplyFixture member, BooleanSupplier isLeader) {
    return new StepProposer(
        new Standby.Replication(
            member.proposalTracker, member.batchApplier::clusterState, isLeader, () -> false));
  }

  /// Makes the store that of a new standby, whose first copy replaces the keys.
  private static void forgetSource(MvccStore store) {
    var record =
        StandbyRecord.newBuilder()
            .setVersion(ClusterState.FORMAT_VERSION)
            .setPhase(Phase.FOLLOWING);
    ApplyBatch batch = store.newBatch();
    batch.putMeta(ClusterMetaKey.STANDBY.key(), record.build().toByteString());
    batch.commit(store.appliedIndex(), store.appliedTerm());
  }

  private StandbyAgent.Environment environment(MvccStore store) {
    LongSupplier clock = () -> nanos += Duration.ofMillis(50).toNanos();
    return new StandbyAgent.Environment(
        store,
        1,
        true,
        directory,
        LIMITS,
        new Capacity(1 << 10, 1 << 20, OptionalLong.empty(), heap),
        new LagTracker(clock),
        new DutyCycle(Duration.ZERO, clock),
        new DutyCycle(Duration.ofHours(1), clock),
        new WatchPolicy(),
        new VerificationSchedule(store, LIMITS, clock),
        clock);
  }

  private void discardStore() {
    if (reused != null) {
      reused.closeWithoutFlush();
      reused = null;
    }
    deleteTree(directory.resolve("db"));
  }

  private static void deleteTree(Path tree) {
    try {
      FileOperations.deleteTree(tree);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Override
  public void close() {
    applyThread.execute(this::discardStore);
    applyThread.close();
    client.close();
    deleteTree(directory);
  }
}
