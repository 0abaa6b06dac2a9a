package io.kvorum.chain;

import static io.kvorum.common.PortReservations.loopbackPort;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;

/// A member's name, addresses and files, which any [Program] can start.
///
/// @param directory holds its data directory and its log
/// @param extraSettings the flags of one start, by name
record Member(
    String name, Path directory, int clientPort, int peerPort, Map<String, String> extraSettings) {

  static Member create(Path parent, String name) throws IOException {
    Path directory = Files.createDirectory(parent.resolve(name));
    return new Member(name, directory, loopbackPort(), loopbackPort(), Map.of());
  }

  Member with(String setting, Object value) {
    Map<String, String> settings = new TreeMap<>(extraSettings);
    settings.put(setting, value.toString());
    return new Member(name, directory, clientPort, peerPort, settings);
  }

  Path archive() {
    return Path.of(Objects.requireNonNull(extraSettings.get("archive")));
  }

  Member withoutExtraSettings() {
    return new Member(name, directory, clientPort, peerPort, Map.of());
  }

  Path data() {
    return directory.resolve("data");
  }

  String endpoint() {
    return "127.0.0.1:" + clientPort;
  }

  String clientUrl() {
    return "http://" + endpoint();
  }

  String peerUrl() {
    return "http://127.0.0.1:" + peerPort;
  }

  /// Returns the flags that make `snapshot restore` create this member.
  List<String> restoreFlags() {
    return toFlags(identity());
  }

  List<String> flags() {
    return toFlags(settings());
  }

  Map<String, String> settings() {
    Map<String, String> settings = identity();
    settings.put("listen-client-urls", clientUrl());
    settings.put("advertise-client-urls", clientUrl());
    settings.put("listen-peer-urls", peerUrl());
    settings.put("bcrypt-cost", "4");
    settings.put("strict-reconfig-check", "false"); // it waits five seconds for a new member
    settings.put("unsafe-no-fsync", "true"); // only processes are killed, and not the machine
    settings.putAll(extraSettings);
    if (settings.containsKey("join")) {
      settings.remove("initial-cluster");
    }
    return settings;
  }

  private Map<String, String> identity() {
    return new TreeMap<>(
        Map.of(
            "name",
            name,
            "data-dir",
            data().toString(),
            "initial-advertise-peer-urls",
            peerUrl(),
            "initial-cluster",
            name + "=" + peerUrl()));
  }

  private static List<String> toFlags(Map<String, String> settings) {
    return settings.entrySet().stream()
        .map(setting -> "--" + setting.getKey() + "=" + setting.getValue())
        .toList();
  }
}
