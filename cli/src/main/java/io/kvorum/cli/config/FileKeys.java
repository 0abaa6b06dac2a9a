package io.kvorum.cli.config;

import static java.util.Map.entry;

import io.kvorum.server.config.Setting;
import io.kvorum.server.config.Settings;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/// Where each setting belongs in a [ConfigFile]. A path is the keys that lead to a value, in
/// lowercase and joined with dots.
final class FileKeys {
  private static final String CLIENT = "client-transport-security";
  private static final String PEER = "peer-transport-security";
  private static final String DISCOVERY = "discovery-config.client";

  /// The paths of the nested mappings.
  private static final Set<String> SECTIONS =
      Set.of(
          CLIENT,
          PEER,
          "socket-options",
          "discovery-config",
          DISCOVERY,
          DISCOVERY + ".secure",
          DISCOVERY + ".auth");

  /// The flag for each nested key.
  private static final Map<String, String> NESTED_KEYS =
      Map.ofEntries(
          entry(CLIENT + ".cert-file", "cert-file"),
          entry(CLIENT + ".key-file", "key-file"),
          entry(CLIENT + ".client-cert-file", "client-cert-file"),
          entry(CLIENT + ".client-key-file", "client-key-file"),
          entry(CLIENT + ".client-cert-auth", "client-cert-auth"),
          entry(CLIENT + ".trusted-ca-file", "trusted-ca-file"),
          entry(CLIENT + ".auto-tls", "auto-tls"),
          entry(CLIENT + ".allowed-cn", "client-cert-allowed-cn"),
          entry(CLIENT + ".allowed-hostname", "client-cert-allowed-hostname"),
          entry(CLIENT + ".crl-file", "client-crl-file"),
          entry(PEER + ".cert-file", "peer-cert-file"),
          entry(PEER + ".key-file", "peer-key-file"),
          entry(PEER + ".client-cert-file", "peer-client-cert-file"),
          entry(PEER + ".client-key-file", "peer-client-key-file"),
          entry(PEER + ".client-cert-auth", "peer-client-cert-auth"),
          entry(PEER + ".trusted-ca-file", "peer-trusted-ca-file"),
          entry(PEER + ".auto-tls", "peer-auto-tls"),
          entry(PEER + ".skip-client-san-verification", "peer-skip-client-san-verification"),
          entry(PEER + ".crl-file", "peer-crl-file"),
          entry(PEER + ".allowed-cn", "peer-cert-allowed-cn"),
          entry(PEER + ".allowed-hostname", "peer-cert-allowed-hostname"),
          entry("socket-options.reuse-port", "socket-reuse-port"),
          entry("socket-options.reuse-address", "socket-reuse-address"),
          entry("discovery-config.token", "discovery-token"),
          entry(DISCOVERY + ".endpoints", "discovery-endpoints"),
          entry(DISCOVERY + ".dial-timeout", "discovery-dial-timeout"),
          entry(DISCOVERY + ".request-timeout", "discovery-request-timeout"),
          entry(DISCOVERY + ".keepalive-time", "discovery-keepalive-time"),
          entry(DISCOVERY + ".keepalive-timeout", "discovery-keepalive-timeout"),
          entry(DISCOVERY + ".secure.cert", "discovery-cert"),
          entry(DISCOVERY + ".secure.key", "discovery-key"),
          entry(DISCOVERY + ".secure.cacert", "discovery-cacert"),
          entry(DISCOVERY + ".secure.insecure-transport", "discovery-insecure-transport"),
          entry(
              DISCOVERY + ".secure.insecure-skip-tls-verify", "discovery-insecure-skip-tls-verify"),
          entry(DISCOVERY + ".auth.username", "discovery-user"),
          entry(DISCOVERY + ".auth.password", "discovery-password"));

  /// Flags that etcd does not read from the file. Old sample files set some of them.
  private static final Set<String> COMMAND_LINE_ONLY =
      Set.of(
          "config-file",
          "version",
          "discovery-fallback",
          "raft-read-timeout",
          "raft-write-timeout");

  /// Keys that etcd honors and Kvorum does not. Most are the names of Go fields, which etcd's
  /// parser exposes although they are not documented.
  private static final Set<String> UNSUPPORTED_KEYS =
      Set.of(
          "listenpeerurls",
          "listenclienturls",
          "listenclienthttpurls",
          "listenmetricsurls",
          "advertisepeerurls",
          "advertiseclienturls",
          "clienttlsinfo",
          "peertlsinfo",
          "hostwhitelist",
          "serverfeaturegate",
          "grpc-additional-server-options",
          DISCOVERY + ".secure.server-name",
          DISCOVERY + ".auth.token");

  /// For each name that a user might write for a setting or a section, the paths that it can mean.
  private static final NavigableMap<String, NavigableSet<String>> PATHS_BY_NAME = pathsByName();

  private static final Spelling SPELLING = new Spelling(PATHS_BY_NAME.keySet());

  private FileKeys() {}

  static boolean isSection(String path) {
    return SECTIONS.contains(path);
  }

  static boolean isUnsupported(String path) {
    return UNSUPPORTED_KEYS.contains(path);
  }

  /// Returns the setting that a value at `path` sets.
  static Optional<Setting<?>> settingAt(String path) {
    return NESTED_KEYS.containsKey(path)
        ? ProgramSettings.TABLE.find(NESTED_KEYS.get(path))
        : ProgramSettings.TABLE.find(path).filter(FileKeys::isTopLevel);
  }

  /// Returns the paths of the settings or sections that `key` names, perhaps misspelled. A key such
  /// as `cert-file` can mean several, unless one of them is in `section`.
  static List<String> findMeant(String section, String key) {
    List<String> paths =
        SPELLING.findMeant(key).map(PATHS_BY_NAME::get).map(List::copyOf).orElse(List.of());
    List<String> inSection =
        paths.stream().filter(it -> !section.isEmpty() && it.startsWith(section)).toList();
    return inSection.isEmpty() ? paths : inSection;
  }

  /// Returns `key` with the prefix that the flags of `section` have.
  static String flagNameOf(String section, String key) {
    return section.startsWith(PEER) && !key.startsWith("peer-") ? "peer-" + key : key;
  }

  private static boolean isTopLevel(Setting<?> flag) {
    // etcd's file has no key for revocation lists, so both places are Kvorum's own.
    boolean isOwn = Settings.isKvorumSpecific(flag) || flag.name().endsWith("-crl-file");
    return !Settings.isRemovedFromEtcd(flag)
        && !COMMAND_LINE_ONLY.contains(flag.name())
        && (isOwn || !NESTED_KEYS.containsValue(flag.name()));
  }

  private static NavigableMap<String, NavigableSet<String>> pathsByName() {
    NavigableMap<String, NavigableSet<String>> paths = new TreeMap<>();
    NavigableSet<String> all = new TreeSet<>(SECTIONS);
    all.addAll(NESTED_KEYS.keySet());
    ProgramSettings.TABLE.all().stream()
        .filter(FileKeys::isTopLevel)
        .forEach(flag -> all.add(flag.name()));
    for (String path : all) {
      List<String> flagNames =
          settingAt(path)
              .map(flag -> List.of(flag.name(), Environment.variableOf(flag)))
              .orElse(List.of());
      for (List<String> names :
          List.of(List.of(path, path.substring(path.lastIndexOf('.') + 1)), flagNames)) {
        names.forEach(name -> paths.computeIfAbsent(name, _ -> new TreeSet<>()).add(path));
      }
    }
    return paths;
  }
}
