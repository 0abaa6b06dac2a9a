package io.kvorum.simulation;

import static io.kvorum.simulation.check.Violation.Guarantee.LIVENESS;
import static io.kvorum.simulation.check.Violation.Guarantee.STANDBY;

import com.google.protobuf.ByteString;
import io.kvorum.proto.etcd.AlarmMember;
import io.kvorum.proto.etcd.AlarmRequest;
import io.kvorum.proto.etcd.AlarmResponse;
import io.kvorum.proto.etcd.CompactionRequest;
import io.kvorum.proto.etcd.DeleteRangeRequest;
import io.kvorum.proto.etcd.KVGrpc;
import io.kvorum.proto.etcd.LeaseGrantRequest;
import io.kvorum.proto.etcd.LeaseGrpc;
import io.kvorum.proto.etcd.LeaseRevokeRequest;
import io.kvorum.proto.etcd.MaintenanceGrpc;
import io.kvorum.proto.etcd.PutRequest;
import io.kvorum.proto.etcd.RangeRequest;
import io.kvorum.proto.etcd.RangeResponse;
import io.kvorum.proto.mvcc.KeyValue;
import io.kvorum.proto.standby.PromoteRequest;
import io.kvorum.proto.standby.PromoteRequest.Action;
import io.kvorum.proto.standby.StandbyGrpc;
import io.kvorum.proto.standby.StandbyRequest;
import io.kvorum.proto.standby.StandbyResponse;
import io.kvorum.proto.standby.StandbyStatus;
import io.kvorum.proto.standby.StandbyStatus.Phase;
import io.kvorum.simulation.check.AppliedHistory;
import io.kvorum.simulation.machine.Scheduler;
import io.kvorum.simulation.machine.SimulatedHost;
import io.kvorum.simulation.machine.SimulatedNetwork;
import io.kvorum.simulation.machine.SimulatedProcess;
import io.kvorum.simulation.machine.Timeline;
import io.kvorum.simulation.workload.AuthWorkload;
import io.kvorum.simulation.workload.Client;
import java.io.PrintStream;
import java.time.Duration;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/// One run of a standby and its source, both under faults. An operator starts and aborts
/// promotions, disarms the source's alarm, and finally commits a promotion. Clients try to write to
/// both clusters throughout.
///
/// Every read of the standby must equal the source's keys at that revision. Once the standby has
/// accepted a write, the source must never create another revision.
final class StandbySimulation {
  private static final Duration FAULT_TIME = Duration.ofSeconds(60);
  private static final Duration RECOVERY_TIME = Duration.ofMinutes(3);
  private static final long MAX_EVENTS = 10_000_000;
  private static final ByteString FIRST_KEY = ByteString.copyFromUtf8("k");
  private static final ByteString END_KEY = ByteString.copyFromUtf8("l");
  private static final RangeRequest ALL_KEYS =
      RangeRequest.newBuilder().setKey(FIRST_KEY).setRangeEnd(END_KEY).build();
  private static final int KEYS = 60;
  private static final int LEASES = 4;

  private final Scheduler scheduler;
  private final AppliedHistory history = new AppliedHistory();
  private final SimulatedNetwork network;
  private final SimulatedCluster source;
  private final SimulatedCluster standby;
  private final SimulatedProcess process;
  private final Map<Long, Long> drainedRevisions = new HashMap<>(); // by attempt
  private long firstOwnRevision = Long.MAX_VALUE;
  private final Map<Action, Long> lastAttempts = new EnumMap<>(Action.class); // as requested

  private StandbySimulation(long seed, Timeline timeline) {
    this.scheduler = Scheduler.activate(seed, timeline);
    this.network = new SimulatedNetwork();
    this.source = new SimulatedCluster(network, "n", history::newObserver);
    this.standby = new SimulatedCluster(network, "s", () -> _ -> {});
    this.process = source.addHost("admin").newProcess();
    String endpoints =
        source.nodes().stream().map(Node::clientUrl).collect(Collectors.joining(","));
    for (Node node : standby.nodes()) {
      node.settings().put("standby-of", endpoints);
      node.settings().put("standby-auto-resync", "true");
      node.settings().put("standby-user", "root:" + Client.PASSWORD);
    }
  }

  /// See [Simulation#run].
  static Simulation.Outcome run(long seed, Optional<PrintStream> out) {
    Timeline timeline = new Timeline(out);
    StandbySimulation simulation = new StandbySimulation(seed, timeline);
    Thread main = simulation.process.start("main", simulation::main);
    return Simulation.runUntilExit(main, MAX_EVENTS);
  }

  private static Client connect(SimulatedCluster cluster) {
    return new Client(cluster::memberHosts, "root").expectingFence();
  }

  private void main() {
    process.start("supervisor", source::supervise);
    Client primary = connect(source);
    Client operator = connect(standby);
    eventually("the source does not form", () -> source.isWhole(primary));
    repeat("writer", source, 100, this::writeToSource);
    repeat("writer", source, 300, this::writeToSource);
    repeat("compactor", source, scheduler.logUniform(2_000, 20_000), this::compact);
    scheduler.sleepMillis(1, 8_000);
    process.start("supervisor", standby::supervise);
    repeat("reader", standby, 200, this::readStandby);
    repeat("intruder", standby, 500, this::writeToStandby);
    List<Thread> faults =
        List.of(
            process.start("nemesis", () -> new Nemesis(source, () -> {}, primary).run(FAULT_TIME)),
            process.start(
                "nemesis", () -> new Nemesis(standby, () -> {}, operator).run(FAULT_TIME)),
            process.start("nemesis", this::separateClusters));
    if (source.hasAuth()) {
      scheduler.sleepMillis(1, 20_000);
      AuthWorkload.enableAuth(primary);
    }
    long commitNanos = scheduler.nowNanos() + scheduler.random().nextLong(2 * FAULT_TIME.toNanos());
    while (faults.stream().anyMatch(Thread::isAlive)) {
      operate(primary, operator, scheduler.nowNanos() > commitNanos);
    }
    scheduler.timeline().print(() -> "the faults have ended");
    finish(primary, operator);
  }

  private void eventually(String failure, BooleanSupplier condition) {
    LIVENESS.check(scheduler.await(RECOVERY_TIME, condition), "%s", failure);
  }

  private void repeat(
      String name, SimulatedCluster cluster, long maxPauseMillis, Consumer<Client> action) {
    process.start(
        name,
        () -> {
          Client client = connect(cluster);
          while (true) {
            action.accept(client);
            scheduler.sleepMillis(1, maxPauseMillis);
          }
        });
  }

  private ByteString anyKey() {
    return ByteString.copyFromUtf8("k%02d".formatted(scheduler.random().nextInt(KEYS)));
  }

  private void writeToSource(Client client) {
    long lease = 1L + scheduler.random().nextInt(LEASES);
    int choice = scheduler.random().nextInt(100);
    if (choice < 8) {
      long ttlSeconds = scheduler.logUniform(2, 1_000);
      client.call(
          LeaseGrpc.getLeaseGrantMethod(),
          LeaseGrantRequest.newBuilder().setID(lease).setTTL(ttlSeconds).build());
    } else if (choice < 10) {
      client.call(
          LeaseGrpc.getLeaseRevokeMethod(), LeaseRevokeRequest.newBuilder().setID(lease).build());
    } else if (choice < 14) {
      client.call(
          KVGrpc.getDeleteRangeMethod(),
          DeleteRangeRequest.newBuilder().setKey(anyKey()).setRangeEnd(anyKey()).build());
    } else {
      ByteString value =
          ByteString.copyFromUtf8(
              scheduler.nowNanos() + ".".repeat((int) scheduler.logUniform(1, 4_000)));
      client.call(
          KVGrpc.getPutMethod(),
          PutRequest.newBuilder()
              .setKey(anyKey())
              .setValue(value)
              .setLease(choice < 30 ? lease : 0)
              .build());
    }
    checkOneWritableCluster();
  }

  private void compact(Client client) {
    long revision = Math.max(1, history.revision() - scheduler.logUniform(1, 50) + 1);
    client.call(
        KVGrpc.getCompactMethod(), CompactionRequest.newBuilder().setRevision(revision).build());
  }

  private void writeToStandby(Client client) {
    client
        .call(KVGrpc.getPutMethod(), PutRequest.newBuilder().setKey(END_KEY).build())
        .response()
        .ifPresent(
            put -> firstOwnRevision = Math.min(firstOwnRevision, put.getHeader().getRevision()));
    checkOneWritableCluster();
  }

  private void checkOneWritableCluster() {
    STANDBY.check(
        history.revision() < firstOwnRevision,
        "both clusters have created revision %s",
        firstOwnRevision);
  }

  private void readStandby(Client client) {
    client
        .call(
            KVGrpc.getRangeMethod(),
            ALL_KEYS.toBuilder().setSerializable(scheduler.chance(0.5)).build())
        .response()
        .filter(response -> response.getHeader().getRevision() <= history.revision())
        .ifPresent(response -> checkKeys(response, response.getHeader().getRevision()));
  }

  private void checkKeys(RangeResponse response, long revision) {
    List<KeyValue> expected = history.range(FIRST_KEY, END_KEY, revision);
    STANDBY.check(
        response.getKvsList().equals(expected),
        "at revision %s, the standby has %s instead of %s",
        revision,
        response,
        expected);
  }

  /// Cuts the standby off for long enough that the source can compact past it.
  private void separateClusters() {
    for (long endNanos = scheduler.nowNanos() + FAULT_TIME.toNanos();
        scheduler.nowNanos() < endNanos; ) {
      scheduler.sleepMillis(5_000, 30_000);
      scheduler.timeline().record("fault separate clusters", () -> "");
      for (SimulatedHost from : standby.memberHosts()) {
        source.memberHosts().forEach(to -> network.block(from, to));
        network.breakConnections(from, scheduler.chance(0.5) ? 1 : 0);
      }
      scheduler.sleepMillis(100, 15_000);
      network.unblockAll();
    }
  }

  private Optional<StandbyStatus> status(Client operator) {
    long sourceRevision = history.revision();
    Optional<StandbyStatus> status =
        operator
            .call(StandbyGrpc.getStatusMethod(), StandbyRequest.getDefaultInstance())
            .response()
            .map(StandbyResponse::getStatus);
    status.ifPresent(it -> check(it, sourceRevision));
    return status;
  }

  /// @param sourceRevision as of before the status was requested
  private void check(StandbyStatus status, long sourceRevision) {
    STANDBY.check(
        status.getPhase() != Phase.STOPPED, "the standby has rejected its source: %s", status);
    if (status.getPhase() == Phase.DRAINED) {
      drainedRevisions.putIfAbsent(status.getAttempt(), status.getRevision());
    }
    STANDBY.check(
        sourceRevision <= drainedRevisions.getOrDefault(status.getAttempt(), Long.MAX_VALUE),
        "the source has reached revision %s through the fence of %s",
        sourceRevision,
        status);
  }

  private void request(Client operator, Action action, StandbyStatus status) {
    lastAttempts.put(action, status.getAttempt());
    var request = PromoteRequest.newBuilder().setAction(action).setAttempt(status.getAttempt());
    if (operator.call(StandbyGrpc.getPromoteMethod(), request.build()).isOk()) {
      scheduler.timeline().record("promotion " + action, () -> "");
    }
  }

  /// Acts on a status that can be old, as two operators would.
  private void operate(Client primary, Client operator, boolean mayCommit) {
    Optional<StandbyStatus> status = status(operator);
    scheduler.sleep(scheduler.logUniform(10_000_000, 3_000_000_000L));
    if (status.isEmpty()) {
      return;
    }
    if (status.get().getPhase() == Phase.FOLLOWING) {
      if (scheduler.chance(0.15)) {
        request(operator, scheduler.chance(0.7) ? Action.FENCE : Action.VERIFY, status.get());
      }
    } else if (scheduler.chance(0.1)) {
      request(operator, Action.ABORT, status.get());
    } else if (scheduler.chance(0.2)
        && lastAttempts.getOrDefault(Action.COMMIT, -1L) < status.get().getAttempt()) {
      disarm(primary);
      scheduler.sleep(scheduler.logUniform(1_000_000, 3_000_000_000L));
      if (status.get().getPhase() == Phase.DRAINED) {
        request(operator, Action.COMMIT, status.get()); // which must not succeed
      }
    } else if (mayCommit && scheduler.chance(0.3)) {
      request(operator, Action.COMMIT, status.get());
    }
  }

  /// Lifts the fence behind the standby's back. The operator does that only before it has requested
  /// the commit, because no standby can notice it afterward.
  private void disarm(Client primary) {
    drainedRevisions.put(lastAttempts.getOrDefault(Action.FENCE, -1L), Long.MAX_VALUE);
    scheduler.timeline().record("fault disarm", () -> "");
    eventually(
        "the alarm cannot be disarmed",
        () -> {
          var active =
              primary
                  .call(MaintenanceGrpc.getAlarmMethod(), AlarmRequest.getDefaultInstance())
                  .response()
                  .map(AlarmResponse::getAlarmsList);
          for (AlarmMember alarm : active.orElse(List.of())) {
            primary.call(
                MaintenanceGrpc.getAlarmMethod(),
                AlarmRequest.newBuilder()
                    .setAction(AlarmRequest.AlarmAction.DEACTIVATE)
                    .setAlarm(alarm.getAlarm())
                    .setMemberID(alarm.getMemberID())
                    .build());
          }
          return active.filter(List::isEmpty).isPresent();
        });
  }

  private void finish(Client primary, Client operator) {
    eventually("an abort does not lift the fence", () -> isAbortedOrPromoted(primary, operator));
    eventually(
        "the standby cannot be promoted",
        () -> status(operator).filter(it -> promote(operator, it)).isPresent());
    eventually("the promoted standby accepts no write", () -> firstOwnRevision < Long.MAX_VALUE);
    long last = history.revision();
    eventually(
        "the promoted standby lacks the source's last revision",
        () -> {
          var reply =
              operator.call(
                  KVGrpc.getRangeMethod(), ALL_KEYS.toBuilder().setRevision(last).build());
          reply.response().ifPresent(response -> checkKeys(response, last));
          return reply.isOk();
        });
    scheduler.sleepMillis(15_000, 20_000); // for any request that could still lift the fence
    STANDBY.check(history.revision() == last, "the source has gone on after revision %s", last);
    STANDBY.check(
        !scheduler.timeline().counts().containsKey("the store is damaged; repairing it"),
        "a store was repaired");
  }

  private boolean isAbortedOrPromoted(Client primary, Client operator) {
    Optional<StandbyStatus> status = status(operator);
    if (status
        .filter(it -> it.getPhase() == Phase.FENCING || it.getPhase() == Phase.DRAINED)
        .isPresent()) {
      request(operator, Action.ABORT, status.orElseThrow());
    }
    return status.filter(it -> it.getPhase() == Phase.PROMOTED).isPresent()
        || primary
            .call(KVGrpc.getPutMethod(), PutRequest.newBuilder().setKey(FIRST_KEY).build())
            .isOk();
  }

  /// Does what `kvorum promote` does next, and returns whether it is done.
  private boolean promote(Client operator, StandbyStatus status) {
    switch (status.getPhase()) {
      case FOLLOWING -> request(operator, Action.FENCE, status);
      case DRAINED -> request(operator, Action.COMMIT, status);
      case FENCING -> {
        if (status.getProgress().getProblem().endsWith("abort the promotion")) {
          request(operator, Action.ABORT, status);
          scheduler.sleepMillis(5_000, 20_000);
        }
      }
      default -> {}
    }
    return status.getPhase() == Phase.PROMOTED;
  }
}
