package io.kvorum.cli.config;

import io.kvorum.cli.config.Flag.Policy;
import io.kvorum.replica.membership.ListenUrl;
import java.math.BigInteger;
import java.net.URI;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;

/// The value of every flag, either explicitly set or defaulted. Values are already type-checked, so
/// the accessors cannot fail.
final class FlagValues {
  private static final String GATES = "feature-gates";

  private final FlagTable table;
  private final NavigableMap<String, String> explicitValues;
  private final Map<String, List<String>> lists;

  private FlagValues(
      FlagTable table,
      NavigableMap<String, String> explicitValues,
      Map<String, List<String>> lists) {
    this.lists = Map.copyOf(lists);
    this.table = table;
    this.explicitValues = Collections.unmodifiableNavigableMap(explicitValues);
  }

  /// Resolves the values in `explicitValues`. A deprecated alias sets its replacement, unless the
  /// replacement is also set.
  ///
  /// @param notices collects a warning for each ignored or deprecated flag
  /// @throws InvalidFlagException if an unsupported flag is set
  static FlagValues of(Map<String, String> explicitValues, FlagTable table, List<Notice> notices)
      throws InvalidFlagException {
    NavigableMap<String, String> effectiveValues = new TreeMap<>();
    NavigableMap<String, String> gates = new TreeMap<>();
    for (Map.Entry<String, String> entry : new TreeMap<>(explicitValues).entrySet()) {
      Flag flag = table.find(entry.getKey()).orElseThrow();
      String text = entry.getValue();
      switch (flag.policy()) {
        case Policy.Supported supported -> effectiveValues.put(flag.name(), text);
        case Policy.Ignored(var reason) -> ignore(flag, text, reason, notices);
        case Policy.Unsupported(var reason) -> requireDefault(flag, text, reason);
        case Policy.ReplacedByGate(var gate) -> {
          notices.add(deprecationWarning(flag, GATES + "=" + gate));
          gates.put(gate, text);
        }
        case Policy.RenamedTo(var name) -> {
          Flag replacement = table.find(name).orElseThrow();
          if (replacement.policy() instanceof Policy.Ignored(var reason)) {
            ignore(replacement, text, reason, notices);
          } else {
            notices.add(deprecationWarning(flag, name));
            if (!explicitValues.containsKey(name)) {
              effectiveValues.put(name, text);
            }
          }
        }
      }
    }
    gates.forEach(
        (gate, text) ->
            effectiveValues.merge(
                GATES, gate + "=" + text, (first, second) -> first + "," + second));
    return new FlagValues(table, effectiveValues, Map.of());
  }

  /// Returns a copy in which [#getList] returns these items as they are, even if they are empty or
  /// contain commas.
  FlagValues withLists(Map<String, List<String>> itemsByFlag) {
    return new FlagValues(table, explicitValues, itemsByFlag);
  }

  private static void ignore(Flag flag, String text, String reason, List<Notice> notices) {
    if (!text.equals(flag.defaultValue())) {
      notices.add(
          Notice.warn(
              "flag has no effect",
              Notice.field("flag", flag.name()),
              Notice.field("reason", reason)));
    }
  }

  private static void requireDefault(Flag flag, String text, String reason)
      throws InvalidFlagException {
    if (!text.equals(flag.defaultValue())) {
      throw InvalidFlagException.invalid("--" + flag.name() + " is unsupported: " + reason);
    }
  }

  private static Notice deprecationWarning(Flag flag, String replacement) {
    return Notice.warn(
        "deprecated flag", Notice.field("flag", flag.name()), Notice.field("use", replacement));
  }

  boolean isSet(String name) {
    return explicitValues.containsKey(name);
  }

  String getString(String name) {
    String value = explicitValues.get(name);
    return value != null ? value : getDefault(name);
  }

  String getDefault(String name) {
    return table.find(name).orElseThrow().defaultValue();
  }

  boolean getBoolean(String name) {
    return Flag.Kind.parseBool(getString(name)).orElseThrow();
  }

  /// Returns an integer value, saturating at [Long#MAX_VALUE].
  long getLong(String name) {
    BigInteger value = Flag.Kind.parseGoInteger(getString(name)).orElseThrow();
    return value.min(BigInteger.valueOf(Long.MAX_VALUE)).longValue();
  }

  int getInt(String name) {
    return Math.clamp(getLong(name), Integer.MIN_VALUE, Integer.MAX_VALUE);
  }

  Duration getDuration(String name) {
    return GoDuration.parse(getString(name)).orElseThrow();
  }

  Duration getMillis(String name) {
    return Duration.ofMillis(getLong(name));
  }

  /// Returns the URLs in a comma-separated value, sorted and without duplicates.
  URI[] getUris(String name) throws InvalidFlagException {
    try {
      return toUris(ListenUrl.parseList(getString(name))).toArray(URI[]::new);
    } catch (ListenUrl.InvalidUrlException e) {
      throw InvalidFlagException.invalid("--" + name + ": " + e.getMessage());
    }
  }

  static List<URI> toUris(List<ListenUrl> urls) {
    return urls.stream().map(url -> URI.create(url.value())).toList();
  }

  /// Returns the flag's value as a path, if it is set.
  Optional<Path> getPath(String name) throws InvalidFlagException {
    return getString(name).isEmpty()
        ? Optional.empty()
        : Optional.of(toPath(name, getString(name)));
  }

  record KeyPair(Path certificate, Path key) {}

  /// Returns the certificate and key files from two flags, which must be set together.
  Optional<KeyPair> getKeyPair(String certificate, String key) throws InvalidFlagException {
    Optional<Path> certificateFile = getPath(certificate);
    Optional<Path> keyFile = getPath(key);
    if (certificateFile.isPresent() != keyFile.isPresent()) {
      throw InvalidFlagException.invalid(
          "--%s and --%s must both be set".formatted(certificate, key));
    }
    return certificateFile.map(file -> new KeyPair(file, keyFile.orElseThrow()));
  }

  /// Converts `text`, the value of flag `name`, to a path. File names are limited to the characters
  /// in the locale's encoding.
  static Path toPath(String name, String text) throws InvalidFlagException {
    try {
      return Path.of(text);
    } catch (InvalidPathException e) {
      throw InvalidFlagException.invalid(
          "--%s is not a valid path (%s): %s; if it contains non-ASCII characters, start with LC_ALL=C.UTF-8"
              .formatted(name, e.getReason(), text));
    }
  }

  /// Splits a comma-separated value. An empty value yields an empty list.
  List<String> getList(String name) {
    List<String> items = lists.get(name);
    if (items != null) {
      return items;
    }
    return Arrays.stream(getString(name).split(",", -1))
        .map(String::strip)
        .filter(part -> !part.isEmpty())
        .toList();
  }
}
