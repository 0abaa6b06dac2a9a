package io.kvorum.raft.simulation;

import io.kvorum.common.InvariantViolationException;
import io.kvorum.raft.Input;
import io.kvorum.raft.LogRolledBackException;
import io.kvorum.raft.RaftRecoveryException;
import io.kvorum.raft.membership.MemberId;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.random.RandomGenerator;

/// Runs one scenario: a fault phase, a healing phase in which lost and damaged members must
/// recover, and a liveness phase in which the group must converge.
///
/// Each event is a step of one member or a change in the environment. Invariants are checked after
/// every event.
final class Simulation {
  private final Scenario scenario;
  private final World world;
  private final Trace trace;
  private final FaultInjector faults;
  private final RandomGenerator random;

  private Simulation(Scenario scenario, int traceLength) {
    this.scenario = scenario;
    this.world = new World(scenario.worldSeed(), scenario.profile(), scenario.checkMode());
    this.trace = new Trace(traceLength);
    SplittableRandom root = new SplittableRandom(~scenario.worldSeed());
    this.faults = new FaultInjector(world, root.split());
    this.random = root.split();
  }

  static Outcome run(Scenario scenario) {
    return run(scenario, 200);
  }

  /// @param traceLength number of events that the report contains
  static Outcome run(Scenario scenario, int traceLength) {
    return new Simulation(scenario, traceLength).run();
  }

  private Outcome run() {
    Optional<Outcome.Failure> failure = Optional.empty();
    try {
      runFaultPhase();
      runHealingPhase();
      runLivenessPhase();
    } catch (SimulationFailureException broken) {
      failure = Optional.of(new Outcome.Failure(broken.invariant(), broken));
    } catch (InvariantViolationException | LogRolledBackException broken) {
      failure = Optional.of(new Outcome.Failure("P", broken));
    } catch (RaftRecoveryException refused) {
      failure = Optional.of(new Outcome.Failure("RC", refused));
    } catch (RuntimeException broken) {
      failure = Optional.of(new Outcome.Failure("exception", broken));
    }
    return new Outcome(
        scenario, trace.events(), trace.hash(), world.coverage(), failure, describeHosts());
  }

  private void runFaultPhase() {
    faults.begin();
    world.schedule(Profile.TICK_MICROS, new Event.ClientAction());
    while (trace.events() < scenario.steps()) {
      next();
    }
  }

  private void runHealingPhase() {
    if (world.profile().replacesMembers() || world.profile().repairsMembers()) {
      HealingPhase healingPhase = new HealingPhase(world);
      healingPhase.begin();
      while (!healingPhase.isFinished()) {
        next();
      }
    }
    world.stopSelfHealing();
  }

  private void runLivenessPhase() {
    LivenessPhase livenessPhase = new LivenessPhase(world, random);
    if (!livenessPhase.begin()) {
      return;
    }
    while (!livenessPhase.isFinished()) {
      next();
    }
  }

  private void next() {
    Event event = world.eventQueue().next();
    trace.event(world.nowMicros(), event);
    try {
      execute(event);
    } catch (MemberProcess.ProcessDiedException died) {
      world.processes().onDied(died.process);
    }
  }

  private void execute(Event event) {
    switch (event) {
      case Event.ProcessEvent processEvent -> {
        MemberProcess process = processEvent.process();
        if (world.isRunning(process) && !deferIfPaused(process.host, event)) {
          execute(process, processEvent);
          trace.outcome(process);
        }
      }
      case Event.Deliver deliver -> deliver(deliver);
      case Event.StreamEnd(var stream) -> {
        if (!deferIfPaused(world.host(stream.offer().to()), event)) {
          world.streams().complete(stream);
        }
      }
      case Event.Restart(var host) -> world.processes().start(host);
      case Event.Join(var name) -> world.replacements().join(name);
      case Event.RequestReplacement(var target) -> world.replacements().onRequest(target);
      case Event.ContinueRepair(var repair) -> repair.step();
      case Event.Resume(var host) -> resume(host);
      case Event.ClientAction _ -> {
        if (!world.isLivenessPhase()) {
          world.schedule(
              World.exponential(random, world.profile().timings().clientMicros()), event);
          world.clients().sendRandomRequest();
        }
      }
      case Event.InjectFault(var fault) -> faults.inject(fault);
      case Event.Heal(var cut) -> faults.heal(cut);
    }
  }

  /// Defers the events of a paused member until it resumes.
  private boolean deferIfPaused(Host host, Event event) {
    long left = host.pausedUntilMicros - world.nowMicros();
    if (left <= 0) {
      return false;
    }
    if (host.deferredEvents.isEmpty()) {
      world.schedule(left, new Event.Resume(host));
    }
    host.deferredEvents.addLast(event);
    return true;
  }

  private void resume(Host host) {
    long left = host.pausedUntilMicros - world.nowMicros();
    if (left > 0) {
      world.schedule(left, new Event.Resume(host));
      return;
    }
    host.deferredEvents.forEach(event -> world.schedule(0, event));
    host.deferredEvents.clear();
  }

  private void execute(MemberProcess process, Event.ProcessEvent event) {
    switch (event) {
      case Event.Tick _ -> tick(process);
      case Event.WriteCompleted _ -> process.completeWrite();
      case Event.Apply _ -> process.apply(random.nextInt(1, 32));
      case Event.Flush _ -> {
        world.schedule(world.flushMicros(), event);
        process.flush();
      }
      case Event.ReadLog(_, var read) -> process.readLog(read);
      case Event.PeerDown(_, var peer) -> onPeerDown(process, peer);
      case Event.PeerConnected(_, var peer) -> process.step(new Input.PeerConnected(peer));
      case Event.VerifyState _ -> world.repairs().verify(process);
      case Event.CheckPromotion _ -> world.replacements().checkPromotion(process);
      case Event.ProposeReplacement(_, var target) -> world.replacements().propose(process, target);
      case Event.TakeCheckpoint(_, var wanted) -> process.takeCheckpoint(wanted);
    }
  }

  private void onPeerDown(MemberProcess process, MemberId peer) {
    if (process.core.currentRole().leader().filter(peer::equals).isPresent()) {
      world
          .coverage()
          .hit(
              world.host(peer).process().isPresent()
                  ? CoveragePoint.LEADER_FALSELY_REPORTED_DOWN
                  : CoveragePoint.LEADER_REPORTED_DOWN);
    }
    process.step(new Input.PeerDown(peer));
  }

  private void tick(MemberProcess process) {
    Host host = process.host;
    world.schedule(host.tickMicros, new Event.Tick(process));
    long missed = (world.nowMicros() - process.lastTickMicros) / host.tickMicros;
    process.lastTickMicros = world.nowMicros();
    if (missed > 2 && !world.isLivenessPhase() && world.profile().has(Fault.TICK_BURST)) {
      for (long i = 0; i < Math.min(missed, 100); i++) {
        process.step(new Input.Tick());
      }
    }
    process.step(new Input.Tick());
    if (process.canExit()) {
      world.processes().retire(host);
    }
  }

  private void deliver(Event.Deliver event) {
    Host host = world.host(event.envelope().to());
    if (host.process().isPresent() && deferIfPaused(host, event)) {
      return;
    }
    if (world.network().onArrival(event.envelope(), event.sentMicros())
        && host.process().isPresent()
        && !host.process().get().state().hasRemoved(event.envelope().from())) {
      MemberProcess process = host.process().get();
      process.contacts.onHeard(event.envelope().from(), world.nowMicros());
      process.step(new Input.Received(event.envelope()));
      trace.outcome(process);
    }
  }

  private String describeHosts() {
    StringBuilder text = new StringBuilder("world: ");
    Profile profile = world.profile();
    text.append(profile.options()).append('\n').append(profile.timings());
    text.append(" segments of ").append(profile.segmentBytes()).append(" bytes, faults ");
    text.append(profile.faultIntervalMicros().keySet()).append('\n');
    trace.appendTo(text);
    for (Host host : world.hosts()) {
      text.append(line(host)).append('\n');
    }
    return text.toString();
  }

  private static String line(Host host) {
    String log =
        "%s, durable %s to %s commit %d, flushed %s%s"
            .formatted(
                host.name,
                host.durable.termAndVote(),
                host.durable.last(),
                host.durable.commitIndex(),
                host.flushed.applied(),
                host.flushed.isCorrect() ? "" : " (damaged)");
    return host.process()
        .map(process ->
            "%s %s last %d commit %d applied %d in %s; %s"
                .formatted(
                    process,
                    process.core.currentRole(),
                    process.core.lastIndex(),
                    process.core.commitIndex(),
                    process.state().appliedIndex(),
                    process.configuration(),
                    log))
        .orElse("%s %s; %s".formatted(host, whyDown(host), log));
  }

  private static String whyDown(Host host) {
    if (host.isLost || host.isRetired) {
      return host.isLost ? "lost" : "gone";
    }
    return host.isVacant ? "vacant" : host.needsRepair ? "in repair" : "down";
  }
}
