package io.kvorum.simulation;

import static io.kvorum.simulation.check.Violation.Guarantee.LIVENESS;
import static io.kvorum.simulation.check.Violation.Guarantee.NO_UNEXPLAINED_FAILURE;

import io.kvorum.simulation.check.AppliedHistory;
import io.kvorum.simulation.machine.Scheduler;
import io.kvorum.simulation.machine.SimulatedNetwork;
import io.kvorum.simulation.machine.SimulatedProcess;
import io.kvorum.simulation.machine.Timeline;
import io.kvorum.simulation.workload.AuthWorkload;
import io.kvorum.simulation.workload.Client;
import io.kvorum.simulation.workload.Workloads;
import java.io.PrintStream;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;

/// One run: a cluster forms, clients use it under faults, the faults end, and it must recover.
final class Simulation {
  private static final Duration FAULT_TIME = Duration.ofSeconds(45);

  /// Long enough to replace a member, or to let four join one after another.
  private static final Duration RECOVERY_TIME = Duration.ofMinutes(2);

  /// Long enough for an operator's choice of a leader to expire, and for several backoffs.
  private static final Duration PRIORITY_TIME = Duration.ofMinutes(5);

  /// Ten times what the longest runs take, per unit of load.
  private static final long MAX_EVENTS = 3_000_000;

  private final Scheduler scheduler;
  private final AppliedHistory history = new AppliedHistory();
  private final SimulatedCluster cluster;
  private final SimulatedProcess process;
  private final int load;
  private long trace;

  /// @param trace the same for the same seed
  /// @param counts how often each event of the timeline has occurred
  record Outcome(
      Optional<Throwable> failure, long trace, Duration time, SortedMap<String, Long> counts) {}

  private Simulation(long seed, int load, Timeline timeline) {
    this.load = load;
    this.scheduler = Scheduler.activate(seed, timeline);
    scheduler.slowDown(load);
    SimulatedNetwork network = new SimulatedNetwork();
    this.cluster =
        scheduler.chance(0.2)
            ? new SimulatedCluster(network, "n", /* size= */ 1, history::newObserver)
            : new SimulatedCluster(network, "n", history::newObserver);
    if (!cluster.hasUndoWindows()) {
      history.expectEqualChains();
    }
    this.process = cluster.addHost("admin").newProcess();
  }

  /// Runs a seed.
  ///
  /// @param load multiplies the number of clients and calls, and the time that threads wait for a
  ///   CPU
  /// @param out receives the timeline
  static Outcome run(long seed, int load, Optional<PrintStream> out) {
    Timeline timeline = new Timeline(out);
    Simulation simulation = new Simulation(seed, load, timeline);
    Scheduler scheduler = simulation.scheduler;
    simulation.process.start("supervisor", simulation.cluster::supervise);
    Thread main = simulation.process.start("main", simulation::main);
    Optional<Throwable> failure = scheduler.run(load * MAX_EVENTS, () -> !main.isAlive());
    return new Outcome(
        failure, simulation.trace, Duration.ofNanos(scheduler.nowNanos()), timeline.counts());
  }

  /// Runs the active scheduler until a scenario's main thread has exited, or a thread has failed.
  static Outcome runUntilExit(Thread main, long maxEvents) {
    Scheduler scheduler = Scheduler.current();
    Optional<Throwable> failure = scheduler.run(maxEvents, () -> !main.isAlive());
    return new Outcome(
        failure,
        scheduler.trace(),
        Duration.ofNanos(scheduler.nowNanos()),
        scheduler.timeline().counts());
  }

  private void main() {
    Client client = new Client(cluster::memberHosts, "root");
    awaitWhole(client);
    if (cluster.hasAuth()) {
      AuthWorkload.enableAuth(client);
      awaitWhole(client); // a member that is behind would still serve anyone's serializable reads
    }
    Workloads workloads = new Workloads(history, load);
    for (String name : List.of("c1", "c2")) {
      workloads.start(cluster.addHost(name), cluster::memberHosts, cluster.hasAuth());
    }

    Operator operator = new Operator(cluster, history, client);
    Thread actions = process.start("operator", operator::run);
    new Nemesis(cluster, workloads::burst, client).run(FAULT_TIME);
    operator.stop();
    scheduler.timeline().print(() -> "the faults have ended");

    LIVENESS.check(
        scheduler.await(recoveryTime(), () -> !actions.isAlive()), "the operator cannot finish");
    awaitWhole(client);
    workloads.finish();
    LIVENESS.check(
        scheduler.await(recoveryTime().plus(PRIORITY_TIME), cluster::hasPreferredLeader),
        "leadership does not reach a member with the highest priority");
    checkCopiesAreConfirmed();
    checkStartsAreRecorded();
    checkRecoveriesAreExplained();
    trace = scheduler.trace(); // the metrics include those of the real JVM

    client.close();
    cluster.nodes().forEach(BudgetChecker::check);
  }

  /// Under load, a member with a slow CPU can have minutes of entries to apply.
  private Duration recoveryTime() {
    return RECOVERY_TIME.multipliedBy(1 + load / 10);
  }

  private void awaitWhole(Client client) {
    LIVENESS.check(
        scheduler.await(recoveryTime(), () -> cluster.isWhole(client)),
        "the cluster does not recover");
  }

  /// A member that stayed a copy would keep a damaged peer from being repaired. The confirmation is
  /// read from the disk, where a member does not record it while the disk is full.
  private void checkCopiesAreConfirmed() {
    LIVENESS.check(
        scheduler.timeline().counts().containsKey("failed to record the confirmed index")
            || scheduler.await(
                recoveryTime(), () -> cluster.nodes().stream().noneMatch(Node::isCopy)),
        "a member that has installed a snapshot is never confirmed");
  }

  /// A member detects a peer's rollback only if it has recorded the lost start (raft-M12).
  private void checkStartsAreRecorded() {
    for (Node node : cluster.nodes()) {
      for (Node peer : cluster.nodes()) {
        LIVENESS.check(
            node.equals(peer) || scheduler.await(recoveryTime(), () -> hasRecorded(node, peer)),
            "%s never records the latest start of %s",
            node,
            peer);
      }
    }
  }

  private static boolean hasRecorded(Node node, Node peer) {
    return peer.status()
        .map(status -> node.knownPeers().all().get(status.self()))
        .filter(known -> known.boot().equals(peer.knownPeers().boot()))
        .isPresent();
  }

  /// A member must not repair or replace itself, or raise an alarm, unless something was done to
  /// it.
  private void checkRecoveriesAreExplained() {
    SortedMap<String, Long> counts = scheduler.timeline().counts();
    NO_UNEXPLAINED_FAILURE.check(
        !counts.containsKey("the store is damaged; repairing it")
            || counts.containsKey(Operator.Action.DAMAGE_DATABASE.toString()),
        "an intact store was repaired");
    NO_UNEXPLAINED_FAILURE.check(
        !counts.containsKey("the data directory is stale; this member will replace itself")
            || counts.containsKey(Operator.Action.ROLL_BACK_DISK.toString())
            || counts.containsKey(Operator.Action.ROLL_BACK_START.toString())
            || counts.containsKey(Operator.Action.MISPLACE_DISKS.toString()),
        "an intact member was replaced");
    NO_UNEXPLAINED_FAILURE.check(!counts.containsKey("alarm raised"), "an alarm was raised");
  }
}
