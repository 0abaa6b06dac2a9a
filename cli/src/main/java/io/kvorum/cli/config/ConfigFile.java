package io.kvorum.cli.config;

import static io.kvorum.server.member.config.Settings.ADVERTISE_CLIENT_URLS;
import static io.kvorum.server.member.config.Settings.SELF_SIGNED_CERT_VALIDITY;
import static java.util.Map.entry;

import io.kvorum.cli.config.YamlReader.Mapping;
import io.kvorum.cli.config.YamlReader.Node;
import io.kvorum.cli.config.YamlReader.Scalar;
import io.kvorum.cli.config.YamlReader.Sequence;
import io.kvorum.common.ErrorMessages;
import io.kvorum.server.member.config.GoDuration;
import io.kvorum.server.member.config.Setting;
import io.kvorum.server.member.config.SettingValues;
import io.kvorum.server.member.config.Settings;
import java.io.IOException;
import java.io.InputStream;
import java.math.BigInteger;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.snakeyaml.engine.v2.exceptions.YamlEngineException;

/// Reads an etcd configuration file in YAML or JSON. A key that etcd honors either takes effect or
/// fails startup, and a key that etcd ignores is ignored with a warning.
///
/// Keys are case-insensitive. Most are flag names, but some settings live in nested mappings and
/// are ignored at the top level. Durations are integer nanoseconds.
final class ConfigFile {
  private static final int MAX_BYTES = 1 << 20;

  /// Bounds the work and the warnings that aliases can multiply a small file into.
  private static final int MAX_VALUES = 10_000;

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

  /// Besides URL lists, the flags for which an empty string in the file means the default.
  private static final Set<String> DEFAULT_IF_EMPTY =
      Set.of("cors", "host-whitelist", "initial-cluster-state");

  private final List<Notice> notices;
  private final SettingValues values = new SettingValues(ProgramSettings.TABLE);
  private int valueCount;

  private ConfigFile(List<Notice> notices) {

    this.notices = notices;
  }

  /// @param notices collects a warning for everything that is ignored
  static SettingValues read(Path path, List<Notice> notices) throws InvalidFlagException {
    try (InputStream input = Files.newInputStream(path)) {
      byte[] yaml = input.readNBytes(MAX_BYTES + 1);
      if (yaml.length > MAX_BYTES) {
        throw loadError(path, "file is larger than 1 MiB");
      }
      return new ConfigFile(notices).read(new YamlReader(yaml));
    } catch (IOException | YamlEngineException e) {
      throw loadError(path, ErrorMessages.of(e).lines().findFirst().orElse("unreadable"));
    }
  }

  private SettingValues read(YamlReader reader) throws InvalidFlagException {
    Node root = reader.readDocument();
    if (root instanceof Mapping mapping) {
      addAll("", mapping);
    } else if (!isNull(root)) {
      throw new YamlEngineException("the top-level element must be a mapping");
    }
    if (reader.hasMoreContent()) {
      notices.add(Notice.warn("ignoring all but the first document in the configuration file"));
    }
    // Unlike on the command line, these have defaults whatever else is set.
    if (!values.isSet(ADVERTISE_CLIENT_URLS)) {
      values.set(ADVERTISE_CLIENT_URLS.name(), ADVERTISE_CLIENT_URLS.defaultValue());
    }
    if (values.get(SELF_SIGNED_CERT_VALIDITY) == 0) {
      values.unset(SELF_SIGNED_CERT_VALIDITY);
    }
    return values;
  }

  private static InvalidFlagException loadError(Path path, String error) {
    return InvalidFlagException.of(
        Notice.fatal(
            "failed to load the configuration file",
            Notice.field("path", path.toString()),
            Notice.field("error", error)));
  }

  private void addAll(String prefix, Mapping mapping) throws InvalidFlagException {
    count(mapping.entries().size());
    for (Map.Entry<String, Node> entry : mapping.entries().entrySet()) {
      // Go's case folding equates the long s with `s`. A dot in a key does not denote nesting.
      String key = entry.getKey().toLowerCase(Locale.ROOT).replace('\u017f', 's');
      if (key.contains(".")) {
        warnIgnored(prefix + key, "unknown key");
      } else if (!isNull(entry.getValue())) {
        add(prefix + key, entry.getValue());
      }
    }
  }

  private void add(String path, Node value) throws InvalidFlagException {
    if (SECTIONS.contains(path)) {
      if (!(value instanceof Mapping mapping)) {
        throw invalid(path, "must be a mapping");
      }
      addAll(path + ".", mapping);
    } else if (NESTED_KEYS.containsKey(path)) {
      set(path, flag(NESTED_KEYS.get(path)), value);
    } else if (UNSUPPORTED_KEYS.contains(path)) {
      if (!isEmpty(value)) {
        throw invalid(path, "is not supported");
      }
    } else {
      Optional<String> reason = reasonToIgnore(path);
      if (reason.isPresent()) {
        warnIgnored(path, reason.get());
      } else {
        set(path, flag(path), value);
      }
    }
  }

  private Optional<String> reasonToIgnore(String key) {
    Optional<Setting<?>> flag = ProgramSettings.TABLE.find(key);
    if (flag.isEmpty()) {
      return Optional.of("unknown key");
    }
    if (Settings.isRemovedFromEtcd(flag.get())) {
      return Optional.of("obsolete key from earlier etcd releases");
    }
    if (COMMAND_LINE_ONLY.contains(key)) {
      return Optional.of("only valid as a flag");
    }
    // etcd's file has no key for revocation lists, so both places are Kvorum's own.
    if (Settings.isKvorumSpecific(flag.get()) || key.endsWith("-crl-file")) {
      return Optional.empty();
    }
    return NESTED_KEYS.entrySet().stream()
        .filter(nested -> nested.getValue().equals(key))
        .map(nested -> "use " + nested.getKey())
        .findAny();
  }

  private void warnIgnored(String path, String reason) {
    notices.add(
        Notice.warn(
            "ignoring key in the configuration file",
            Notice.field("key", path.substring(0, Math.min(path.length(), 200))),
            Notice.field("reason", reason)));
  }

  private void set(String path, Setting<?> flag, Node value) throws InvalidFlagException {
    List<String> items = value instanceof Sequence sequence ? toStrings(path, sequence) : List.of();
    String text =
        switch (value) {
          case Scalar scalar -> toFlagValue(path, flag, scalar);
          case Sequence _ -> String.join(",", items);
          case Mapping _ -> throw invalid(path, "must not be a mapping");
        };
    if (text.isEmpty()
        && (flag.syntax() == Setting.Syntax.URLS || DEFAULT_IF_EMPTY.contains(flag.name()))) {
      values.unset(flag);
      return;
    }
    Optional<String> error = flag.checkSyntax(text);
    if (error.isPresent()) {
      throw invalid(path, error.get());
    }
    if (value instanceof Sequence) {
      values.set(flag.name(), items);
    } else {
      values.set(flag.name(), text);
    }
  }

  private static String toFlagValue(String path, Setting<?> flag, Scalar scalar)
      throws InvalidFlagException {
    if (flag.name().contains("-allowed-") && scalar.text().replace(',', ' ').isBlank()) {
      throw invalid(path, "must be a list of names");
    }
    return switch (flag.syntax()) {
      case TEXT, URLS -> scalar.text();
      case BOOL -> scalar.asBoolean().map(String::valueOf).orElse(scalar.text());
      case INT, UINT, UINT32 -> scalar.asInteger().map(BigInteger::toString).orElse(scalar.text());
      case DURATION ->
          scalar
              .asInteger()
              .filter(nanos -> nanos.bitLength() < Long.SIZE)
              .map(nanos -> GoDuration.format(Duration.ofNanos(nanos.longValue())))
              .orElseThrow(() -> invalid(path, "durations must be given as integer nanoseconds"));
    };
  }

  private List<String> toStrings(String path, Sequence sequence) throws InvalidFlagException {
    count(sequence.items().size());
    List<String> items = new ArrayList<>();
    long length = 0;
    for (Node item : sequence.items()) {
      if (!(item instanceof Scalar scalar)) {
        throw invalid(path, "must be a list of strings");
      }
      length += scalar.text().length();
      if (length > MAX_BYTES) {
        throw invalid(path, "is larger than 1 MiB");
      }
      items.add(scalar.isNull() ? "" : scalar.text());
    }
    return List.copyOf(items);
  }

  private void count(int added) {
    valueCount += added;
    if (valueCount > MAX_VALUES) {
      throw new YamlEngineException("file has more than " + MAX_VALUES + " values");
    }
  }

  private static Setting<?> flag(String name) {
    return ProgramSettings.TABLE.find(name).orElseThrow();
  }

  private static boolean isNull(Node node) {
    return node instanceof Scalar scalar && scalar.isNull();
  }

  private static boolean isEmpty(Node node) {
    return switch (node) {
      case Scalar scalar -> scalar.text().isEmpty();
      case Sequence(var items) -> items.isEmpty();
      case Mapping(var entries) -> entries.isEmpty();
    };
  }

  private static InvalidFlagException invalid(String path, String error) {
    return InvalidFlagException.invalid("config file: " + path + ": " + error);
  }
}
