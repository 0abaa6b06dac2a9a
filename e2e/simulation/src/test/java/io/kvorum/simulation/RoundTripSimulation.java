package io.kvorum.simulation;

import static io.kvorum.simulation.check.Violation.Guarantee.LIVENESS;
import static io.kvorum.simulation.check.Violation.Guarantee.ROUND_TRIPS;

import io.kvorum.raft.RoleKind;
import io.kvorum.server.ServerHooks;
import io.kvorum.simulation.machine.Scheduler;
import io.kvorum.simulation.machine.SimulatedHost;
import io.kvorum.simulation.machine.SimulatedNetwork;
import io.kvorum.simulation.machine.Timeline;
import io.kvorum.simulation.workload.Client;
import io.kvorum.simulation.workload.LatencyProbe;
import io.kvorum.simulation.workload.LatencyProbe.Operation;
import java.io.PrintStream;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/// Checks that each request takes the fewest round trips and syncs that its guarantee allows
/// (decision 32). Odd seeds have three members, and even seeds have five.
///
/// A message between members takes five times as long as a sync, and everything else takes almost
/// no time. A latency of 110 ms therefore means two messages and one sync, one after another.
final class RoundTripSimulation {
  private static final long MAX_EVENTS = 5_000_000;
  private static final Duration MESSAGE = Duration.ofMillis(50);
  private static final Duration SYNC = Duration.ofMillis(10);

  private final Scheduler scheduler = Scheduler.current();
  private final SimulatedCluster cluster;
  private final List<String> differences = new ArrayList<>();

  /// The steps that a request waits for, one after another.
  private record Cost(double roundTrips, long syncs) {
    static Cost of(Duration latency) {
      long messages = latency.dividedBy(MESSAGE);
      return new Cost(
          messages / 2.0, latency.minus(MESSAGE.multipliedBy(messages)).dividedBy(SYNC));
    }
  }

  private RoundTripSimulation(int size) {
    cluster = new SimulatedCluster(new SimulatedNetwork(), "n", size, () -> _ -> {});
    cluster.network().widenWindows();
    cluster.network().fixLatency(cluster.memberHosts(), MESSAGE);
    for (Node node : cluster.nodes()) {
      node.host().disk().fixSyncTime(SYNC);
      node.settings().remove("leader-priority");
      node.settings().remove("snapshot-count");
      node.setHooks(new ServerHooks() {});
    }
  }

  /// See [Simulation#run].
  static Simulation.Outcome run(long seed, Optional<PrintStream> out) {
    Scheduler.activate(seed, new Timeline(out));
    RoundTripSimulation simulation = new RoundTripSimulation(seed % 2 == 1 ? 3 : 5);
    Thread main =
        simulation.cluster.addHost("client").newProcess().start("main", simulation::check);
    return Simulation.runUntilExit(main, MAX_EVENTS);
  }

  private void check() {
    cluster.nodes().forEach(Node::supervise);
    Client client = new Client(cluster::memberHosts, "");
    LIVENESS.check(
        scheduler.await(Duration.ofMinutes(1), () -> cluster.isWhole(client)),
        "the cluster does not form");
    LatencyProbe probe = new LatencyProbe(client);
    scheduler.sleep(Duration.ofSeconds(10).toNanos()); // until the cluster version is settled
    SimulatedHost leader = hostsIn(RoleKind.LEADER).getFirst();
    SimulatedHost follower = hostsIn(RoleKind.FOLLOWER).getFirst();
    SimulatedHost otherFollower = hostsIn(RoleKind.FOLLOWER).getLast();

    for (Operation operation : Operation.values()) {
      boolean isWrite = operation.isWrite();
      checkOperation(probe, operation, leader, isWrite ? new Cost(1, 1) : new Cost(1, 0));
      checkOperation(probe, operation, follower, isWrite ? new Cost(2, 1) : new Cost(1, 0));
    }
    checkEvent(probe, leader, leader, new Cost(1, 1));
    checkEvent(probe, leader, follower, new Cost(1.5, 1));
    checkEvent(probe, follower, leader, new Cost(1.5, 1));
    checkEvent(probe, follower, follower, new Cost(2, 1));
    checkEvent(probe, follower, otherFollower, new Cost(2, 1));
    ROUND_TRIPS.check(differences.isEmpty(), "%s", differences);
  }

  /// The second request arrives while the first is in flight, and must not wait for it.
  private void checkOperation(
      LatencyProbe probe, Operation operation, SimulatedHost member, Cost expected) {
    String name = operation + " at " + roleOf(member);
    long syncsBefore = totalSyncs();
    CompletableFuture<Duration> first = probe.send(operation, member);
    scheduler.sleep(MESSAGE.toNanos() / 2);
    CompletableFuture<Duration> second = probe.send(operation, member);
    expect(name, Cost.of(first.join()), expected);
    expect(name + ", beside another", Cost.of(second.join()), expected);
    settle();
    long syncsOfBoth = 2 * expected.syncs() * cluster.nodes().size();
    expect(name + ", syncs in the cluster", totalSyncs() - syncsBefore, syncsOfBoth);
  }

  private void checkEvent(
      LatencyProbe probe, SimulatedHost writer, SimulatedHost watched, Cost expected) {
    String name = "put at " + roleOf(writer) + ", event at " + roleOf(watched);
    expect(name, Cost.of(probe.timeEvent(writer, watched)), expected);
    settle();
  }

  private void expect(String name, Object actual, Object expected) {
    scheduler.timeline().print(() -> name + ": " + actual);
    if (!actual.equals(expected)) {
      differences.add(name + ": " + actual + " instead of " + expected);
    }
  }

  /// Waits until every member has applied the last write.
  private void settle() {
    scheduler.sleep(MESSAGE.multipliedBy(4).toNanos());
  }

  private long totalSyncs() {
    return cluster.memberHosts().stream().mapToLong(host -> host.disk().syncs()).sum();
  }

  private String roleOf(SimulatedHost member) {
    return hostsIn(RoleKind.LEADER).contains(member) ? "the leader" : "follower " + member;
  }

  private List<SimulatedHost> hostsIn(RoleKind role) {
    return cluster.nodes().stream()
        .filter(node -> node.status().orElseThrow().role() == role)
        .map(Node::host)
        .toList();
  }
}
