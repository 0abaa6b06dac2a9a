package io.kvorum.simulation;

import static io.kvorum.simulation.check.Violation.Guarantee.LIVENESS;
import static io.kvorum.simulation.check.Violation.Guarantee.STRICT_SERIALIZABILITY;

import com.google.protobuf.ByteString;
import io.kvorum.proto.etcd.ClusterGrpc;
import io.kvorum.proto.etcd.KVGrpc;
import io.kvorum.proto.etcd.Member;
import io.kvorum.proto.etcd.MemberRemoveRequest;
import io.kvorum.proto.etcd.PutRequest;
import io.kvorum.proto.etcd.RangeRequest;
import io.kvorum.proto.etcd.RangeResponse;
import io.kvorum.simulation.machine.Scheduler;
import io.kvorum.simulation.machine.SimulatedDisk;
import io.kvorum.simulation.machine.SimulatedNetwork;
import io.kvorum.simulation.machine.SimulatedProcess;
import io.kvorum.simulation.machine.Timeline;
import io.kvorum.simulation.workload.Client;
import java.io.PrintStream;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;

/// Replaces the peers of a member while it is down, and then makes the quorum depend on its vote
/// for a peer that it does not know (raft-M19).
///
/// Every run first lets the member return intact, which must elect a leader. It then loses a write
/// by rolling the member back, or by wiping it, which must not elect a peer that lacks that write.
final class AbsenceSimulation {
  private static final long MAX_EVENTS = 20_000_000;
  private static final Duration MAX_WAIT = Duration.ofMinutes(2);

  /// Longer than a member waits for a peer's report at its start, and several elections.
  private static final Duration SETTLING_TIME = Duration.ofSeconds(45);

  private final Scheduler scheduler = Scheduler.current();
  private final SimulatedCluster cluster;
  private final Node absent;

  /// The members that are running, and that the clients therefore use.
  private final List<Node> running = new ArrayList<>();

  private final Client client = new Client(() -> running.stream().map(Node::host).toList(), "");
  private int writes;

  /// Must be called on a simulated thread, as the client requires.
  private AbsenceSimulation(SimulatedCluster cluster) {
    this.cluster = cluster;
    this.absent = shuffle(cluster.nodes()).getFirst();
    running.addAll(cluster.nodes());
  }

  /// See [Simulation#run].
  static Simulation.Outcome run(long seed, Optional<PrintStream> out) {
    int size = Scheduler.activate(seed, new Timeline(out)).random().nextInt(3, 6);
    var cluster = new SimulatedCluster(new SimulatedNetwork(), "n", size, () -> _ -> {});
    cluster.nodes().forEach(AbsenceSimulation::allowChangesWhileDegraded);
    SimulatedProcess process = cluster.addHost("admin").newProcess();
    process.start("supervisor", cluster::supervise);
    Thread main = process.start("main", () -> new AbsenceSimulation(cluster).check());
    return Simulation.runUntilExit(main, MAX_EVENTS);
  }

  private void check() {
    awaitWhole();
    write();
    stop(absent);
    SimulatedDisk copy = absent.host().disk().copy();
    List<Node> added = replacePeers(scheduler.chance(0.7) ? 2 : 4);
    List<Node> lagging = added.subList(0, added.size() / 2);
    List<Node> holders = added.subList(added.size() / 2, added.size());

    lagging.forEach(this::stop);
    LIVENESS.check(
        scheduler.await(MAX_WAIT, () -> holders.stream().noneMatch(AbsenceSimulation::hasLeader)),
        "a minority keeps its leader");
    start(absent);
    LIVENESS.check(
        scheduler.await(MAX_WAIT, () -> hasLeader(absent)),
        "a quorum is up, but %s does not help to elect a peer that it does not know",
        absent);
    scheduler.timeline().record("elected an unknown peer", () -> "with the vote of " + absent);
    write();

    stop(absent);
    absent.allowRefusals();
    if (scheduler.chance(0.6)) {
      rollBack(copy, holders);
    } else {
      wipe(holders);
    }
    lagging.forEach(this::start);
    STRICT_SERIALIZABILITY.check(
        !scheduler.await(
            SETTLING_TIME, () -> lagging.stream().anyMatch(AbsenceSimulation::hasLeader)),
        "%s has helped to elect a peer that lacks an acknowledged write",
        absent);

    holders.forEach(this::start);
    checkWrites();
  }

  /// Adds `count` members, and removes all initial ones but the absent one, in a random order that
  /// keeps a quorum. Returns the new members, shuffled.
  private List<Node> replacePeers(int count) {
    List<Node> initial = shuffle(running);
    List<Node> added = new ArrayList<>();
    while (added.size() < count || !initial.isEmpty()) {
      boolean canRemove = !initial.isEmpty() && running.size() > 2;
      if (canRemove && (added.size() == count || scheduler.chance(0.5))) {
        remove(initial.removeLast());
      } else {
        added.add(add());
      }
      write();
    }
    for (Node node : added) { // a member that has not applied a removal needs a larger quorum
      LIVENESS.check(
          scheduler.await(MAX_WAIT, () -> countVoters(node) == count + 1), "%s is behind", node);
    }
    return shuffle(added);
  }

  private Node add() {
    Node node = cluster.newNode();
    allowChangesWhileDegraded(node);
    cluster.useJoin(node);
    cluster.add(node);
    LIVENESS.check(
        scheduler.await(MAX_WAIT, () -> countVoters(node) == cluster.nodes().size()),
        "%s does not join",
        node);
    running.add(node);
    return node;
  }

  private void remove(Node node) {
    long id = node.status().orElseThrow().self().value();
    running.remove(node);
    client.insist(
        ClusterGrpc.getMemberRemoveMethod(),
        MemberRemoveRequest.newBuilder().setID(id).build(),
        "member not found");
    cluster.remove(node);
  }

  /// Starts the member on the copy. The peers that remember its lost start reject it, and then go
  /// down. It may restart afterward.
  private void rollBack(SimulatedDisk copy, List<Node> holders) {
    scheduler.timeline().record("rolled back among unknown peers", absent::toString);
    absent.host().mount(copy);
    absent.release();
    scheduler.sleep(SETTLING_TIME.toNanos());
    holders.forEach(this::stop);
    if (scheduler.chance(0.7)) {
      absent.hold();
      absent.release();
    }
  }

  /// Starts the member on an empty disk, while every peer that has met it is down.
  private void wipe(List<Node> holders) {
    scheduler.timeline().record("wiped among unknown peers", absent::toString);
    holders.forEach(this::stop);
    absent.host().mount(new SimulatedDisk());
    absent.release();
  }

  /// Writes up to 30 keys, so that the absent member needs a snapshot in some runs.
  private void write() {
    for (long left = scheduler.logUniform(1, 30); left > 0; left--) {
      ByteString key = ByteString.copyFromUtf8("k" + writes++);
      PutRequest request = PutRequest.newBuilder().setKey(key).build();
      LIVENESS.check(
          scheduler.await(MAX_WAIT, () -> client.call(KVGrpc.getPutMethod(), request).isOk()),
          "the cluster accepts no writes");
    }
  }

  private void checkWrites() {
    LIVENESS.check(scheduler.await(MAX_WAIT, this::tryCheckWrites), "the cluster does not recover");
  }

  /// Returns false if the keys cannot be read.
  private boolean tryCheckWrites() {
    RangeRequest request =
        RangeRequest.newBuilder()
            .setKey(ByteString.copyFromUtf8("k"))
            .setRangeEnd(ByteString.copyFromUtf8("l"))
            .setCountOnly(true)
            .build();
    Optional<Long> count =
        client.call(KVGrpc.getRangeMethod(), request).response().map(RangeResponse::getCount);
    count.ifPresent(keys ->
        STRICT_SERIALIZABILITY.check(keys == writes, "%s of %s keys are left", keys, writes));
    return count.isPresent();
  }

  private long countVoters(Node node) {
    List<Member> members = SimulatedCluster.listMembers(client, node.host()).orElse(List.of());
    return members.stream().filter(member -> !member.getIsLearner()).count();
  }

  private void awaitWhole() {
    LIVENESS.check(
        scheduler.await(MAX_WAIT, () -> cluster.isWhole(client)), "the cluster is not whole");
  }

  private void stop(Node node) {
    running.remove(node);
    node.hold();
  }

  private void start(Node node) {
    node.release();
    running.add(node);
  }

  private static boolean hasLeader(Node node) {
    return node.status().filter(status -> status.leader().isPresent()).isPresent();
  }

  private static void allowChangesWhileDegraded(Node node) {
    node.settings().put("strict-reconfig-check", "false");
  }

  private List<Node> shuffle(List<Node> nodes) {
    List<Node> shuffled = new ArrayList<>(nodes);
    Collections.shuffle(shuffled, scheduler.random());
    return shuffled;
  }
}
