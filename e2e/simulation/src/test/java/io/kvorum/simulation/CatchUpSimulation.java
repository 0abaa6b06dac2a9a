package io.kvorum.simulation;

import static io.kvorum.simulation.check.Violation.Guarantee.CATCH_UP;
import static io.kvorum.simulation.check.Violation.Guarantee.EQUAL_REPLICAS;
import static io.kvorum.simulation.check.Violation.Guarantee.LIVENESS;
import static io.kvorum.simulation.check.Violation.Guarantee.STRICT_SERIALIZABILITY;

import com.google.protobuf.ByteString;
import io.kvorum.mvcc.StoreOptions;
import io.kvorum.proto.etcd.CompactionRequest;
import io.kvorum.proto.etcd.KVGrpc;
import io.kvorum.proto.etcd.PutRequest;
import io.kvorum.proto.etcd.PutResponse;
import io.kvorum.proto.etcd.RangeRequest;
import io.kvorum.proto.etcd.RangeResponse;
import io.kvorum.proto.mvcc.KeyValue;
import io.kvorum.raft.RaftOptions;
import io.kvorum.raft.RoleKind;
import io.kvorum.raft.log.LogOptions;
import io.kvorum.raft.node.RaftNodeOptions;
import io.kvorum.raft.node.RaftStatus;
import io.kvorum.replica.data.LogRetentionLimits;
import io.kvorum.server.ServerHooks;
import io.kvorum.simulation.machine.Scheduler;
import io.kvorum.simulation.machine.SimulatedNetwork;
import io.kvorum.simulation.machine.SimulatedProcess;
import io.kvorum.simulation.machine.Timeline;
import io.kvorum.simulation.workload.Client;
import java.io.PrintStream;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;

/// Stops a follower while the writes go on, and checks that it catches up by the cheapest way
/// (decision 10). The members run their own rules for retention and room, with sizes in kilobytes.
///
/// The follower first misses less than the store's size, and must need no snapshot, however long it
/// is away. It then misses more, and returns to an [Obstacle]. No write to another member may fail
/// at any time.
final class CatchUpSimulation {
  private static final long MAX_EVENTS = 20_000_000;
  private static final Duration MAX_WAIT = Duration.ofMinutes(2);

  private static final int VALUE_BYTES = 8 << 10;
  private static final ByteString VALUE = ByteString.copyFrom(new byte[VALUE_BYTES]);
  private static final int BYTES_PER_SECOND = 16 * VALUE_BYTES;
  private static final int WRITES_PER_COMPACTION = 8;
  private static final int SEGMENT_BYTES = 64 << 10;

  /// As in a real member, this exceeds what is written while a peer's report is on its way.
  private static final long MIN_RETAINED_BYTES = 4L * BYTES_PER_SECOND;

  /// Room for a few copies of the store, but not for [#FLOOD_BYTES].
  private static final long SMALL_DISK_BYTES = 6 << 20;

  private static final long FLOOD_BYTES = 7 << 20;

  /// The prefix of the keys that are written only once.
  private static final ByteString ONCE = ByteString.copyFromUtf8("k-once");

  private enum Obstacle {
    /// Several times the store's size is written during the transfer, and the follower then replays
    /// only somewhat faster than the writes. It must need just that one snapshot.
    TRANSFER_OUTLASTS_LOG,
    /// More is written during the transfer than the other members' disks can hold.
    SMALL_DISKS_AT_THE_OTHERS,
    /// The follower has room for the store, but not for the undo window.
    SMALL_DISK_AT_THE_FOLLOWER,
    /// The follower forwards writes during the transfer, and cannot tell which of them its snapshot
    /// includes. None may be applied twice.
    WRITES_AT_THE_FOLLOWER
  }

  private final Scheduler scheduler = Scheduler.current();
  private final SimulatedCluster cluster;
  private final Obstacle obstacle;
  private final int keys = scheduler.random().nextInt(32, 64);
  private final Client client;
  private final Node follower;
  private final List<Node> others;
  private long writes;
  private long earlierSnapshots;

  /// Must be called on a simulated thread, as the client requires.
  private CatchUpSimulation(SimulatedCluster cluster, Obstacle obstacle) {
    this.cluster = cluster;
    this.obstacle = obstacle;
    this.client = new Client(cluster::memberHosts, "");
    startAll();
    List<Node> followers = cluster.nodes().stream().filter(node -> !isLeader(node)).toList();
    this.follower = followers.get(scheduler.random().nextInt(followers.size()));
    this.others = cluster.nodes().stream().filter(node -> !node.equals(follower)).toList();
  }

  /// See [Simulation#run].
  static Simulation.Outcome run(long seed, Optional<PrintStream> out) {
    Scheduler scheduler = Scheduler.activate(seed, new Timeline(out));
    Obstacle obstacle = Obstacle.values()[Math.floorMod(seed, Obstacle.values().length)];
    var cluster = new SimulatedCluster(new SimulatedNetwork(), "n", () -> _ -> {});
    // On a slow link, the larger windows queue more than a health report may take.
    int windowBytes = (int) scheduler.logUniform(BYTES_PER_SECOND / 2, 3 * BYTES_PER_SECOND);
    cluster.network().setWindowBytes(windowBytes);
    for (Node node : cluster.nodes()) {
      node.settings().remove("snapshot-catchup-entries"); // fewer would ask for a short log
      node.settings().remove("leader-priority");
      node.settings()
          .put("undo-window", obstacle == Obstacle.SMALL_DISK_AT_THE_FOLLOWER ? "1h" : "0s");
      node.settings().put("undo-window-bytes", String.valueOf(2 * FLOOD_BYTES));
      node.setHooks(new ScaledLimits(scheduler.logUniform(40_000, 200_000), windowBytes));
    }
    Thread main =
        cluster
            .addHost("client")
            .newProcess()
            .start("main", () -> new CatchUpSimulation(cluster, obstacle).check());
    return Simulation.runUntilExit(main, MAX_EVENTS);
  }

  private void check() {
    write(storeBytes());
    awaitCaughtUp();
    missLessThanTheStore();

    scheduler.timeline().record(obstacle.toString(), follower::toString);
    switch (obstacle) {
      case TRANSFER_OUTLASTS_LOG -> returnOverSlowLink();
      case SMALL_DISKS_AT_THE_OTHERS -> returnToSmallDisks();
      case SMALL_DISK_AT_THE_FOLLOWER -> returnWithSmallDisk();
      case WRITES_AT_THE_FOLLOWER -> returnToWrites();
    }
    awaitCaughtUp();
    CATCH_UP.check(snapshots() > 0, "the log was kept although it exceeded the store");
    List<KeyValue> expected = read(follower);
    for (Node node : others) {
      EQUAL_REPLICAS.check(read(node).equals(expected), "%s differs from %s", follower, node);
    }
  }

  /// The others restart in some runs, which forgets the follower's position and moves leadership.
  private void missLessThanTheStore() {
    stopFollower();
    write(storeBytes() / 2);
    scheduler.sleepMillis(1_000, 600_000);
    if (scheduler.chance(0.5)) {
      for (Node node : others) {
        node.holdGracefully();
        start(node);
        LIVENESS.check(
            scheduler.await(MAX_WAIT, () -> node.status().isPresent()), "%s does not start", node);
      }
    }
    start(follower);
    awaitCaughtUp();
    CATCH_UP.check(snapshots() == 0, "%s got a snapshot, although the log was cheaper", follower);
  }

  /// Only the sender knows of the transfer, so another leader may need another one.
  private void returnOverSlowLink() {
    stopFollower();
    write(3 * storeBytes());
    long term = term();
    startTransferThatOutlasts(scheduler.logUniform(3, 6) * storeBytes());
    follower.host().limitBandwidth(BYTES_PER_SECOND * scheduler.logUniform(140, 250) / 100);
    CATCH_UP.check(
        writeUntil(() -> snapshots() > 1 || isNearlyCurrent()),
        "%s does not catch up, although its link is faster than the writes",
        follower);
    CATCH_UP.check(
        snapshots() == 1 || term() != term, "%s gets one snapshot after another", follower);
  }

  private void returnToSmallDisks() {
    stopFollower();
    others.forEach(node -> node.host().disk().shrinkUntilFree(SMALL_DISK_BYTES));
    write(3 * storeBytes());
    startTransferThatOutlasts(FLOOD_BYTES);
    follower.host().limitBandwidth(Long.MAX_VALUE);
  }

  private void returnWithSmallDisk() {
    stopFollower();
    follower.host().disk().shrinkUntilFree(SMALL_DISK_BYTES / 2);
    write(SMALL_DISK_BYTES * 3 / 4);
    start(follower);
  }

  /// The follower is cut off instead of stopped, so that it still accepts requests when it returns.
  private void returnToWrites() {
    for (Node node : others) {
      cluster.network().block(follower.host(), node.host());
      cluster.network().block(node.host(), follower.host());
    }
    write(3 * storeBytes());
    follower.host().limitBandwidth(storeBytes()); // for a transfer of a second or more
    cluster.network().unblockAll();
    List<Thread> writers = new ArrayList<>();
    long deadlineNanos = scheduler.nowNanos() + MAX_WAIT.toNanos();
    while (snapshots() == 0 && scheduler.nowNanos() < deadlineNanos) {
      PutRequest request =
          PutRequest.newBuilder()
              .setKey(ONCE.concat(ByteString.copyFromUtf8("-" + writers.size())))
              .build();
      writers.add(
          SimulatedProcess.current()
              .start("put", () -> client.call(follower.host(), KVGrpc.getPutMethod(), request)));
      scheduler.sleepMillis(10, 100);
    }
    LIVENESS.check(
        scheduler.await(MAX_WAIT, () -> writers.stream().noneMatch(Thread::isAlive)),
        "a write to %s never ends",
        follower);
    awaitCaughtUp();
    List<KeyValue> written =
        read(follower).stream().filter(kv -> kv.getKey().startsWith(ONCE)).toList();
    LIVENESS.check(!written.isEmpty(), "no write to %s was applied", follower);
    for (KeyValue kv : written) {
      STRICT_SERIALIZABILITY.check(
          kv.getVersion() == 1, "the put of %s was applied twice", kv.getKey().toStringUtf8());
    }
  }

  /// Starts the follower on a link so slow that its snapshot, which is at least as large as the
  /// store, cannot arrive before `bytes` have been written. Returns when they have been.
  private void startTransferThatOutlasts(long bytes) {
    follower.host().limitBandwidth(BYTES_PER_SECOND * storeBytes() / bytes);
    start(follower);
    write(bytes / 2);
    if (scheduler.chance(0.3)) {
      cluster.network().breakConnections(follower.host(), 1);
    }
    write(bytes / 2);
  }

  /// Waits first, so that the others have had its latest reports.
  private void stopFollower() {
    scheduler.sleepMillis(4_000, 5_000);
    follower.hold();
    earlierSnapshots += snapshots();
  }

  private static void start(Node node) {
    node.release();
    node.supervise();
  }

  private void write(long bytes) {
    for (long written = 0; written < bytes; written += VALUE_BYTES) {
      writeOnce();
    }
  }

  /// Returns whether the condition came to hold in time.
  private boolean writeUntil(BooleanSupplier condition) {
    long deadlineNanos = scheduler.nowNanos() + MAX_WAIT.toNanos();
    while (!condition.getAsBoolean() && scheduler.nowNanos() < deadlineNanos) {
      writeOnce();
    }
    return condition.getAsBoolean();
  }

  /// Overwrites a key, so the store keeps its size, and takes at least that write's share of time.
  private void writeOnce() {
    long endNanos = scheduler.nowNanos() + 1_000_000_000L * VALUE_BYTES / BYTES_PER_SECOND;
    Node node = others.get(scheduler.random().nextInt(others.size()));
    ByteString key = ByteString.copyFromUtf8("k" + writes++ % keys);
    PutRequest request = PutRequest.newBuilder().setKey(key).setValue(VALUE).build();
    Client.Reply<PutResponse> reply = client.call(node.host(), KVGrpc.getPutMethod(), request);
    CATCH_UP.check(reply.isOk(), "a write fails while %s is behind: %s", follower, reply.status());
    if (writes % WRITES_PER_COMPACTION == 0) {
      long revision = reply.response().orElseThrow().getHeader().getRevision();
      client.call(
          node.host(),
          KVGrpc.getCompactMethod(),
          CompactionRequest.newBuilder().setRevision(revision).build());
    }
    scheduler.sleep(Math.max(1, endNanos - scheduler.nowNanos()));
  }

  private List<KeyValue> read(Node node) {
    RangeRequest request =
        RangeRequest.newBuilder()
            .setKey(ByteString.copyFromUtf8("k"))
            .setRangeEnd(ByteString.copyFromUtf8("l"))
            .setKeysOnly(true)
            .build();
    Client.Reply<RangeResponse> reply = client.call(node.host(), KVGrpc.getRangeMethod(), request);
    LIVENESS.check(reply.isOk(), "%s serves no reads: %s", node, reply.status());
    return reply.response().orElseThrow().getKvsList();
  }

  private void startAll() {
    cluster.nodes().forEach(Node::supervise);
    LIVENESS.check(
        scheduler.await(MAX_WAIT, () -> cluster.isWhole(client)), "the cluster is not whole");
  }

  /// No member is restarted, so one that has exited on a full disk fails this.
  private void awaitCaughtUp() {
    CATCH_UP.check(
        scheduler.await(MAX_WAIT, () -> cluster.isWhole(client)), "a member does not catch up");
  }

  private boolean isNearlyCurrent() {
    return appliedIndex(follower) >= appliedIndex(others.getFirst()) - WRITES_PER_COMPACTION;
  }

  private static long appliedIndex(Node node) {
    return node.status().map(RaftStatus::appliedIndex).orElse(0L);
  }

  private long term() {
    return others.getFirst().status().orElseThrow().term();
  }

  private static boolean isLeader(Node node) {
    return node.status().filter(status -> status.role() == RoleKind.LEADER).isPresent();
  }

  private long storeBytes() {
    return (long) keys * VALUE_BYTES;
  }

  /// Returns how many have been installed since the follower was last stopped.
  private long snapshots() {
    return scheduler.timeline().counts().getOrDefault("installed snapshot", 0L) - earlierSnapshots;
  }

  /// Unlike [TinyLimits], these keep about the proportions of the defaults.
  private record ScaledLimits(long flushBytes, int windowBytes) implements ServerHooks {
    @Override
    public StoreOptions tune(StoreOptions limits) {
      return limits.withFlushBytes(flushBytes);
    }

    @Override
    public LogOptions tune(LogOptions limits) {
      return limits.withSegmentBytes(SEGMENT_BYTES);
    }

    @Override
    public LogRetentionLimits tune(LogRetentionLimits limits) {
      return new LogRetentionLimits(MIN_RETAINED_BYTES, limits.maxBytes(), SEGMENT_BYTES);
    }

    @Override
    public RaftNodeOptions tune(RaftNodeOptions limits) {
      RaftOptions core = limits.core();
      return RaftNodeOptions.of(
          limits.self(),
          new RaftOptions(
              core.election(),
              new RaftOptions.Replication(2 * VALUE_BYTES, 64, windowBytes),
              core.limits(),
              new RaftOptions.Retention(core.retention().entries(), 2 * VALUE_BYTES)),
          limits.tick());
    }
  }
}
