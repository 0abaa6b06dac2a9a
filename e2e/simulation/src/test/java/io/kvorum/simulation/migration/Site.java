package io.kvorum.simulation.migration;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import io.kvorum.simulation.migration.Platform.Machine;
import io.kvorum.simulation.migration.Platform.Program;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// The servers that are meant to be one cluster, and what has been done to their disks.
final class Site {
  /// Exceeds the longest backoff between a member's attempts to dial a peer.
  private static final long SETTLE_MILLIS = 1_500;

  private final Platform platform;
  private final String name;
  private final Optional<Site> source;
  private final List<Server> servers;
  private final Map<String, String> kvorumSettings = new ConcurrentSkipListMap<>();
  private final Set<Server> joining = new LinkedHashSet<>();
  private final Set<Server> justDamaged = new HashSet<>();
  private final List<Damage> unrepaired = new ArrayList<>();
  private final List<Damage> undetectable = new CopyOnWriteArrayList<>();
  private Program program = Program.KVORUM;
  private boolean hasSettled;
  private boolean hasMixedDisks;
  private volatile boolean mayHaveDiverged;

  /// At that time, a disk may have lost everything but the kept keys.
  private record Damage(Server server, long timeMillis, Set<String> kept) {}

  /// @param source the cluster that this one is a standby of
  Site(Platform platform, String name, int size, Optional<Site> source) {
    this.platform = platform;
    this.name = name;
    this.source = source;
    this.servers =
        platform.addMachines(name, size).stream().map(it -> new Server(platform, it)).toList();
    if (source.isPresent()) {
      set("standby-of", source.get().join(Machine::sourceUrl));
      set("standby-user", Server.ROOT);
    }
    if (size > 1 && platform.chance(0.3)) {
      set("auto-replace", "true");
      set("join-user", Server.ROOT);
    }
  }

  Optional<Site> source() {
    return source;
  }

  /// Returns this site, its source, and so on.
  Stream<Site> lineage() {
    return Stream.concat(Stream.of(this), source.stream().flatMap(Site::lineage));
  }

  List<Server> servers() {
    return servers;
  }

  /// Returns a random server, which is running if any is.
  Server anyServer() {
    return platform.shuffled(servers).stream()
        .filter(Server::isRunning)
        .findFirst()
        .orElse(servers.getFirst());
  }

  /// Returns a comma-separated list with one value for each machine.
  String join(Function<Machine, String> value) {
    return servers.stream().map(Server::machine).map(value).collect(Collectors.joining(","));
  }

  String initialCluster() {
    return join(machine -> machine.name() + "=" + machine.peerUrl());
  }

  /// Adds a setting to all later starts of Kvorum.
  void set(String setting, String value) {
    kvorumSettings.put(setting, value);
  }

  boolean isSet(String setting) {
    return kvorumSettings.containsKey(setting);
  }

  /// Returns what the operator means to run.
  Program program() {
    return program;
  }

  void setProgram(Program next) {
    program = next;
  }

  /// Makes `server` use `--join` until the site has settled.
  void useJoin(Server server) {
    joining.add(server);
  }

  void start(Server server) {
    start(server, program, Map.of());
  }

  /// Starts a server unless it is running.
  void start(Server server, Program kind, Map<String, String> extraSettings) {
    if (server.isRunning()) {
      return;
    }
    hasMixedDisks |= !justDamaged.isEmpty() && justDamaged.size() < servers.size();
    justDamaged.clear();
    if (hasMixedDisks && kind == Program.ETCD && platform.hasRealEtcd()) {
      mayHaveDiverged = true;
    }
    Map<String, String> settings = new TreeMap<>(extraSettings);
    if (kind == Program.KVORUM) {
      settings.putAll(kvorumSettings);
    } else if (unrepaired.stream().anyMatch(damage -> damage.server().equals(server))) {
      undetectable.addAll(unrepaired); // etcd trusts any disk
    }
    if (kind == Program.KVORUM && joining.contains(server)) {
      settings.put("join", join(Machine::clientUrl));
      settings.put("join-user", Server.ROOT);
    } else {
      settings.put("initial-cluster", initialCluster());
    }
    server.start(kind, settings);
  }

  void startAll() {
    platform.shuffled(servers).forEach(this::start);
  }

  void stopAll() {
    platform.shuffled(servers).forEach(Server::stop);
  }

  /// Ends the faults, and returns whether all members have then served clients together.
  @CanIgnoreReturnValue
  boolean settle(long timeoutMillis) {
    platform.heal();
    startAll();
    if (!awaitServing(servers, timeoutMillis)) {
      return false;
    }
    platform.sleep(servers.size() > 1 ? SETTLE_MILLIS : 1);
    servers.forEach(Server::onSettled);
    unrepaired.clear();
    joining.clear();
    hasSettled = true;
    return true;
  }

  @CanIgnoreReturnValue
  boolean awaitServing(List<Server> expected, long timeoutMillis) {
    long startMillis = platform.nowMillis();
    return platform.await(
            timeoutMillis,
            () ->
                expected.stream().allMatch(it -> it.hasServedSince(startMillis) || !it.isRunning()))
        && expected.stream().allMatch(Server::isRunning);
  }

  void wipe(Server server) {
    platform.record("wipe", server.toString());
    server.wipe();
    onDamage(server, Set.of(), hasSettled);
  }

  /// Records that a disk has lost data. The cluster must survive that if the peers can tell, and
  /// their own disks are intact.
  void onDamage(Server server, Set<String> kept, boolean isEvident) {
    justDamaged.add(server);
    unrepaired.add(new Damage(server, platform.nowMillis(), kept));
    if (!isEvident
        || servers.size() == 1
        || unrepaired.stream().anyMatch(damage -> !damage.server().equals(server))) {
      undetectable.addAll(unrepaired);
    }
  }

  /// Returns whether faults may have destroyed, or undetectably rolled back, a write's copies.
  boolean mayHaveLost(String key, long sentMillis) {
    return undetectable.stream()
        .anyMatch(damage -> damage.timeMillis() >= sentMillis && !damage.kept().contains(key));
  }

  /// Returns whether etcd has run after only some of its disks were damaged. Its members can then
  /// serve different histories side by side.
  boolean mayHaveDiverged() {
    return mayHaveDiverged;
  }

  /// Like [#mayHaveLost], for any change of that time.
  boolean isDamagedSince(long millis) {
    return undetectable.stream().anyMatch(damage -> damage.timeMillis() >= millis);
  }

  @Override
  public String toString() {
    return name;
  }
}
