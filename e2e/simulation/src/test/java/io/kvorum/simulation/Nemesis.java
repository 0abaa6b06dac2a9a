package io.kvorum.simulation;

import io.kvorum.proto.etcd.MaintenanceGrpc;
import io.kvorum.proto.etcd.MoveLeaderRequest;
import io.kvorum.simulation.machine.Scheduler;
import io.kvorum.simulation.machine.SimulatedDisk;
import io.kvorum.simulation.machine.SimulatedHost;
import io.kvorum.simulation.machine.SimulatedNetwork;
import io.kvorum.simulation.machine.SimulatedProcess;
import io.kvorum.simulation.workload.Client;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;

/// Injects faults that end by themselves. They overlap, and each run has a random subset of them.
final class Nemesis {
  private static final long MAX_CLOCK_JUMP_NANOS = Duration.ofHours(10).toNanos();

  /// Events, mostly log messages, that come in the middle of something that a crash must not spoil.
  private static final List<String> DELICATE_MOMENTS =
      List.of(
          Node.PARTIAL_FLUSH,
          Node.FILES_DROPPED,
          "receiving snapshot",
          "received snapshot",
          "installed snapshot",
          "sending snapshot",
          "raft status changed",
          "truncating torn write at the end of the log",
          "the store is damaged; repairing it",
          "the cluster has replaced this member",
          "took an automatic action",
          "downloading a snapshot of the source",
          "fenced and drained the source");

  private final Scheduler scheduler = Scheduler.current();
  private final SimulatedCluster cluster;
  private final SimulatedNetwork network;
  private final Runnable burst;
  private final Client client;
  private final List<Fault> enabled =
      Arrays.stream(Fault.values()).filter(_ -> scheduler.chance(0.5)).toList();
  private final long maxGapMillis = scheduler.logUniform(2_000, 10_000);
  private final List<Thread> active = new ArrayList<>();
  private boolean isOver;

  enum Fault {
    KILL,
    STOP,
    POWER_LOSS,
    POWER_LOSS_EVERYWHERE,
    PAUSE,
    ISOLATE,
    ISOLATE_FROM_PEERS,
    CUT_ONE_WAY,
    SPLIT,
    BREAK_CONNECTIONS,
    DELAY_PACKETS,
    STARVE_THREADS,
    SLOW_DISK,
    SLOW_READS,
    HUNG_DISK,
    HUNG_LOG_THEN_POWER_LOSS,
    FULL_DISK,
    CLOCK_JUMP,
    TRANSFER_LEADERSHIP;

    @Override
    public String toString() {
      return "fault " + name().toLowerCase(Locale.ROOT).replace('_', ' ');
    }
  }

  /// @param burst makes the clients busy for a moment
  Nemesis(SimulatedCluster cluster, Runnable burst, Client client) {
    this.cluster = cluster;
    this.network = cluster.network();
    this.burst = burst;
    this.client = client;
  }

  /// Injects faults for `duration`, and returns once all of them have ended.
  void run(Duration duration) {
    long endNanos = scheduler.nowNanos() + duration.toNanos();
    DELICATE_MOMENTS.stream().filter(_ -> scheduler.chance(0.4)).forEach(this::cutPowerAfter);
    while (scheduler.nowNanos() < endNanos) {
      scheduler.sleepMillis(maxGapMillis / 10, maxGapMillis);
      burst.run();
      if (!enabled.isEmpty()) {
        Fault fault = enabled.get(scheduler.random().nextInt(enabled.size()));
        active.add(
            SimulatedProcess.current().start("nemesis", () -> inject(fault, cluster.victim())));
      }
    }
    isOver = true;
    var _ =
        scheduler.await(Duration.ofMinutes(5), () -> active.stream().noneMatch(Thread::isAlive));
  }

  private void inject(Fault fault, Node victim) {
    scheduler.timeline().record(fault.toString(), () -> "on " + victim);
    SimulatedHost host = victim.host();
    SimulatedDisk disk = host.disk();
    switch (fault) {
      case KILL -> during(victim::hold, victim::release);
      case STOP -> during(victim::holdGracefully, victim::release);
      case POWER_LOSS -> cutPower(List.of(victim));
      case POWER_LOSS_EVERYWHERE -> cutPower(cluster.nodes());
      case PAUSE ->
          during(
              () ->
                  victim
                      .process()
                      .ifPresent(it -> it.pause(scheduler.logUniform(1_000_000, 8_000_000_000L))),
              () -> {});
      case ISOLATE -> partition(List.of(host), cluster.hosts(), true);
      case ISOLATE_FROM_PEERS -> partition(List.of(host), cluster.memberHosts(), true);
      case CUT_ONE_WAY -> partition(someOf(cluster.memberHosts()), someOf(cluster.hosts()), false);
      case SPLIT -> partition(someOf(cluster.memberHosts()), someOf(cluster.memberHosts()), true);
      case BREAK_CONNECTIONS -> network.breakConnections(host, scheduler.random().nextDouble());
      case DELAY_PACKETS ->
          during(() -> network.setSpikeProbability(0.02), () -> network.setSpikeProbability(0));
      case STARVE_THREADS ->
          during(() -> scheduler.setStallProbability(0.02), () -> scheduler.setStallProbability(0));
      case SLOW_DISK ->
          during(() -> disk.slowDown(scheduler.logUniform(10_000_000, 2_000_000_000)), disk::heal);
      case SLOW_READS ->
          during(() -> disk.slowDownReads(scheduler.logUniform(500_000, 10_000_000)), disk::heal);
      case HUNG_DISK -> during(disk::hang, disk::heal);
      case HUNG_LOG_THEN_POWER_LOSS -> {
        during(disk::hangLog, host::cutPower);
        disk.heal();
      }
      case FULL_DISK ->
          during(() -> disk.fillUntilFree(scheduler.logUniform(1_000, 50_000_000)), disk::heal);
      case CLOCK_JUMP ->
          host.setWallClockError(
              scheduler.random().nextLong(-MAX_CLOCK_JUMP_NANOS, MAX_CLOCK_JUMP_NANOS));
      case TRANSFER_LEADERSHIP -> transferLeadership(victim);
    }
  }

  /// The end of a fault is as delicate as its beginning, so it comes in a burst too.
  private void during(Runnable begin, Runnable end) {
    begin.run();
    if (scheduler.chance(0.02)) {
      scheduler.sleepMillis(20_000, 30_000); // until the peers give up on their connections
    } else {
      scheduler.sleepMillis(300, 12_000);
    }
    burst.run();
    end.run();
  }

  private void cutPower(List<Node> victims) {
    during(
        () -> {
          victims.forEach(victim -> victim.host().cutPower());
          victims.forEach(Node::hold);
        },
        () -> victims.forEach(Node::release));
  }

  private void cutPowerAfter(String message) {
    SimulatedProcess self = SimulatedProcess.current();
    scheduler
        .timeline()
        .onNext(
            message,
            () -> {
              SimulatedHost host = SimulatedProcess.current().host();
              Runnable fault =
                  () -> {
                    scheduler.sleep(scheduler.logUniform(10_000, 50_000_000));
                    scheduler
                        .timeline()
                        .record(
                            "fault power loss at a delicate moment",
                            () -> "on " + host + " after: " + message);
                    cutPower(
                        cluster.nodes().stream().filter(it -> it.host().equals(host)).toList());
                  };
              if (!isOver) {
                active.add(self.start("nemesis", fault));
              }
            });
  }

  private List<SimulatedHost> someOf(List<SimulatedHost> hosts) {
    return hosts.stream().filter(_ -> scheduler.chance(0.5)).toList();
  }

  private void partition(
      List<SimulatedHost> sources, List<SimulatedHost> targets, boolean isMutual) {
    scheduler.timeline().print(() -> sources + (isMutual ? " <-/-> " : " -/-> ") + targets);
    during(
        () -> {
          for (SimulatedHost source : sources) {
            for (SimulatedHost target : targets) {
              if (!source.equals(target)) {
                network.block(source, target);
                network.block(isMutual ? target : source, isMutual ? source : target);
              }
            }
          }
        },
        () -> {
          scheduler.timeline().print(() -> "partitions healed");
          network.unblockAll();
        });
  }

  private void transferLeadership(Node target) {
    target
        .status()
        .ifPresent(status -> {
          MoveLeaderRequest request =
              MoveLeaderRequest.newBuilder().setTargetID(status.self().value()).build();
          for (SimulatedHost member : cluster.memberHosts()) {
            client.call(member, MaintenanceGrpc.getMoveLeaderMethod(), request);
          }
        });
  }
}
