package io.kvorum.raft.simulation;

import io.kvorum.raft.log.OfflineLog;
import io.kvorum.raft.log.UnusableLogException;
import io.kvorum.raft.recovery.HashVote;
import io.kvorum.raft.recovery.StateReplacement;
import java.io.IOException;
import java.util.List;
import java.util.random.RandomGenerator;

/// One process's attempt to replace the state of its stopped member, around the real [OfflineLog]
/// (raft-S11). Each [Stage] is an event, and the process can crash before any of them and within
/// the log's file operations.
final class Repair {
  /// How often a source polls its peers before it refuses to send its snapshot.
  private static final int CONFIRMATION_ATTEMPTS = 4;

  /// What the process does next.
  private sealed interface Stage {
    record OpenLog() implements Stage {}

    record AskPeer(OfflineLog log) implements Stage {}

    record AwaitConfirmation(OfflineLog log, Offer offer, int attempt) implements Stage {}

    record PrepareLog(OfflineLog log, Offer offer) implements Stage {}

    record InstallState(Snapshot snapshot) implements Stage {}

    record DeleteMarker() implements Stage {}

    record Over() implements Stage {}
  }

  /// @param origin the source's live state, which a snapshot from its leader can replace
  /// @param term the source's term when it took the snapshot
  record Offer(MemberProcess source, KvState origin, Snapshot snapshot, long term) {}

  private final World world;
  private final Host host;
  private final RandomGenerator random;
  private Stage stage = new Stage.OpenLog();

  Repair(World world, Host host, RandomGenerator random) {
    this.world = world;
    this.host = host;
    this.random = random;
  }

  boolean isOver() {
    return stage instanceof Stage.Over;
  }

  void step() {
    if (isOver() || !world.isSelfHealing()) {
      return;
    }
    boolean isSlow = world.shouldInject(Fault.SLOW_STREAM, random, 4);
    long meanMicros = (isSlow ? 20 : 1) * Profile.TICK_MICROS;
    world.schedule(World.exponential(random, meanMicros), new Event.ContinueRepair(this));
    try {
      stage = world.shouldInject(Fault.RECOVERY_CRASH, random, 12) ? crash() : advance();
    } catch (UnusableLogException failure) {
      stage = new Stage.Over();
      world.processes().onStartFailed(host, failure);
    } catch (IOException _) {
      world.coverage().hit(CoveragePoint.CRASH_IN_REPAIR_OF_LOG);
      stage = crash();
    }
  }

  private Stage advance() throws IOException {
    return switch (stage) {
      case Stage.OpenLog() -> openLog();
      case Stage.AskPeer(var log) -> askPeer(log);
      case Stage.AwaitConfirmation awaiting -> confirm(awaiting);
      case Stage.PrepareLog(var log, var offer) -> prepareLog(log, offer);
      case Stage.InstallState(var snapshot) -> {
        host.flushed = snapshot.state().copy();
        host.confirmedIndex = snapshot.index();
        host.snapshots.clear();
        yield new Stage.DeleteMarker();
      }
      case Stage.DeleteMarker() -> {
        host.needsRepair = false;
        world.coverage().hit(CoveragePoint.STATE_REPAIRED);
        world.schedule(0, new Event.Restart(host));
        yield new Stage.Over();
      }
      case Stage.Over() -> stage;
    };
  }

  private Stage crash() {
    if (stage instanceof Stage.InstallState) {
      world.coverage().hit(CoveragePoint.CRASH_AFTER_REPAIR_OF_LOG);
    } else if (stage instanceof Stage.DeleteMarker) {
      world.coverage().hit(CoveragePoint.CRASH_AFTER_REPAIR_OF_STATE);
    }
    world.processes().crashOffline(host);
    return new Stage.Over();
  }

  private Stage openLog() throws IOException {
    injectFileCrash(30);
    OfflineLog log = OfflineLog.open(host.files, host.identity, host.logOptions);
    world.checkers().repairs().onLogOpened(host, log.commitIndex());
    return new Stage.AskPeer(log);
  }

  /// Unlike in the server, a peer that lags behind the member offers its snapshot too.
  private Stage askPeer(OfflineLog log) {
    List<MemberProcess> running = world.running();
    if (running.isEmpty()) {
      return stage;
    }
    MemberProcess source = running.get(random.nextInt(running.size()));
    KvState state = source.state();
    if (state.hasRemoved(host.id)) {
      world.processes().decommission(host);
      return new Stage.Over();
    }
    if (state.configuration().isEmpty() || !world.repairs().canCall(host.id, source)) {
      return stage;
    }
    if (state.isAltered()) {
      world.coverage().hit(CoveragePoint.REPAIR_SOURCE_DAMAGED);
      source.hashes.isDisproved = true;
      return stage;
    }
    Offer offer = new Offer(source, state, Snapshot.of(state), source.core.currentRole().term());
    return new Stage.AwaitConfirmation(log, offer, 1);
  }

  private Stage confirm(Stage.AwaitConfirmation awaiting) {
    Offer offer = awaiting.offer();
    MemberProcess source = offer.source();
    if (!world.isReachable(host.id, source) || !source.state().equals(offer.origin())) {
      return new Stage.AskPeer(awaiting.log());
    }
    if (world.repairs().judge(source, offer.snapshot().index()) == HashVote.Verdict.CONFIRMED) {
      world.checkers().repairs().onConfirmed(source, offer.snapshot());
      return new Stage.PrepareLog(awaiting.log(), world.repairs().transfer(offer));
    }
    if (awaiting.attempt() < CONFIRMATION_ATTEMPTS) {
      return new Stage.AwaitConfirmation(awaiting.log(), offer, awaiting.attempt() + 1);
    }
    world.coverage().hit(CoveragePoint.REPAIR_SOURCE_UNCONFIRMED);
    return new Stage.AskPeer(awaiting.log());
  }

  private Stage prepareLog(OfflineLog log, Offer offer) throws IOException {
    if (world.shouldInject(Fault.STREAM_ABORT, random, 4)
        || world.shouldInject(Fault.STREAM_CORRUPTION, random, 4)) {
      return new Stage.AskPeer(log);
    }
    injectFileCrash(6);
    if (world.shouldInject(Fault.FSYNC_FAILURE, random, 8)) {
      FaultInjector.failFsync(host.files);
    }
    RepairChecker checker = world.checkers().repairs();
    checker.beforePreparing(host, offer.snapshot(), offer.term());
    StateReplacement decision = log.prepareFor(offer.snapshot().marker(), offer.term());
    checker.afterPreparing(host, offer.snapshot(), decision);
    if (decision == StateReplacement.REJECT_SNAPSHOT) {
      return new Stage.AskPeer(log);
    }
    log.close();
    host.files = host.files.afterKill(); // discards the faults that have not struck
    return new Stage.InstallState(offer.snapshot());
  }

  private void injectFileCrash(int maxSteps) {
    if (world.shouldInject(Fault.IO_CRASH, random, 4)) {
      host.files.crashAtStep(random.nextInt(1, maxSteps));
    }
  }

  @Override
  public String toString() {
    return host + " " + stage.getClass().getSimpleName();
  }
}
