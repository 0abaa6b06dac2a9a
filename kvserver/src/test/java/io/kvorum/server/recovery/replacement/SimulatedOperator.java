package io.kvorum.server.recovery.replacement;

import io.kvorum.raft.EntryId;
import io.kvorum.raft.membership.MemberId;
import io.kvorum.raft.recovery.Incarnation;
import io.kvorum.replica.proto.storage.Member;
import io.kvorum.replica.proto.storage.Membership;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Does anything to any number of members, without looking at their state.
final class SimulatedOperator {
  enum Action {
    KILL,
    PARTITION,
    COMPACT,
    WIPE,
    REATTACH,
    MISPLACE,
    SNAPSHOT_VOLUME,
    ROLL_BACK,
    CLONE,
    RESTORE,
    FORCE,
    ADD_MEMBER,
    CORRUPT_LOG,
    CORRUPT_STORE,
    DIVERGE
  }

  private record Volume(SimulatedServer origin, SimulatedDisk disk) {}

  private final LifecycleSimulation world;
  private final List<Volume> detached = new ArrayList<>();
  private final List<Volume> snapshots = new ArrayList<>();
  private long backup;

  SimulatedOperator(LifecycleSimulation world) {
    this.world = world;
  }

  void act(Action action) {
    List<SimulatedServer> targets = new ArrayList<>(world.site(0));
    Collections.shuffle(targets, world.random);
    SimulatedDisk source = targets.getLast().disk;
    if (source != null && world.random.nextInt(3) == 0) {
      backup = source.state().writes();
    }
    for (SimulatedServer server :
        targets.subList(
            0, world.random.nextBoolean() ? 1 : 1 + world.random.nextInt(targets.size()))) {
      act(action, server);
      world.trace(server, action);
    }
  }

  private void act(Action action, SimulatedServer server) {
    Optional<SimulatedDisk> disk = Optional.ofNullable(server.disk);
    switch (action) {
      case KILL -> server.kill();
      case PARTITION -> server.isPartitioned = !server.isPartitioned;
      case COMPACT -> disk.ifPresent(it -> it.compactedIndex = it.applied.index());
      case WIPE -> attach(server, null);
      case REATTACH -> take(detached, server::equals).ifPresent(it -> attach(server, it));
      case MISPLACE -> take(detached, origin -> true).ifPresent(it -> attach(server, it));
      case SNAPSHOT_VOLUME -> {
        disk.ifPresent(it -> snapshots.add(new Volume(server, it.copy())));
        if (world.random.nextBoolean()) {
          server.restart(); // it was stopped for the copy
        }
      }
      case ROLL_BACK -> take(snapshots, server::equals).ifPresent(it -> attach(server, it));
      case CLONE ->
          disk.ifPresent(it -> {
            SimulatedServer clone = world.server(1, server.name);
            attach(clone, it.copy());
            clone.isUp = true;
          });
      case RESTORE ->
          attach(
              server,
              world.newDisk(
                  world.initialId(server),
                  new SimulatedLog(
                      new EntryId(1, 2), ~backup, world.bootstrapLog.state.membership(), backup)));
      case FORCE ->
          disk.filter(it -> it.log.index() > 1 && !it.needsRepair)
              .ifPresent(it -> force(server, it));
      case ADD_MEMBER -> add(server);
      case CORRUPT_LOG ->
          disk.ifPresent(it -> {
            it.isFaulted = true;
            it.isStale = true;
            server.kill();
          });
      case CORRUPT_STORE ->
          disk.ifPresent(it -> {
            it.isFaulted = true;
            it.needsRepair = true;
            server.kill();
          });
      case DIVERGE ->
          disk.ifPresent(it -> {
            it.isFaulted = true;
            it.divergence = world.random.nextLong() | 1;
          });
    }
  }

  private Optional<SimulatedDisk> take(List<Volume> volumes, Predicate<SimulatedServer> isOrigin) {
    Collections.shuffle(volumes, world.random);
    Optional<Volume> found =
        volumes.stream().filter(volume -> isOrigin.test(volume.origin())).findFirst();
    found.ifPresent(volumes::remove);
    return found.map(Volume::disk);
  }

  private void attach(SimulatedServer server, @Nullable SimulatedDisk disk) {
    if (server.disk != null) {
      detached.add(new Volume(world.server(0, server.name), server.disk));
    }
    server.kill();
    server.disk = disk;
    if (disk != null) {
      world.oracles.onAttach(disk, server.site);
    }
  }

  private void force(SimulatedServer server, SimulatedDisk disk) {
    long id = world.nextNumber();
    disk.log =
        disk.log.append(
            ++disk.term,
            new SimulatedLog.Command(
                id,
                state -> {
                  Membership.Builder alone =
                      Membership.newBuilder()
                          .addMembers(
                              Member.newBuilder()
                                  .setId(disk.id().value())
                                  .addPeerUrls(server.name));
                  Stream.concat(
                          state.membership().getRemovedList().stream(),
                          state.membership().getMembersList().stream().map(Member::getId))
                      .filter(other -> other != disk.id().value())
                      .forEach(alone::addRemoved);
                  return state.withMembership(alone).withIncarnation(Incarnation.forced(id));
                }));
    disk.applied = disk.log;
    disk.isStale = false;
    world.oracles.onCommit(disk.log, server.site);
    server.open(disk);
  }

  private void add(SimulatedServer server) {
    long id = world.nextNumber();
    world
        .replicas()
        .filter(SimulatedReplica::canReconfigure)
        .filter(leader ->
            leader.disk.state().membership().getMembersList().stream()
                .noneMatch(member -> member.getPeerUrls(0).equals(server.name)))
        .findFirst()
        .ifPresent(leader ->
            leader.propose(state ->
                state.add(
                    Member.newBuilder().setId(id).addPeerUrls(server.name).setLearner(true))));
  }

  /// Follows the remedy for CORRUPT: removes a voter that cannot be started, or else a wrong one,
  /// or else disarms the alarm.
  void resolveAlarm(SimulatedReplica leader) {
    if (leader.canReconfigure() && leader.disk.state().hasAlarm()) {
      Set<MemberId> voters = leader.disk.applied.voters;
      List<SimulatedDisk> running =
          world
              .replicas()
              .map(replica -> replica.disk)
              .filter(disk -> disk.state().incarnation().matches(leader.disk.state().incarnation()))
              .toList();
      Stream<MemberId> down =
          voters.stream().filter(id -> running.stream().noneMatch(disk -> disk.id().equals(id)));
      Stream<MemberId> wrong =
          running.stream().filter(disk -> disk.divergence != 0).map(SimulatedDisk::id);
      Stream.concat(down, wrong)
          .filter(id -> voters.contains(id) && voters.size() > 1)
          .findFirst()
          .ifPresentOrElse(
              id -> leader.propose(state -> state.remove(id)),
              () -> leader.propose(state -> state.withAlarm(false)));
    }
  }
}
