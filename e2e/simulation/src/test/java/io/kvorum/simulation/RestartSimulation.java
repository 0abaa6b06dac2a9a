package io.kvorum.simulation;

import static io.kvorum.simulation.check.Violation.Guarantee.LIVENESS;
import static io.kvorum.simulation.check.Violation.Guarantee.STRICT_SERIALIZABILITY;

import io.kvorum.server.ServerHooks;
import io.kvorum.simulation.machine.Scheduler;
import io.kvorum.simulation.machine.SimulatedNetwork;
import io.kvorum.simulation.machine.SimulatedProcess;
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

/// Stops or kills one member after another, and checks that no request to any other member fails,
/// and that no write is applied twice (decision 6). The client never retries.
final class RestartSimulation {
  private static final long MAX_EVENTS = 20_000_000;
  private static final int RESTARTS = 8;
  private static final List<Operation> OPERATIONS = List.of(Operation.values());
  private static final Duration MAX_WAIT = Duration.ofMinutes(1);

  private final Scheduler scheduler = Scheduler.current();
  private final SimulatedCluster cluster =
      new SimulatedCluster(new SimulatedNetwork(), "n", () -> _ -> {});
  private long writes;

  private RestartSimulation() {
    cluster.network().widenWindows();
    // With this much latency, some writes are on their way whenever a leader exits.
    cluster
        .network()
        .fixLatency(cluster.memberHosts(), Duration.ofMillis(scheduler.logUniform(5, 40)));
    for (Node node : cluster.nodes()) {
      // A member that installs a snapshot cannot tell whether it includes a write.
      node.settings().remove("snapshot-count");
      node.settings().remove("snapshot-catchup-entries");
      node.setHooks(new ServerHooks() {});
    }
  }

  /// See [Simulation#run].
  static Simulation.Outcome run(long seed, Optional<PrintStream> out) {
    Scheduler.activate(seed, new Timeline(out));
    RestartSimulation simulation = new RestartSimulation();
    Thread main =
        simulation.cluster.addHost("client").newProcess().start("main", simulation::check);
    return Simulation.runUntilExit(main, MAX_EVENTS);
  }

  private void check() {
    Client client = new Client(cluster::memberHosts, "");
    startAll(client);
    LatencyProbe probe = new LatencyProbe(client);
    for (int i = 0; i < RESTARTS; i++) {
      Node victim = cluster.victim();
      stopUnderLoad(victim, probe);
      victim.release();
      startAll(client);
      long revision = probe.revision();
      STRICT_SERIALIZABILITY.check(
          revision == 1 + writes, "%s writes have led to revision %s", writes, revision);
    }
  }

  private void startAll(Client client) {
    cluster.nodes().forEach(Node::supervise);
    LIVENESS.check(
        scheduler.await(MAX_WAIT, () -> cluster.isWhole(client)), "the cluster is not whole");
  }

  private void stopUnderLoad(Node victim, LatencyProbe probe) {
    List<Node> others = cluster.nodes().stream().filter(node -> !node.equals(victim)).toList();
    Thread stopper = SimulatedProcess.current().start("stop", () -> stop(victim));
    List<CompletableFuture<Duration>> requests = new ArrayList<>();
    while (stopper.isAlive()) {
      Operation operation = OPERATIONS.get(scheduler.random().nextInt(OPERATIONS.size()));
      writes += operation.isWrite() ? 1 : 0;
      requests.add(
          probe.send(operation, others.get(scheduler.random().nextInt(others.size())).host()));
      scheduler.sleep(scheduler.logUniform(100_000, 20_000_000));
    }
    requests.forEach(CompletableFuture::join);
  }

  private void stop(Node victim) {
    scheduler.sleepMillis(20, 100);
    if (scheduler.chance(0.5)) {
      victim.holdGracefully();
    } else {
      victim.hold();
    }
    scheduler.sleepMillis(20, 300);
  }
}
