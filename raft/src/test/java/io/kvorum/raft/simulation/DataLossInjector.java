package io.kvorum.raft.simulation;

import io.kvorum.raft.log.FaultyFiles;
import io.kvorum.raft.log.SectorLossInjector;
import io.kvorum.raft.membership.Configuration;
import io.kvorum.raft.membership.MemberId;
import io.kvorum.raft.quorum.Quorum;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/// Injects the loss of logs and damage to states. A quorum is left intact, except under
/// [Fault#MAJORITY_LOSS].
final class DataLossInjector {
  private final World world;
  private final RandomGenerator random;

  DataLossInjector(World world, RandomGenerator random) {
    this.world = world;
    this.random = random;
  }

  /// Stops a member and flips a bit in its log.
  void flipBit() {
    Host host = pickVictim();
    if (host == null) {
      return;
    }
    world.processes().powerOff(host);
    host.isCorrupted = true;
    try {
      List<String> segments = new ArrayList<>();
      for (String name : host.files.list()) {
        if (name.endsWith(".segment")) {
          segments.add(name);
        }
      }
      byte[] bytes = host.files.contents(segments.get(random.nextInt(segments.size())));
      bytes[random.nextInt(bytes.length)] ^= (byte) (1 << random.nextInt(8));
    } catch (IOException e) {
      throw new IllegalStateException(e);
    }
  }

  /// Stops a member and zeros a synced sector of its log.
  void zeroSector() {
    Host host = pickVictim();
    if (host == null) {
      return;
    }
    world.processes().powerOff(host);
    try {
      host.hasLostSector = SectorLossInjector.inject(host.files, random);
      host.isCorrupted = host.hasLostSector;
    } catch (IOException e) {
      throw new IllegalStateException(e);
    }
  }

  /// Deletes the log directory but keeps the state machine's.
  void wipe() {
    Host host = pickVictim();
    if (host != null) {
      world.processes().powerOff(host);
      host.isCorrupted = true;
      host.files = new FaultyFiles();
    }
  }

  /// Takes away a member's whole data directory.
  void loseDisk(MemberProcess process) {
    if (world.canAddHost() && mayStrike(process.host)) {
      world.processes().powerOff(process.host);
      world.processes().decommission(process.host);
    }
  }

  /// Makes a member's state differ, in a way in which no other has.
  void divergeState(MemberProcess process) {
    if (process.host.isHealthy() && mayStrike(process.host)) {
      process.state().diverge(random.nextLong() | 1);
      process.hashes.onApplied(process.state()); // as if its last entry had been misapplied
      world.checkers().repairs().onStateChanged(process);
    }
  }

  /// Alters a member's stored state. Half the time, a checksum reveals that at once.
  void damageState(MemberProcess process) {
    if (mayStrike(process.host)) {
      process.state().alter();
      process.host.flushed.alter();
      if (random.nextBoolean()) {
        world.repairs().onDamageFound(process);
      }
    }
  }

  private boolean mayStrike(Host host) {
    return !host.isCorrupted
        && (world.shouldInject(Fault.MAJORITY_LOSS, random, 8) || isSafeToLose(host.id));
  }

  /// Returns a host whose loss leaves a quorum of every current and possible configuration.
  private @Nullable Host pickVictim() {
    Host host = world.hosts().get(random.nextInt(world.hosts().size()));
    return host.process().isPresent() && !host.isCorrupted && isSafeToLose(host.id) ? host : null;
  }

  private boolean isSafeToLose(MemberId candidate) {
    if (world.isChangePending()) {
      return false;
    }
    List<Configuration> configurations = new ArrayList<>();
    configurations.add(world.checkers().memberships().latest());
    for (Host host : world.hosts()) {
      configurations.add(host.flushed.configuration());
    }
    for (Configuration configuration : configurations) {
      if (!configuration.isEmpty()
          && !Quorum.of(configuration)
              .hasQuorum(member -> !member.equals(candidate) && !isImpaired(world.host(member)))) {
        return false;
      }
    }
    return true;
  }

  private static boolean isImpaired(Host host) {
    return !host.isRetired && !host.isHealthy();
  }
}
