package io.kvorum.raft.simulation;

import io.kvorum.raft.Input;
import io.kvorum.raft.RoleKind;
import io.kvorum.raft.log.FaultyFiles;
import io.kvorum.raft.log.FaultyFiles.Operation;
import io.kvorum.raft.membership.MemberId;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.random.RandomGenerator;

/// Injects scheduled faults. Other faults are injected inline where they occur.
final class FaultInjector {
  private final World world;
  private final RandomGenerator random;
  private final Operator operator;
  private final DataLossInjector dataLossInjector;
  private long partitionCount;

  FaultInjector(World world, RandomGenerator random) {
    this.world = world;
    this.random = random;
    this.operator = new Operator(world, random);
    this.dataLossInjector = new DataLossInjector(world, random);
  }

  /// Schedules the first fault of each type.
  void begin() {
    for (Fault fault : world.profile().faultIntervalMicros().keySet()) {
      scheduleNext(fault);
    }
  }

  private void scheduleNext(Fault fault) {
    long gap = world.profile().faultIntervalMicros().getOrDefault(fault, Long.MAX_VALUE / 1_000);
    world.schedule(1 + World.exponential(random, gap), new Event.InjectFault(fault));
  }

  void inject(Fault fault) {
    if (world.isLivenessPhase()) {
      return;
    }
    scheduleNext(fault);
    switch (fault) {
      case CLOCK_DRIFT ->
          randomHost().tickMicros =
              Math.round(Profile.TICK_MICROS * (0.5 + 1.5 * random.nextDouble()));
      case PAUSE -> pickRunningProcess().ifPresent(this::pause);
      case REPLAY -> world.network().replayOldMessage();
      case CLOG ->
          world.network().clog(randomHost().id, randomHost().id, world.nowMicros() + timeouts(3));
      case PARTITION -> partition();
      case UNREACHABLE ->
          pickRunningProcess().ifPresent(one -> reportUnreachable(one, randomHost().id));
      case KILL -> pickRunningProcess().ifPresent(this::kill);
      case POWER_LOSS ->
          pickRunningProcess().ifPresent(one -> world.processes().powerOff(one.host));
      case BLACKOUT -> world.running().forEach(one -> world.processes().powerOff(one.host));
      case EFFECT_CRASH ->
          pickRunningProcess().ifPresent(one -> one.crashAfterEffects(random.nextInt(1, 20)));
      case IO_CRASH ->
          pickRunningProcess().ifPresent(one -> one.crashAfterFileSteps(random.nextInt(1, 8)));
      case DISK_STALL -> stallDisk();
      case SHORT_WRITE ->
          pickRunningProcess()
              .ifPresent(one -> one.host.files.limitWriteSize(512 * random.nextInt(1, 4)));
      case FSYNC_FAILURE -> pickRunningProcess().ifPresent(one -> failFsync(one.host.files));
      case DISK_FULL -> pickRunningProcess().ifPresent(this::fillDisk);
      case BIT_ROT -> {
        if (world.profile().preset() == Profile.Preset.LOST_SECTORS) {
          dataLossInjector.zeroSector();
        } else {
          dataLossInjector.flipBit();
        }
      }
      case WIPE -> dataLossInjector.wipe();
      case DISK_LOSS -> {
        pickRunningProcess().ifPresent(dataLossInjector::loseDisk);
        if (random.nextInt(3) == 0) { // two at once
          pickRunningProcess().ifPresent(dataLossInjector::loseDisk);
        }
      }
      case IMPOSTOR -> world.replacements().startJoining(randomHost().name);
      case DIVERGENCE -> pickRunningProcess().ifPresent(dataLossInjector::divergeState);
      case STATE_DAMAGE -> pickRunningProcess().ifPresent(dataLossInjector::damageState);
      case MEMBERSHIP -> operator.changeMembership();
      case COMPACTION -> pickRunningProcess().ifPresent(MemberProcess::flush);
      case TRANSFER -> pickRunningProcess().ifPresent(this::transfer);
      case TICK_BURST,
          LOSS,
          DUPLICATION,
          REORDERING,
          LIMITED_LINK_CAPACITY,
          RECOVERY_CRASH,
          SLOW_STREAM,
          STREAM_ABORT,
          STREAM_CORRUPTION,
          HUGE_ENTRY,
          BATCHING,
          MAJORITY_LOSS -> {}
    }
  }

  private Host randomHost() {
    return world.hosts().get(random.nextInt(world.hosts().size()));
  }

  /// Picks a running process, choosing a leader half the time because faults there are the most
  /// disruptive.
  private Optional<MemberProcess> pickRunningProcess() {
    List<MemberProcess> running = world.running();
    if (random.nextBoolean()) {
      List<MemberProcess> leading =
          running.stream().filter(one -> one.core.currentRole().role() == RoleKind.LEADER).toList();
      running = leading.isEmpty() ? running : leading;
    }
    return running.isEmpty()
        ? Optional.empty()
        : Optional.of(running.get(random.nextInt(running.size())));
  }

  private long timeouts(int mean) {
    return World.exponential(random, mean * world.profile().electionTimeoutMicros());
  }

  private void stallDisk() {
    if (world.profile().preset() == Profile.Preset.HUNG_DISK) {
      world.checkers().hangs().inject(random);
    } else if (random.nextInt(4) == 0) {
      randomHost().stateBlockedUntilMicros = world.nowMicros() + timeouts(2);
    } else {
      randomHost().stalledUntilMicros = world.nowMicros() + timeouts(2);
    }
  }

  private void reportUnreachable(MemberProcess process, MemberId peer) {
    process.step(new Input.PeerUnreachable(peer));
    if (random.nextInt(4) == 0) {
      world.schedule(0, new Event.PeerDown(process, peer));
    }
  }

  private void pause(MemberProcess process) {
    long micros = Math.min(timeouts(random.nextInt(8) == 0 ? 20 : 2), timeouts(100));
    process.host.pausedUntilMicros = world.nowMicros() + micros;
    long timeout = world.profile().electionTimeoutMicros();
    if (process.core.currentRole().role() == RoleKind.LEADER && micros > timeout) {
      world.coverage().hit(CoveragePoint.LEADER_PAUSED_BEYOND_TIMEOUT);
    }
  }

  private void kill(MemberProcess process) {
    if (random.nextInt(4) == 0) {
      world.processes().stopCleanly(process.host);
    } else {
      world.processes().kill(process.host);
    }
  }

  /// Fails one fsync and lets the next succeed, because the kernel marks the pages clean after a
  /// failure.
  static void failFsync(FaultyFiles files) {
    files.setHook((operation, _) -> {
      if (operation == Operation.FORCE) {
        files.setHook((_, _) -> {});
        files.ignoreSubsequentSyncs();
        throw new IOException("the disk fails to force");
      }
    });
  }

  private static void failNext(MemberProcess process, Operation failing) {
    process.host.files.setHook((operation, _) -> {
      if (operation == failing) {
        throw new IOException("the disk fails to " + operation);
      }
    });
  }

  private void fillDisk(MemberProcess process) {
    process.host.files.setUsableBytes(0);
    if (random.nextBoolean()) {
      failNext(process, Operation.CREATE);
    }
  }

  private void transfer(MemberProcess process) {
    process.step(new Input.TransferLeadership(world.clients().nextToken(), randomHost().id));
  }

  private void partition() {
    if (random.nextInt(3) > 0) {
      world.network().healCuts();
    }
    List<MemberId> ids = new ArrayList<>();
    world.hosts().forEach(host -> ids.add(host.id));
    switch (random.nextInt(5)) {
      case 0 -> isolate(pickRunningProcess().map(MemberProcess::id).orElse(ids.getFirst()), ids);
      case 1 -> split(ids, ids.size() / 2);
      case 2 -> split(ids, random.nextInt(ids.size() + 1));
      case 3 -> {
        MemberId to = ids.get(random.nextInt(ids.size()));
        ids.forEach(from -> maybeCut(from, to));
      }
      default -> bridge(ids);
    }
    partitionCount++;
    world.schedule(timeouts(3) + Profile.TICK_MICROS, new Event.Heal(partitionCount));
  }

  void heal(long partitionId) {
    if (partitionId == partitionCount && !world.isLivenessPhase()) {
      world.network().healCuts();
    }
  }

  private void maybeCut(MemberId from, MemberId to) {
    if (random.nextBoolean()) {
      world.network().cut(from, to);
    }
  }

  private void cutBothDirections(MemberId one, MemberId other) {
    if (!one.equals(other)) {
      world.network().cut(one, other);
      world.network().cut(other, one);
    }
  }

  private void isolate(MemberId isolated, List<MemberId> ids) {
    ids.forEach(other -> cutBothDirections(isolated, other));
  }

  private void split(List<MemberId> ids, int firstGroup) {
    for (int i = 0; i < ids.size(); i++) {
      for (int j = i + 1; j < ids.size(); j++) {
        if ((i + partitionCount) % ids.size() < firstGroup
            != (j + partitionCount) % ids.size() < firstGroup) {
          cutBothDirections(ids.get(i), ids.get(j));
        }
      }
    }
  }

  /// Cuts the network into two groups that are connected by one member only.
  private void bridge(List<MemberId> ids) {
    int middle = random.nextInt(ids.size());
    for (int i = 0; i < ids.size(); i++) {
      for (int j = i + 1; j < ids.size(); j++) {
        if (i != middle && j != middle && (i + j) % 2 == 1) {
          cutBothDirections(ids.get(i), ids.get(j));
        }
      }
    }
  }
}
