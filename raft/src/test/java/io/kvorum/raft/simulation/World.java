package io.kvorum.raft.simulation;

import io.kvorum.raft.EntryId;
import io.kvorum.raft.Input;
import io.kvorum.raft.SnapshotMetadata;
import io.kvorum.raft.membership.ConfigChange.LeaveJoint;
import io.kvorum.raft.membership.Configuration;
import io.kvorum.raft.membership.MemberId;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.random.RandomGenerator;

/// The simulated environment for one seed: hosts, network, clients, clock and checkers. Each
/// component has its own random generator, so disabling one does not perturb the others.
final class World {
  private static final SnapshotMetadata NO_STATE =
      new SnapshotMetadata(EntryId.NONE, Configuration.EMPTY);

  private final Profile profile;
  private final EventQueue eventQueue = new EventQueue();
  private final Coverage coverage = new Coverage();
  private final List<Host> hosts = new ArrayList<>();
  private final RandomGenerator timing;
  private final RandomGenerator batching;
  private final Network network;
  private final SnapshotStreams streams;
  private final Clients clients;
  private final ProcessController processes;
  private final Replacements replacements;
  private final Repairs repairs;
  private final Checkers checkers;
  private final Configuration initialConfiguration;
  private boolean isLivenessPhase;
  private boolean isSelfHealing = true;
  private long lastFaultPhaseTerm = Long.MAX_VALUE;

  World(long seed, Profile profile, CheckMode checkMode) {
    this.profile = profile;
    SplittableRandom root = new SplittableRandom(LogImage.mix(seed, 17));
    this.timing = root.split();
    this.batching = root.split();
    this.network = new Network(this, root.split());
    this.streams = new SnapshotStreams(this, root.split());
    this.clients = new Clients(this, root.split());
    this.processes = new ProcessController(this, root.split());
    this.replacements = new Replacements(this, root.split());
    this.repairs = new Repairs(this, root.split());
    this.initialConfiguration = initialConfiguration(profile);
    this.checkers = new Checkers(this, checkMode);
    for (MemberId ignored : initialConfiguration.members()) {
      addHost(new SnapshotMetadata(new EntryId(1, 1), initialConfiguration));
    }
  }

  private static Configuration initialConfiguration(Profile profile) {
    List<MemberId> voters = new ArrayList<>();
    List<MemberId> learners = new ArrayList<>();
    for (int i = 1; i <= profile.voters() + profile.learners(); i++) {
      (i <= profile.voters() ? voters : learners).add(new MemberId(i));
    }
    return Configuration.of(voters, learners);
  }

  private Host addHost(SnapshotMetadata bootstrapMarker) {
    Host host = addHost("member-" + (hosts.size() + 1), bootstrapMarker);
    schedule(0, new Event.Restart(host));
    return host;
  }

  private Host addHost(String name, SnapshotMetadata bootstrapMarker) {
    MemberId id = new MemberId(hosts.size() + 1L);
    hosts.add(new Host(id, name, bootstrapMarker, profile.segmentBytes()));
    return hosts.getLast();
  }

  /// Adds a host whose member has no configuration yet.
  Host addEmptyHost() {
    return addHost(NO_STATE);
  }

  /// Adds an empty host that stays down until a process joins under `name`.
  Host addVacantHost(String name) {
    Host host = addHost(name, NO_STATE);
    host.isVacant = true;
    return host;
  }

  boolean canAddHost() {
    return hosts.size() < Network.MAX_HOSTS - 1;
  }

  Profile profile() {
    return profile;
  }

  Configuration initialConfiguration() {
    return initialConfiguration;
  }

  EventQueue eventQueue() {
    return eventQueue;
  }

  Coverage coverage() {
    return coverage;
  }

  Network network() {
    return network;
  }

  SnapshotStreams streams() {
    return streams;
  }

  Clients clients() {
    return clients;
  }

  ProcessController processes() {
    return processes;
  }

  Replacements replacements() {
    return replacements;
  }

  Repairs repairs() {
    return repairs;
  }

  Checkers checkers() {
    return checkers;
  }

  List<Host> hosts() {
    return Collections.unmodifiableList(hosts);
  }

  Host host(MemberId id) {
    return hosts.get((int) id.value() - 1);
  }

  List<MemberProcess> running() {
    List<MemberProcess> running = new ArrayList<>(hosts.size());
    for (Host host : hosts) {
      host.process().ifPresent(running::add);
    }
    return running;
  }

  boolean isRunning(MemberProcess process) {
    return process.host.isRunning(process);
  }

  /// Whether `peer` would answer a request from `member` now.
  boolean isReachable(MemberId member, MemberProcess peer) {
    return isRunning(peer)
        && peer.host.pausedUntilMicros <= nowMicros()
        && !network.isCut(member, peer.id())
        && !network.isCut(peer.id(), member);
  }

  /// Whether any member's log contains a change that no member has applied.
  boolean isChangePending() {
    long applied = 0;
    for (MemberProcess process : running()) {
      applied = Math.max(applied, process.state().appliedIndex());
    }
    for (Host host : hosts) {
      LogImage log = host.process().map(process -> process.issued).orElse(host.durable);
      for (long index = Math.max(applied, log.baseIndex()) + 1; index <= log.lastIndex(); index++) {
        if (log.isConfigurationAt(index)) {
          return true;
        }
      }
    }
    return false;
  }

  /// Returns the latest configuration, the active configurations of its members, and all that can
  /// follow it.
  List<Configuration> possibleConfigurations() {
    Configuration latest = checkers.memberships().latest();
    Set<Configuration> possible = new LinkedHashSet<>();
    possible.add(latest);
    for (Host host : hosts) {
      if (latest.members().contains(host.id) && !host.flushed.configuration().isEmpty()) {
        possible.add(host.flushed.configuration());
        host.process().ifPresent(process -> possible.add(process.configuration()));
      }
    }
    possible.addAll(checkers.memberships().possibleSuccessors());
    for (Configuration configuration : List.copyOf(possible)) {
      possible.add(ConfigChangeCodec.applyTo(configuration, new LeaveJoint()));
    }
    return List.copyOf(possible);
  }

  long nowMicros() {
    return eventQueue.nowMicros();
  }

  void schedule(long delayMicros, Event event) {
    eventQueue.schedule(delayMicros, event);
  }

  /// Whether fault injection has stopped.
  boolean isLivenessPhase() {
    return isLivenessPhase;
  }

  /// The highest term before the liveness phase. Leaders of later terms were elected during it.
  long lastFaultPhaseTerm() {
    return lastFaultPhaseTerm;
  }

  void stopFaults() {
    isLivenessPhase = true;
    lastFaultPhaseTerm = 0;
    for (Host host : hosts) {
      long term = host.process().map(it -> it.core.currentRole().term()).orElse(0L);
      lastFaultPhaseTerm =
          Math.max(lastFaultPhaseTerm, Math.max(term, host.durable.termAndVote().term()));
    }
    network.becomeReliable();
  }

  /// Whether members are still replaced, promoted and repaired automatically.
  boolean isSelfHealing() {
    return isSelfHealing;
  }

  void stopSelfHealing() {
    isSelfHealing = false;
  }

  /// Returns true with probability 1/`oneIn` if the fault type is enabled.
  boolean shouldInject(Fault fault, RandomGenerator random, int oneIn) {
    return profile.has(fault) && !isLivenessPhase && random.nextInt(oneIn) == 0;
  }

  /// Whether the input that was just stepped shares its drain with the next one.
  boolean shouldBatch() {
    return shouldInject(Fault.BATCHING, batching, 4);
  }

  long diskMicros(Host host) {
    long stalled = Math.max(0, host.stalledUntilMicros - nowMicros());
    if (nowMicros() < host.slowUntilMicros) {
      stalled += profile.options().election().timeoutTicks() * Profile.TICK_MICROS * 3 / 2;
    }
    return stalled + exponential(timing, isLivenessPhase ? 20 : profile.timings().diskMicros());
  }

  long applyMicros() {
    return exponential(timing, isLivenessPhase ? 20 : profile.timings().applyMicros());
  }

  long flushMicros() {
    return exponential(timing, profile.timings().flushMicros());
  }

  long checkpointMicros() {
    return exponential(timing, Profile.TICK_MICROS);
  }

  /// Notifies the sender that the connection between two hosts broke.
  void onConnectionLost(MemberId from, MemberId to) {
    host(from).process().ifPresent(process -> process.core.step(new Input.PeerUnreachable(to)));
  }

  static long exponential(RandomGenerator random, long mean) {
    return Math.round(-mean * Math.log(1.0 - random.nextDouble()));
  }
}
