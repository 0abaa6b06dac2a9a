package io.kvorum.simulation;

import static io.kvorum.simulation.check.Violation.Guarantee.LIVENESS;
import static io.kvorum.simulation.check.Violation.Guarantee.NO_UNEXPLAINED_FAILURE;
import static java.util.Comparator.comparingLong;

import io.kvorum.common.FileOperations;
import io.kvorum.mvcc.rocks.MemoryEngine;
import io.kvorum.proto.etcd.ClusterGrpc;
import io.kvorum.proto.etcd.MemberRemoveRequest;
import io.kvorum.raft.membership.MemberId;
import io.kvorum.raft.peer.KnownPeers;
import io.kvorum.simulation.check.AppliedHistory;
import io.kvorum.simulation.machine.Scheduler;
import io.kvorum.simulation.machine.SimulatedDisk;
import io.kvorum.simulation.workload.Client;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.function.BooleanSupplier;

/// Changes the membership and tampers with disks, while the [Nemesis] injects its faults. It waits
/// for the cluster to be whole before each action, so no acknowledged write may be lost. The
/// lifecycle simulator covers an operator who does not wait.
final class Operator {
  static final String GROWTH = "operator grow from one member";

  /// A member stops by design after three repairs or quarantines.
  private static final int MAX_ACTIONS = 3;

  private static final Duration MAX_REPAIR_TIME = Duration.ofSeconds(60);

  /// How long a rolled-back member runs before the operator replaces it.
  private static final Duration REJECTION_TIME = Duration.ofSeconds(10);

  private final Scheduler scheduler = Scheduler.current();
  private final SimulatedCluster cluster;
  private final AppliedHistory history;
  private final Client client;
  private boolean isOver;

  enum Action {
    ADD_MEMBER(false),
    REMOVE_MEMBER(false),
    DAMAGE_DATABASE(false),
    FORCE_NEW_CLUSTER(false),
    WIPE_DISK(true),
    ROLL_BACK_DISK(true),
    ROLL_BACK_START(false),
    MISPLACE_DISKS(true);

    final boolean needsAutoReplace;

    Action(boolean needsAutoReplace) {
      this.needsAutoReplace = needsAutoReplace;
    }

    @Override
    public String toString() {
      return "operator " + name().toLowerCase(Locale.ROOT).replace('_', ' ');
    }
  }

  Operator(SimulatedCluster cluster, AppliedHistory history, Client client) {
    this.cluster = cluster;
    this.history = history;
    this.client = client;
  }

  /// Grows a cluster of one member to three, and then takes a few actions, until [#stop].
  void run() {
    if (cluster.nodes().size() == 1) {
      grow();
    }
    List<Action> actions =
        Arrays.stream(Action.values())
            .filter(action -> cluster.hasAutoReplace() || !action.needsAutoReplace)
            .toList();
    for (int left = scheduler.random().nextInt(MAX_ACTIONS + 1); left > 0; left--) {
      scheduler.sleepMillis(2_000, 15_000);
      waitUntil(() -> isOver || cluster.isWhole(client));
      if (isOver) {
        return;
      }
      take(actions.get(scheduler.random().nextInt(actions.size())), cluster.victim());
    }
  }

  /// Starts no further action.
  void stop() {
    isOver = true;
  }

  private void waitUntil(BooleanSupplier condition) {
    while (!condition.getAsBoolean()) {
      scheduler.sleepMillis(50, 500);
    }
  }

  private void take(Action action, Node victim) {
    scheduler.timeline().record(action.toString(), () -> "on " + victim);
    switch (action) {
      case ADD_MEMBER -> addMember();
      case REMOVE_MEMBER -> removeMember(victim);
      case DAMAGE_DATABASE -> damageDatabase(victim);
      case FORCE_NEW_CLUSTER -> forceNewCluster();
      case WIPE_DISK -> swapDisk(victim, new SimulatedDisk());
      case ROLL_BACK_DISK -> rollBack(victim);
      case ROLL_BACK_START -> rollBackStart(victim);
      case MISPLACE_DISKS -> misplaceDisks();
    }
  }

  /// The new members start at any time, so the second often joins while the first is a learner.
  private void grow() {
    scheduler.timeline().record(GROWTH, () -> "to three");
    while (cluster.nodes().size() < 3) {
      scheduler.sleepMillis(100, 30_000);
      addMember();
    }
    waitUntil(() -> cluster.isWhole(client));
    // On an empty disk, the first member would otherwise bootstrap again (decision 20).
    cluster.nodes().forEach(cluster::useJoin);
  }

  private void addMember() {
    Node node = cluster.newNode();
    cluster.useJoin(node);
    cluster.add(node);
  }

  /// Adds a member first if fewer than three would be left.
  private void removeMember(Node victim) {
    if (cluster.nodes().size() == 3) {
      addMember();
      waitUntil(() -> cluster.isWhole(client));
    }
    MemberId id = idOf(victim);
    if (cluster.hasAutoReplace() || scheduler.chance(0.5)) {
      cluster.remove(victim);
    }
    remove(id);
    cluster.remove(victim);
  }

  private MemberId idOf(Node node) {
    waitUntil(() -> node.status().isPresent());
    return node.status().orElseThrow().self();
  }

  private void remove(MemberId id) {
    client.insist(
        ClusterGrpc.getMemberRemoveMethod(),
        MemberRemoveRequest.newBuilder().setID(id.value()).build(),
        "member not found");
  }

  /// Flips a bit in the stopped member's database, which it finds when it starts.
  private void damageDatabase(Node victim) {
    MemberId id = idOf(victim);
    victim.hold();
    try {
      Path member = victim.host().disk().getPath(Node.DATA_DIRECTORY, "member");
      for (Path database : FileOperations.list(member)) {
        if (String.valueOf(database.getFileName()).startsWith("db")) {
          for (Path file : MemoryEngine.liveFiles(database)) {
            flipFirstBit(file);
          }
        }
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    victim.release();
    waitUntil(() -> isOver || victim.status().isPresent());
    if (!scheduler.await(MAX_REPAIR_TIME, () -> victim.status().isPresent())) {
      replaceUnrepairable(victim, id);
    }
  }

  /// Follows the member's advice if it cannot be repaired, because a peer had just installed a
  /// snapshot, and the confirming peers are therefore no majority (decision 20).
  private void replaceUnrepairable(Node victim, MemberId id) {
    long confirmingPeers =
        cluster.nodes().stream().filter(node -> !node.equals(victim) && !node.isCopy()).count();
    LIVENESS.check(confirmingPeers <= cluster.nodes().size() / 2, "%s is not repaired", victim);
    scheduler.timeline().record("operator replace unrepairable member", () -> "on " + victim);
    cluster.remove(victim);
    remove(id);
    addMember();
  }

  private static void flipFirstBit(Path file) throws IOException {
    try (FileChannel channel =
        FileChannel.open(file, StandardOpenOption.READ, StandardOpenOption.WRITE)) {
      ByteBuffer first = ByteBuffer.allocate(1);
      channel.read(first, 0);
      channel.write(first.put(0, (byte) (first.get(0) ^ 1)).flip(), 0);
      channel.force(true);
    }
  }

  /// Keeps a member whose disk has everything that any has applied. The others join it anew.
  private void forceNewCluster() {
    waitUntil(() ->
        cluster.nodes().stream()
            .anyMatch(node -> node.durablyAppliedIndex() >= history.appliedIndex()));
    Node survivor = Collections.max(cluster.nodes(), comparingLong(Node::durablyAppliedIndex));
    List<Node> others = cluster.nodes().stream().filter(node -> !node.equals(survivor)).toList();
    cluster.nodes().forEach(Node::hold);
    cluster.nodes().forEach(cluster::useJoin);
    survivor.settings().put("force-new-cluster", "true");
    survivor.settings().put("force-new-cluster-bump", "0"); // no revision is lost
    String join = survivor.settings().remove("join");
    survivor.release();
    waitUntil(() -> survivor.status().isPresent());
    survivor.settings().remove("force-new-cluster");
    survivor.settings().put("join", join);
    survivor.hold();
    survivor.release();
    for (Node node : others) {
      node.host().mount(new SimulatedDisk());
      node.release();
    }
  }

  private static void swapDisk(Node victim, SimulatedDisk disk) {
    victim.hold();
    victim.host().mount(disk);
    victim.release();
  }

  /// Puts back a copy from the member's current start. The handshake cannot expose it, so it could
  /// help to elect a member that lacks a committed write (decision 20). The others therefore get to
  /// catch up first.
  private void rollBack(Node victim) {
    SimulatedDisk copy = victim.host().disk().copy();
    scheduler.sleepMillis(100, 10_000);
    victim.hold();
    waitUntil(() ->
        cluster.nodes().stream()
            .filter(node -> !node.equals(victim))
            .allMatch(node -> SimulatedCluster.listMembers(client, node.host()).isPresent()));
    victim.host().mount(copy);
    victim.release();
  }

  /// Puts back a copy from the member's previous start, however far the others lag. They remember
  /// the lost start, and must reject the copy with or without `--auto-replace` (raft-M12).
  private void rollBackStart(Node victim) {
    MemberId id = idOf(victim);
    SimulatedDisk copy = victim.host().disk().copy();
    long copiedEpoch = victim.knownPeers().boot().epoch();
    while (victim.knownPeers().boot().epoch() == copiedEpoch) {
      victim.hold();
      victim.release();
      waitUntil(() -> victim.status().isPresent());
    }
    for (Node node : cluster.nodes()) {
      waitUntil(() -> node.equals(victim) || recordedEpoch(node, id) > copiedEpoch);
    }
    scheduler.sleepMillis(100, 5_000);
    if (!cluster.hasAutoReplace()) {
      victim.allowExitAsStale(); // it halts if a leader proves the rollback, and then stays down
    }
    swapDisk(victim, copy);
    if (!cluster.hasAutoReplace()) {
      NO_UNEXPLAINED_FAILURE.check(
          !scheduler.await(REJECTION_TIME, () -> victim.status().isPresent()),
          "%s serves from a rolled-back disk",
          victim);
      cluster.remove(victim);
      remove(id);
      addMember();
    }
  }

  private static long recordedEpoch(Node node, MemberId peer) {
    KnownPeers.KnownPeer known = node.knownPeers().all().get(peer);
    return known == null ? 0 : known.boot().epoch();
  }

  /// Starts one member or a majority on empty disks by mistake, and then puts the real ones back.
  private void misplaceDisks() {
    List<Node> victims = new ArrayList<>(cluster.nodes());
    Collections.shuffle(victims, scheduler.random());
    victims = victims.subList(0, scheduler.chance(0.5) ? 1 : victims.size() / 2 + 1);
    List<SimulatedDisk> disks = victims.stream().map(victim -> victim.host().disk()).toList();
    victims.forEach(victim -> swapDisk(victim, new SimulatedDisk()));
    scheduler.sleepMillis(1_000, 20_000);
    for (int i = 0; i < victims.size(); i++) {
      swapDisk(victims.get(i), disks.get(i));
    }
  }
}
