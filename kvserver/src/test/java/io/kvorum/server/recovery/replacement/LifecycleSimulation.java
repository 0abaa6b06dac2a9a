package io.kvorum.server.recovery.replacement;

import io.kvorum.raft.EntryId;
import io.kvorum.raft.membership.MemberId;
import io.kvorum.raft.recovery.Incarnation;
import io.kvorum.replica.data.StoreIdentity;
import io.kvorum.replica.proto.storage.Membership;
import io.kvorum.server.recovery.replacement.SimulatedOperator.Action;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// One run of the lifecycle simulator: three or five [SimulatedServer]s, a [SimulatedOperator], and
/// the [LifecycleOracles]. The seed determines everything.
final class LifecycleSimulation {
  private static final int ACTIONS = 16;
  private static final int RECOVERY_SECONDS = 200;

  /// A rule of decision 20 that a run can turn off, to show that the oracles notice.
  enum Fix {
    INCARNATIONS,
    CONFIRMING_PEERS,
    FORK_DETECTION,
    APPLIED_BY_PEERS,
    BOOT_IDS,
    ABSTENTION
  }

  /// What is counted. The last six are the undetectable cases.
  enum Event {
    WRITE,
    SNAPSHOT,
    REPAIR,
    QUARANTINE,
    ALARM,

    MAJORITY_SERVED,
    UNDETECTABLE_ROLLBACK,
    CLONED_QUORUM,
    RETURNED_CLONE,
    UNDETECTABLE_DIVERGENCE,
    UNANIMOUS_DIVERGENCE,
    UNDECIDED_DISPUTE
  }

  final SplittableRandom random;
  final List<SimulatedServer> servers = new ArrayList<>();
  final LifecycleOracles oracles = new LifecycleOracles(this);
  final SimulatedLog bootstrapLog;
  final boolean hasAutoReplace;
  long nowSeconds;

  private final SimulatedOperator operator = new SimulatedOperator(this);
  private final Set<Fix> reverted;
  private final Map<Event, Long> counts;
  private final int size;
  private @Nullable Consumer<String> timeline;
  private long lastNumber = 0x100;
  private int writes;
  private boolean isCalm;

  LifecycleSimulation(long seed, Set<Fix> reverted, Map<Event, Long> counts) {
    this.random = new SplittableRandom(seed);
    this.reverted = reverted;
    this.counts = counts;
    this.size = random.nextInt(4) == 0 ? 5 : 3;
    this.hasAutoReplace = random.nextBoolean();
    for (int i = 0; i < 2 * size; i++) {
      servers.add(new SimulatedServer(this, "n" + (i % size + 1), i / size));
    }
    Membership.Builder initial = Membership.newBuilder();
    site(0)
        .forEach(server ->
            initial.addMembersBuilder().setId(initialId(server).value()).addPeerUrls(server.name));
    this.bootstrapLog = new SimulatedLog(new EntryId(1, 1), 0, initial.build(), 0);
  }

  LifecycleSimulation withTimeline(Consumer<String> lines) {
    timeline = lines;
    return this;
  }

  /// Runs with a random subset of `actions`.
  ///
  /// @throws LifecycleOracles.Violation at the first violation
  void run(Set<Action> actions) {
    List<Action> enabled = new ArrayList<>(actions);
    enabled.removeIf(action -> action != Action.KILL && random.nextBoolean());
    site(0).forEach(server -> server.isUp = true);
    elapse(5 + random.nextInt(15));
    for (int i = 0; i < ACTIONS; i++) {
      operator.act(enabled.get(random.nextInt(enabled.size())));
      site(0).forEach(server -> server.isUp |= random.nextInt(3) != 0);
      elapse(random.nextBoolean() ? random.nextInt(3) : random.nextInt(20));
    }
    checkRecovery();
  }

  private void elapse(int seconds) {
    for (long end = nowSeconds + seconds; nowSeconds < end; nowSeconds++) {
      for (SimulatedServer server : servers) {
        if (server.isUp && random.nextInt(4) != 0) {
          oracles.checkKeepsWrites(server::step);
          oracles.checkKeepsWrites(() -> maybeWrite(server));
        }
      }
    }
  }

  private void maybeWrite(SimulatedServer server) {
    if (server.replica != null
        && server.replica.isLeader()
        && !isCalm
        && writes < Long.SIZE - 1
        && random.nextInt(3) == 0) {
      server.replica.write(1L << writes++);
    }
  }

  private void checkRecovery() {
    isCalm = true;
    site(1).forEach(SimulatedServer::kill);
    for (SimulatedServer server : site(0)) {
      server.isUp = true;
      server.isPartitioned = false;
      trace(server, "is left in peace");
    }
    elapse(5);
    for (long cluster : oracles.clustersThatMustServe()) {
      for (int second = 0; oracles.clustersThatMustServe().contains(cluster); second++) {
        if (replicas()
            .anyMatch(replica -> replica.disk.state().cluster() == cluster && replica.write(0))) {
          count(Event.MAJORITY_SERVED);
          break;
        }

        if (second == RECOVERY_SECONDS) {
          if (oracles.isDisputeUndecided(cluster)) {
            count(Event.UNDECIDED_DISPUTE);
            break;
          }
          throw new LifecycleOracles.Violation(
              2, "cluster " + cluster + " does not serve: " + site(0));
        }
        replicas().forEach(operator::resolveAlarm);
        elapse(1);
      }
    }
  }

  Stream<SimulatedReplica> replicas() {
    return site(0).stream().flatMap(server -> Stream.ofNullable(server.replica));
  }

  List<SimulatedServer> site(int site) {
    return servers.subList(site * size, (site + 1) * size);
  }

  SimulatedServer server(int site, String name) {
    return servers.get(site * size + name.charAt(1) - '1');
  }

  /// Like a real one, it depends only on the flags.
  MemberId initialId(SimulatedServer server) {
    return new MemberId(servers.indexOf(server) % size + 1L);
  }

  SimulatedDisk newDisk(MemberId member, SimulatedLog log) {
    return new SimulatedDisk(
        new StoreIdentity(0xc1, member, new UUID(0, nextNumber()), StoreIdentity.State.MEMBER),
        log);
  }

  Incarnation incarnationOf(SimulatedDisk disk) {
    return isReverted(Fix.INCARNATIONS) ? new Incarnation(0, 1) : disk.state().incarnation();
  }

  boolean isReverted(Fix fix) {
    return reverted.contains(fix);
  }

  /// Whether a message or a connection takes longer than this step.
  boolean isDelayed() {
    return !isCalm && random.nextInt(6) == 0;
  }

  long nextNumber() {
    return ++lastNumber;
  }

  void count(Event event) {
    counts.merge(event, 1L, Long::sum);
    trace("", event);
  }

  void trace(Object subject, Object event) {
    if (timeline != null) {
      timeline.accept(nowSeconds + " s: " + subject + " " + event);
    }
  }
}
