package io.kvorum.server.recovery.replacement;

import static java.util.Objects.requireNonNull;

import io.kvorum.raft.EntryId;
import io.kvorum.raft.membership.MemberId;
import io.kvorum.raft.recovery.Incarnation;
import io.kvorum.raft.recovery.TermHistory.Position;
import io.kvorum.replica.proto.peer.PeerReport;
import io.kvorum.replica.proto.storage.Member;
import io.kvorum.server.recovery.replacement.LifecycleSimulation.Fix;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/// A machine that runs a server. With `--auto-replace`, it carries out the decisions of the real
/// [StartupPolicy].
final class SimulatedServer {
  private static final Duration ELECTION_TIMEOUT = Duration.ofSeconds(1);

  private final LifecycleSimulation world;
  final String name;

  /// URLs lead only to machines of the same site, so another site can run clones.
  final int site;

  boolean isUp;
  boolean isPartitioned;
  @Nullable SimulatedDisk disk;

  /// Null until the directory has been opened.
  @Nullable SimulatedReplica replica;

  private @Nullable StartupDecision deferral;
  private long deferredSinceSeconds;

  SimulatedServer(LifecycleSimulation world, String name, int site) {
    this.world = world;
    this.name = name;
    this.site = site;
  }

  void kill() {
    isUp = false;
    restart();
  }

  void restart() {
    replica = null;
    deferral = null;
  }

  boolean reaches(SimulatedServer other) {
    return other.isUp && site == other.site && isPartitioned == other.isPartitioned;
  }

  void step() {
    SimulatedReplica running = replica;
    if (running == null) {
      if (isUp && !world.hasAutoReplace) {
        startWithoutAutoReplace();
      } else if (isUp) {
        ClusterView view = poll();
        act(StartupPolicy.decide(local(), view, ELECTION_TIMEOUT), view);
      }
    } else if (world.hasAutoReplace
        && running.isRejected
        && StartupPolicy.shouldStop(local(), poll(), ELECTION_TIMEOUT)) {
      world.trace(this, "stops, because it is stale");
      restart();
    } else {
      running.step();
    }
  }

  /// Follows `Bootstrapper`. A server that exits is started again in the next step.
  private void startWithoutAutoReplace() {
    if (disk != null) {
      if (!disk.isStale) {
        open(disk);
      }
      return;
    }
    ClusterView view = poll();
    MemberId initialId = world.initialId(this);
    Optional<Member> listed =
        view.latest().stream()
            .flatMap(report -> report.getMembership().getMembersList().stream())
            .filter(member -> member.getPeerUrls(0).equals(name))
            .findFirst();
    if (listed.filter(member -> member.getClientUrlsCount() > 0).isPresent()) {
      world.trace(this, "exits, because it has already been bootstrapped");
    } else if (listed.isEmpty() || listed.get().getId() == initialId.value()) {
      open(world.newDisk(initialId, world.bootstrapLog));
    } else {
      open(
          world.newDisk(
              new MemberId(listed.get().getId()),
              new SimulatedLog(EntryId.NONE, 0, view.latest().orElseThrow().getMembership(), 0)));
    }
  }

  private StartingMember local() {
    if (disk == null) {
      return new StartingMember(
          name,
          List.of(name),
          new StartingMember.Empty(StartingMember.Origin.NEW_CLUSTER),
          Incarnation.NONE,
          () -> Position.NONE);
    }
    StartingMember.Directory directory =
        disk.isStale
            ? new StartingMember.Stale(Optional.of(disk.identity))
            : new StartingMember.Usable(
                disk.identity, disk.boot, replica == null && disk.applied.voters.size() > 1);
    Position lastCommitted =
        replica == null && !world.isReverted(Fix.FORK_DETECTION)
            ? disk.lastCommitted()
            : Position.NONE;
    return new StartingMember(
        name, List.of(name), directory, world.incarnationOf(disk), () -> lastCommitted);
  }

  private ClusterView poll() {
    List<List<String>> seeds = new ArrayList<>();
    NavigableMap<String, PeerReport> reports = new TreeMap<>();
    for (SimulatedServer server : world.site(site)) {
      if (!server.equals(this)) {
        seeds.add(List.of(server.name));
      }
      if (reaches(server)) {
        reports.put(server.name, server.report());
      }
    }
    return new ClusterView(seeds, reports, /* isContacted= */ false);
  }

  private PeerReport report() {
    PeerReport.Builder report = PeerReport.newBuilder();
    SimulatedDisk own = disk;
    if (own == null || own.isStale) {
      return report.setState(own == null ? PeerReport.State.EMPTY : PeerReport.State.STALE).build();
    }
    Incarnation incarnation = world.incarnationOf(own);
    report
        .setClusterId(own.identity.clusterId())
        .setMemberId(own.id().value())
        .setIncarnationOrigin(incarnation.origin())
        .setIncarnationId(incarnation.id());
    own.knownPeers.forEach((member, known) ->
        report
            .addKnownPeersBuilder()
            .setMemberId(member.value())
            .setStoreUuid(known.storeUuid().toString())
            .setBootEpoch(known.boot().epoch())
            .setBootId(known.boot().id()));
    if (replica == null || own.needsRepair) {
      return report.setState(PeerReport.State.CHECKING).build();
    }
    return report
        .setState(PeerReport.State.RUNNING)
        .setLeaderId(replica.leader == null ? 0 : replica.leader.disk.id().value())
        .setAppliedIndex(own.applied.index())
        .setTermStarts(own.applied.history.encodeStarts())
        .setMembership(own.state().membership())
        .build();
  }

  private void act(StartupDecision decision, ClusterView view) {
    world.trace(this, decision);
    switch (decision) {
      case StartupDecision.Open() -> open(requireNonNull(disk));
      case StartupDecision.MarkRolledBack() -> requireNonNull(disk).isStale = true;
      case StartupDecision.Quarantine() -> {
        world.oracles.onQuarantine(requireNonNull(disk));
        disk = null;
      }
      case StartupDecision.CreateCluster() ->
          open(world.newDisk(world.initialId(this), world.bootstrapLog));
      case StartupDecision.TakeOver(var member) -> {
        PeerReport cluster = view.relevantTo(local()).latest().orElseThrow();
        boolean isInitial = cluster.getAppliedIndex() <= 1 && member.equals(world.initialId(this));
        open(
            world.newDisk(
                member,
                isInitial
                    ? world.bootstrapLog
                    : new SimulatedLog(EntryId.NONE, 0, cluster.getMembership(), 0)));
      }
      case StartupDecision.Replace(var member) ->
          requestReplacement(member, view.relevantTo(local()));
      case StartupDecision.Defer(_, var delay, var then) -> {
        if (!decision.equals(deferral)) {
          deferral = decision;
          deferredSinceSeconds = world.nowSeconds;
        } else if (world.nowSeconds - deferredSinceSeconds >= delay.toSeconds()) {
          act(then, view);
        }
      }
      case StartupDecision.Fail _ -> restart();
      case StartupDecision.Wait _, StartupDecision.Join _ -> {}
    }
  }

  private void requestReplacement(MemberId member, ClusterView view) {
    for (SimulatedServer server : world.site(site)) {
      if (view.reports().containsKey(server.name)
          && server.replica != null
          && server.replica.replace(member, name)
          && disk != null) {
        world.oracles.onDiscard(disk, "has itself replaced");
      }
    }
  }

  void open(SimulatedDisk opened) {
    long number = world.nextNumber();
    opened.beginBoot(number, world.isReverted(Fix.BOOT_IDS) ? 0 : number);
    disk = opened;
    isUp = true;
    replica = new SimulatedReplica(world, this, opened);
    world.oracles.onOpen(opened, site);
  }

  @Override
  public String toString() {
    return name + "@" + site + " " + (disk == null ? "[empty]" : disk);
  }
}
