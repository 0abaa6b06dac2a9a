package io.kvorum.simulation;

import static io.kvorum.simulation.check.Violation.Guarantee.LIVENESS;
import static io.kvorum.simulation.check.Violation.Guarantee.WATCH;

import io.kvorum.mvcc.watch.WatchLimits;
import io.kvorum.server.ServerHooks;
import io.kvorum.simulation.machine.Scheduler;
import io.kvorum.simulation.machine.SimulatedNetwork;
import io.kvorum.simulation.machine.SimulatedProcess;
import io.kvorum.simulation.machine.Timeline;
import io.kvorum.simulation.workload.Client;
import io.kvorum.simulation.workload.OpenLoopWorkload;
import io.kvorum.simulation.workload.OpenLoopWorkload.Behavior;
import java.io.PrintStream;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/// Checks that watchers stay current (decision 13): first beside a greedy tenant, which must not
/// slow anyone down, and then at twice the rate of writes whose events a member can send. That
/// member can be the leader or a follower.
///
/// To keep a run short, sending is slower than on a real machine, and turns are shorter to match.
final class OverloadSimulation {
  private static final long MAX_EVENTS = 20_000_000;
  private static final int EVENT_LOOPS = 2;
  private static final int TENANTS = 32;
  private static final int NANOS_PER_BYTE = 125;
  private static final int TURN_BYTES = 128 << 10;
  private static final List<Behavior> GREEDY =
      List.of(
          Behavior.NEVER_READS,
          Behavior.REPLAYS_HISTORY,
          Behavior.MANY_STREAMS,
          Behavior.MANY_CONNECTIONS);

  /// The puts per second whose values alone keep all event loops busy.
  private static final int SUSTAINED_RATE =
      EVENT_LOOPS * 1_000_000_000 / (TENANTS * OpenLoopWorkload.VALUE_BYTES * NANOS_PER_BYTE);

  private final Scheduler scheduler = Scheduler.current();
  private final SimulatedCluster cluster =
      new SimulatedCluster(new SimulatedNetwork(), "n", () -> _ -> {});

  private OverloadSimulation() {
    cluster.network().widenWindows();
    for (Node node : cluster.nodes()) {
      node.host().setSendCost(Client.PORT, NANOS_PER_BYTE);
      node.settings().remove("leader-priority");
      node.setHooks(new ShortTurns());
    }
  }

  /// See [Simulation#run].
  static Simulation.Outcome run(long seed, Optional<PrintStream> out) {
    Scheduler.activate(seed, new Timeline(out));
    OverloadSimulation simulation = new OverloadSimulation();
    Behavior greed = GREEDY.get((int) (seed % GREEDY.size()));
    Thread main =
        simulation
            .cluster
            .addHost("writer")
            .newProcess()
            .start("main", () -> simulation.check(greed));
    return Simulation.runUntilExit(main, MAX_EVENTS);
  }

  private void check(Behavior greed) {
    cluster.nodes().forEach(Node::supervise);
    Client client = new Client(cluster::memberHosts, "");
    LIVENESS.check(
        scheduler.await(Duration.ofMinutes(1), () -> cluster.isWhole(client)),
        "the cluster does not form");
    OpenLoopWorkload load = new OpenLoopWorkload(cluster.victim().host());
    for (int i = 0; i < EVENT_LOOPS; i++) {
      var _ = addTenant(load, Behavior.ORDINARY);
    }
    var _ = load.run(SUSTAINED_RATE, 2);

    SimulatedProcess greedy = addTenant(load, greed);
    checkResult(greed.toString(), load.run(SUSTAINED_RATE, 5), 95);
    greedy.kill();

    for (int i = EVENT_LOOPS; i < TENANTS; i++) {
      var _ = addTenant(load, Behavior.ORDINARY);
    }
    var _ = load.run(2 * SUSTAINED_RATE, 12); // until the first puts have been rejected
    checkResult("overload", load.run(2 * SUSTAINED_RATE, 10), 70);
  }

  private SimulatedProcess addTenant(OpenLoopWorkload load, Behavior behavior) {
    SimulatedProcess process = cluster.addHost("c" + cluster.hosts().size()).newProcess();
    process.start("watch", () -> load.watch(behavior));
    return process;
  }

  private void checkResult(String phase, OpenLoopWorkload.Result result, int percent) {
    scheduler.timeline().record(phase, result::toString);
    WATCH.check(result.lagP99Millis() < 1_000, "%s: watchers lag: %s", phase, result);
    LIVENESS.check(
        result.putsPerSecond() >= SUSTAINED_RATE * percent / 100,
        "%s: too few puts succeed: %s",
        phase,
        result);
  }

  private static final class ShortTurns implements ServerHooks {
    @Override
    public WatchLimits tune(WatchLimits limits) {
      WatchLimits.RunBudget run = limits.runBudget();
      return new WatchLimits(
          limits.ring(),
          new WatchLimits.Slice(limits.slice().maxEvents(), 2 * TURN_BYTES),
          limits.largeRevision(),
          limits.maxPendingBytes(),
          new WatchLimits.RunBudget(run.maxBlocks(), run.maxSteps(), TURN_BYTES));
    }
  }
}
