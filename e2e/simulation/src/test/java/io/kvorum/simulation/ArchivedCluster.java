package io.kvorum.simulation;

import static io.kvorum.simulation.check.Violation.Guarantee.ARCHIVE;
import static java.util.Objects.requireNonNull;

import io.kvorum.admin.client.AdminClient;
import io.kvorum.archive.ArchiveException;
import io.kvorum.archive.Timeline;
import io.kvorum.client.core.Get;
import io.kvorum.proto.health.Finding;
import io.kvorum.simulation.machine.SimulatedDisk;
import io.kvorum.simulation.migration.Platform;
import io.kvorum.simulation.migration.Server;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/// A cluster that writes to a [SimulatedArchive], with a client that holds `doctor` to its word.
final class ArchivedCluster {
  private static final Pattern TIMELINE = Pattern.compile("timeline (\\S+) of");
  private static final Pattern LAG = Pattern.compile("would lose (\\d+) second");

  private final SimulatedPlatform platform;
  private final SimulatedArchive archive;
  private final ArchiveChecker checker;
  private final List<Server> servers;
  private final Map<Server, Map<String, String>> settings = new HashMap<>();
  private final NavigableMap<Long, Integer> keyCountByMillis = new TreeMap<>();
  private boolean isQuiet;
  private long trueMillis; // when doctor was last not known to be wrong
  private long verifiedMillis;
  private String verifiedTimeline = "";

  ArchivedCluster(
      SimulatedPlatform platform, int size, SimulatedArchive archive, ArchiveChecker checker) {
    this.platform = platform;
    this.archive = archive;
    this.checker = checker;
    this.servers =
        platform.addMachines("n", size).stream().map(it -> new Server(platform, it)).toList();
    platform.nodes().forEach(node -> node.setArchives(archive));
    servers.forEach(server ->
        settings.put(
            server,
            new TreeMap<>(Map.of("initial-cluster", initialCluster(), "force-bootstrap", "true"))));
  }

  SimulatedPlatform platform() {
    return platform;
  }

  List<Server> servers() {
    return servers;
  }

  String initialCluster() {
    return servers.stream()
        .map(it -> it + "=" + it.machine().peerUrl())
        .collect(Collectors.joining(","));
  }

  /// Returns the settings of a server, which can be changed while it is stopped.
  Map<String, String> settings(Server server) {
    return requireNonNull(settings.get(server));
  }

  void setQuiet(boolean quiet) {
    isQuiet = quiet;
  }

  /// Returns when a green `doctor` was last found to be right.
  long verifiedMillis() {
    return verifiedMillis;
  }

  /// Returns the timeline that `doctor` named when it was last found to be right.
  String verifiedTimeline() {
    return verifiedTimeline;
  }

  void start() {
    servers.stream()
        .filter(it -> !it.isRunning())
        .forEach(it -> it.start(Platform.Program.KVORUM, settings(it)));
  }

  List<SimulatedDisk> copyDisks() {
    return platform.nodes().stream().map(node -> node.host().disk().copy()).toList();
  }

  void restartOn(List<SimulatedDisk> disks) {
    servers.forEach(Server::kill);
    keyCountByMillis.clear();
    for (int i = 0; i < disks.size(); i++) {
      platform.nodes().get(i).host().mount(disks.get(i).copy());
    }
    start();
  }

  /// Writes a key, or changes something that has no revision.
  void write() {
    Server server = platform.anyOf(servers);
    if (isQuiet) {
      return;
    } else if (platform.chance(0.1)) {
      server.call(client -> client.lease().grant(Duration.ofSeconds(10)));
    } else if (platform.chance(0.05)) {
      read(server).ifPresent(keys -> server.call(client -> client.kv().compact(keys.size() + 1L)));
    } else {
      server.call(client -> client.kv().put(checker.newKey(), ""));
    }
  }

  private Optional<NavigableMap<Long, String>> read(Server server) {
    return server
        .call(client -> client.kv().get(Get.prefix("w")))
        .map(response -> {
          NavigableMap<Long, String> keys = new TreeMap<>();
          response
              .getKvsList()
              .forEach(kv -> keys.put(kv.getModRevision(), kv.getKey().toStringUtf8()));
          checker.onServed(keys);
          keyCountByMillis.put(platform.nowMillis(), keys.size());
          return keys;
        });
  }

  /// Fails once `doctor` has been green and wrong for longer than a writer needs to notice.
  void checkDoctor() {
    long askedMillis = platform.nowMillis();
    Server server = platform.anyOf(servers);
    List<Finding> findings =
        server.call(client -> new AdminClient(client).doctor()).stream()
            .flatMap(report -> report.getFindingsList().stream())
            .filter(it -> it.getCheck().equals("backup"))
            .filter(it -> !it.getMessage().startsWith("The archive is not encrypted"))
            .toList();
    Optional<String> error =
        findings.stream()
            .findFirst() // the most severe
            .filter(it -> it.getSeverity().compareTo(Finding.Severity.WARNING) < 0)
            .filter(_ -> settings.values().stream().anyMatch(it -> !"".equals(it.get("archive"))))
            .flatMap(green -> findError(server, green.getMessage(), askedMillis));
    platform.record(
        "doctor", findings.stream().map(Finding::getMessage).toList() + " " + error.orElse(""));
    if (error.isEmpty()) {
      trueMillis = platform.nowMillis();
    }
    ARCHIVE.check(
        askedMillis - trueMillis < ArchiveChecker.MAX_NOTICE_MILLIS,
        "doctor is green, but %s",
        error.orElse(""));
  }

  /// Restores the latest point with nothing but the current key, and compares it with the cluster.
  private Optional<String> findError(Server server, String message, long askedMillis) {
    String name = TIMELINE.matcher(message).results().map(it -> it.group(1)).findFirst().orElse("");
    long lagSeconds =
        LAG.matcher(message)
            .results()
            .mapToLong(it -> Long.parseLong(it.group(1)))
            .findFirst()
            .orElse(0);
    NavigableMap<Long, String> restored;
    try {
      Timeline timeline =
          archive.timelines().stream()
              .filter(it -> it.fullName().equals(name))
              .findFirst()
              .orElseThrow(
                  () -> new ArchiveException("the timeline '" + name + "' does not exist"));
      restored =
          archive.restore(
              timeline,
              timeline.endOf(timeline.lastRevision()),
              settings(server).getOrDefault("archive-recipients", ""));
    } catch (IOException e) {
      return Optional.of("a restore fails: " + e.getMessage());
    }
    Optional<NavigableMap<Long, String>> actual = read(server);
    var promised = keyCountByMillis.floorEntry(askedMillis - 1_000 * (lagSeconds + 2));
    if (actual.isEmpty()) {
      return Optional.empty();
    } else if (!actual.get().headMap(restored.size() + 1L, true).equals(restored)) {
      return Optional.of(name + " has another cluster's history");
    } else if (promised != null && restored.size() < promised.getValue()) {
      return Optional.of(name + " is further behind than it says");
    }
    platform.record("verified a green archive", name);
    verifiedMillis = askedMillis;
    verifiedTimeline = name;
    if (platform.chance(0.3)) {
      platform.fork(
          () -> ArchiveSimulation.unchecked(() -> checker.checkSurvives(restored, askedMillis)));
    }
    return Optional.empty();
  }
}
