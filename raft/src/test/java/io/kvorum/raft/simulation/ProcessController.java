package io.kvorum.raft.simulation;

import io.kvorum.raft.InitialState;
import io.kvorum.raft.RaftCore;
import io.kvorum.raft.log.FaultyFiles;
import io.kvorum.raft.log.FaultyFiles.Operation;
import io.kvorum.raft.log.OpenedLog;
import io.kvorum.raft.log.SegmentedLog;
import io.kvorum.raft.log.UnusableLogException;
import io.kvorum.raft.log.UnusableLogException.Reason;
import io.kvorum.raft.node.AppliedState;
import io.kvorum.raft.node.InitialStateLoader;
import java.io.IOException;
import java.util.SplittableRandom;
import java.util.random.RandomGenerator;

/// Stops and crashes processes, and restarts them through the real recovery path.
final class ProcessController {
  private final World world;
  private final RandomGenerator random;

  ProcessController(World world, RandomGenerator random) {
    this.world = world;
    this.random = random;
  }

  /// Handles a process that died mid-step.
  void onDied(MemberProcess process) {
    if (world.isRunning(process)) {
      if (losesPower()) {
        powerOff(process.host);
      } else {
        kill(process.host);
      }
    }
  }

  private boolean losesPower() {
    return world.profile().has(Fault.POWER_LOSS) && random.nextBoolean();
  }

  /// Kills the process. The page cache survives.
  void kill(Host host) {
    tearPendingWrite(host);
    host.files = host.files.afterKill();
    takeDown(host);
  }

  /// Simulates a power loss, discarding unsynced data.
  void powerOff(Host host) {
    tearPendingWrite(host);
    host.files = host.files.afterPowerLoss(random);
    takeDown(host);
  }

  private void tearPendingWrite(Host host) {
    if (random.nextBoolean()) {
      host.process().ifPresent(process -> process.tearWrite(random.nextInt(1, 8)));
    }
  }

  private void takeDown(Host host) {
    host.clearProcess();
    notifyPeers(host);
    long ticks = random.nextInt(4) == 0 ? 60 : 4;
    world.schedule(World.exponential(random, ticks * Profile.TICK_MICROS), new Event.Restart(host));
  }

  /// The kernel closes the process's connections and refuses new ones. Peers do not always notice,
  /// since a powered-off machine sends nothing.
  private void notifyPeers(Host downHost) {
    if (world.profile().has(Fault.UNREACHABLE) && !world.isLivenessPhase()) {
      for (MemberProcess process : world.running()) {
        if (random.nextBoolean()) {
          long micros = World.exponential(random, world.profile().timings().networkMicros());
          world.schedule(micros, new Event.PeerDown(process, downHost.id));
        }
      }
    }
  }

  void stopCleanly(Host host) {
    if (host.process().isPresent() && host.process().get().stopCleanly()) {
      world.coverage().hit(CoveragePoint.RESTARTED_AFTER_CLEAN_STOP);
      host.files = host.files.afterKill();
      takeDown(host);
    }
  }

  /// Permanently stops a removed member.
  void retire(Host host) {
    host.isRetired = true;
    host.files.crash();
    host.clearProcess();
    world.coverage().hit(CoveragePoint.REMOVED_MEMBER_STOPPED);
    world.replacements().onDirectoryUnusable(host);
  }

  /// Permanently takes a host out of service.
  void decommission(Host host) {
    host.files.crash();
    host.clearProcess();
    host.isLost = true;
    world.replacements().onDirectoryUnusable(host);
  }

  /// Ends all faults of a host, and starts it if it is down.
  void restore(Host host) {
    host.pausedUntilMicros = 0;
    world.schedule(0, new Event.Resume(host));
    host.stalledUntilMicros = 0;
    host.slowUntilMicros = 0;
    host.stateBlockedUntilMicros = 0;
    host.tickMicros = Profile.TICK_MICROS;
    FaultyFiles files = host.files;
    files.setUsableBytes(Long.MAX_VALUE);
    files.crashAtStep(Long.MAX_VALUE / 2);
    files.setHook((_, _) -> {});
    host.process().ifPresent(process -> process.crashAfterEffects(Long.MAX_VALUE));
    start(host);
  }

  void start(Host host) {
    if (host.isLost || host.isRetired || host.isVacant || host.process().isPresent()) {
      return;
    }
    if (host.needsRepair) {
      world.repairs().resume(host);
      return;
    }
    host.incarnations++;
    host.files.setHook(this::onRecoveryOperation);
    if (world.shouldInject(Fault.RECOVERY_CRASH, random, 4)) {
      host.files.crashAtStep(random.nextInt(1, 30));
    }
    try {
      run(host, open(host));
    } catch (FaultyFiles.CrashedException _) {
      world.coverage().hit(CoveragePoint.CRASH_IN_RECOVERY);
      crashOffline(host);
    } catch (UnusableLogException failure) {
      onStartFailed(host, failure);
    } catch (IOException e) {
      throw new IllegalStateException(host + " cannot open its log", e);
    }
  }

  /// Crashes a host that has no Raft node running.
  void crashOffline(Host host) {
    host.files = losesPower() ? host.files.afterPowerLoss(random) : host.files.afterKill();
    takeDown(host);
  }

  private void onRecoveryOperation(Operation operation, String name) {
    if (operation == Operation.CREATE && name.startsWith("rewrite")) {
      world.coverage().hit(CoveragePoint.UNSYNCED_TAIL_REWRITTEN);
    } else if (operation == Operation.CREATE && name.startsWith("torn-")) {
      world.coverage().hit(CoveragePoint.TORN_TAIL_TRUNCATED);
    }
  }

  void onStartFailed(Host host, UnusableLogException failure) {
    SimulationFailureException.check(
        host.isCorrupted, "raft-W10", "%s refuses a healthy log: %s", host, failure);
    world
        .coverage()
        .hit(
            failure.reason() == Reason.MISSING
                ? CoveragePoint.WIPED_LOG_REJECTED
                : CoveragePoint.CORRUPT_LOG_REJECTED);
    decommission(host);
  }

  /// Opens the log. If it starts beyond the state machine's applied index, a crash interrupted a
  /// snapshot install, which is redone from the oldest matching snapshot.
  private OpenedLog open(Host host) throws IOException {
    UnusableLogException gap;
    try {
      return open(host, host.flushed.appliedIndex());
    } catch (UnusableLogException failure) {
      if (failure.reason() != Reason.GAP) {
        throw failure;
      }
      gap = failure;
    }
    for (Snapshot snapshot : host.snapshots.tailMap(host.flushed.appliedIndex(), false).values()) {
      try {
        OpenedLog openedLog = open(host, snapshot.index());
        host.flushed = snapshot.state().copy();
        world.coverage().hit(CoveragePoint.SNAPSHOT_REDONE_AFTER_CRASH);
        return openedLog;
      } catch (UnusableLogException failure) {
        gap.addSuppressed(failure);
      }
    }
    throw gap;
  }

  private static OpenedLog open(Host host, long storeAppliedIndex) throws IOException {
    return SegmentedLog.open(host.files, host.identity, host.logOptions, () -> storeAppliedIndex);
  }

  private void connect(MemberProcess started) {
    for (MemberProcess other : world.running()) {
      if (other != started) {
        long micros = World.exponential(random, world.profile().timings().networkMicros());
        world.schedule(micros, new Event.PeerConnected(started, other.host.id));
        world.schedule(micros, new Event.PeerConnected(other, started.host.id));
      }
    }
  }

  private void run(Host host, OpenedLog openedLog) {
    SimulationFailureException.check(
        !host.hasLostSector,
        "raft-W10",
        "%s takes the loss of a synced sector for an interrupted write",
        host);
    KvState state = host.flushed.copy();
    InitialState start =
        InitialStateLoader.load(
            openedLog.log(),
            openedLog.recoveredLog(),
            new AppliedState(state.applied(), state.configuration()));
    world.checkers().onRecovered(host, openedLog.recoveredLog(), start);
    RaftCore core =
        new RaftCore(
            host.id,
            world.profile().options(),
            start,
            new SplittableRandom(LogImage.mix(random.nextLong(), host.id.value())));
    MemberProcess process = new MemberProcess(world, host, core, openedLog.log(), state);
    host.setProcess(process);
    world.checkers().onStarted(process);
    world.schedule(random.nextLong(host.tickMicros), new Event.Tick(process));
    world.schedule(world.flushMicros(), new Event.Flush(process));
    world.replacements().onStarted(process);
    world.repairs().onStarted(process);
    connect(process);
    try {
      process.processReady();
    } catch (MemberProcess.ProcessDiedException died) {
      onDied(died.process);
    }
  }
}
