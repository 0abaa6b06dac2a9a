package io.kvorum.cli.config;

import io.kvorum.invariant.ErrorMessages;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Function;
import org.snakeyaml.engine.v2.api.Load;
import org.snakeyaml.engine.v2.api.LoadSettings;
import org.snakeyaml.engine.v2.exceptions.YamlEngineException;

/// Reads an etcd configuration file in YAML or JSON. Keys are case-insensitive flag names, and
/// unknown keys are ignored. Durations are integer nanoseconds. A few settings live in nested maps.
final class ConfigFile {
  private static final int MAX_BYTES = 1 << 20;

  /// etcd does not read this flag from the file. Old sample files set it to `proxy`, so it must be
  /// ignored.
  private static final String IGNORED_KEY = "discovery-fallback";

  /// The key-to-flag mapping for each nested map.
  private static final Map<String, Map<String, String>> NESTED_KEYS =
      Map.of(
          "client-transport-security",
          Map.of(
              "cert-file", "cert-file",
              "key-file", "key-file",
              "client-cert-file", "client-cert-file",
              "client-key-file", "client-key-file",
              "client-cert-auth", "client-cert-auth",
              "trusted-ca-file", "trusted-ca-file",
              "auto-tls", "auto-tls",
              "allowed-hostname", "client-cert-allowed-hostname",
              "crl-file", "client-crl-file"),
          "peer-transport-security",
          Map.of(
              "cert-file", "peer-cert-file",
              "key-file", "peer-key-file",
              "client-cert-file", "peer-client-cert-file",
              "client-key-file", "peer-client-key-file",
              "client-cert-auth", "peer-client-cert-auth",
              "trusted-ca-file", "peer-trusted-ca-file",
              "auto-tls", "peer-auto-tls",
              "allowed-cn", "peer-cert-allowed-cn",
              "allowed-hostname", "peer-cert-allowed-hostname",
              "skip-client-san-verification", "peer-skip-client-san-verification"),
          "socket-options",
          Map.of("reuse-port", "socket-reuse-port", "reuse-address", "socket-reuse-address"),
          "discovery-config",
          Map.of("token", "discovery-token"),
          "client",
          Map.of(
              "endpoints", "discovery-endpoints",
              "dial-timeout", "discovery-dial-timeout",
              "request-timeout", "discovery-request-timeout",
              "keepalive-time", "discovery-keepalive-time",
              "keepalive-timeout", "discovery-keepalive-timeout"),
          "secure",
          Map.of(
              "cert", "discovery-cert",
              "key", "discovery-key",
              "cacert", "discovery-cacert",
              "insecure-transport", "discovery-insecure-transport",
              "insecure-skip-tls-verify", "discovery-insecure-skip-tls-verify"),
          "auth",
          Map.of("username", "discovery-user", "password", "discovery-password"));

  private final FlagTable table;
  private final NavigableMap<String, String> values = new TreeMap<>();

  private ConfigFile(FlagTable table) {
    this.table = table;
  }

  static NavigableMap<String, String> read(Path path, FlagTable table) throws InvalidFlagException {
    ConfigFile file = new ConfigFile(table);
    if (load(path) instanceof Map<?, ?> map) {
      file.addAll(map, key -> key.equals(IGNORED_KEY) ? Optional.empty() : table.find(key));
    }
    return file.values;
  }

  private static Object load(Path path) throws InvalidFlagException {
    try {
      if (Files.size(path) > MAX_BYTES) {
        throw loadError(path, "file is larger than 1 MiB");
      }
      String text = Files.readString(path, StandardCharsets.UTF_8);
      Object tree = new Load(LoadSettings.builder().build()).loadFromString(text);
      if (tree != null && !(tree instanceof Map<?, ?>)) {
        throw loadError(path, "the top-level element must be a mapping");
      }
      return tree == null ? Map.of() : tree;
    } catch (IOException | YamlEngineException e) {
      throw loadError(path, ErrorMessages.of(e).lines().findFirst().orElse("unreadable"));
    }
  }

  private static InvalidFlagException loadError(Path path, String error) {
    return InvalidFlagException.of(
        Notice.fatal(
            "failed to load the configuration file",
            Notice.field("path", path.toString()),
            Notice.field("error", error)));
  }

  /// @param flagLookup resolves a key to its flag, if any
  private void addAll(Map<?, ?> map, Function<String, Optional<Flag>> flagLookup)
      throws InvalidFlagException {
    for (Map.Entry<?, ?> entry : map.entrySet()) {
      String key = String.valueOf(entry.getKey()).toLowerCase(Locale.ROOT);
      if (entry.getValue() instanceof Map<?, ?> nested) {
        addNested(key, nested);
        continue;
      }
      Optional<Flag> flag = flagLookup.apply(key);
      if (flag.isPresent() && entry.getValue() != null) {
        values.put(flag.get().name(), toFlagValue(flag.get(), entry.getValue()));
      }
    }
  }

  private void addNested(String key, Map<?, ?> nested) throws InvalidFlagException {
    Map<String, String> names = NESTED_KEYS.get(key);
    if (names != null) {
      addAll(nested, inner -> Optional.ofNullable(names.get(inner)).flatMap(table::find));
    }
  }

  private static String toFlagValue(Flag flag, Object value) throws InvalidFlagException {
    String text =
        switch (value) {
          case List<?> list -> String.join(",", list.stream().map(String::valueOf).toList());
          case Number number when flag.kind() == Flag.Kind.DURATION ->
              GoDuration.format(Duration.ofNanos(number.longValue()));
          default -> String.valueOf(value);
        };
    boolean isNonNumericDuration = flag.kind() == Flag.Kind.DURATION && !(value instanceof Number);
    Optional<String> error =
        isNonNumericDuration
            ? Optional.of("durations must be given as integer nanoseconds")
            : GoFlagParser.validate(flag, text);
    if (error.isPresent()) {
      throw InvalidFlagException.invalid("config file: " + flag.name() + ": " + error.get());
    }
    return text;
  }
}
