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
final class Settings {
  private static final String GATES = "feature-gates";

  private final FlagTable table;
  private final NavigableMap<String, String> given;

  private Settings(FlagTable table, NavigableMap<String, String> given) {
    this.table = table;
    this.given = Collections.unmodifiableNavigableMap(given);
  }

  /// Resolves the values in `given`. A deprecated alias sets its replacement, unless the
  /// replacement is also set.
  ///
  /// @param notices collects a warning for each ignored or deprecated flag
  /// @throws Refusal if an unsupported flag is set
  static Settings of(Map<String, String> given, FlagTable table, List<Notice> notices)
      throws Refusal {
    NavigableMap<String, String> counting = new TreeMap<>();
    NavigableMap<String, String> gates = new TreeMap<>();
    for (Map.Entry<String, String> entry : new TreeMap<>(given).entrySet()) {
      Flag flag = table.find(entry.getKey()).orElseThrow();
      String text = entry.getValue();
      switch (flag.policy()) {
        case Policy.Effective effective -> counting.put(flag.name(), text);
        case Policy.Ignored(var why) -> ignore(flag, text, why, notices);
        case Policy.Refused(var why) -> refuseUnlessInitial(flag, text, why);
        case Policy.NowGate(var gate) -> {
          notices.add(oldName(flag, GATES + "=" + gate));
          gates.put(gate, text);
        }
        case Policy.RenamedTo(var name) -> {
          Flag successor = table.find(name).orElseThrow();
          if (successor.policy() instanceof Policy.Ignored(var why)) {
            ignore(successor, text, why, notices);
          } else {
            notices.add(oldName(flag, name));
            if (!given.containsKey(name)) {
              counting.put(name, text);
            }
          }
        }
      }
    }
    gates.forEach(
        (gate, text) ->
            counting.merge(GATES, gate + "=" + text, (first, second) -> first + "," + second));
    return new Settings(table, counting);
  }

  private static void ignore(Flag flag, String text, String why, List<Notice> notices) {
    if (!text.equals(flag.initial())) {
      notices.add(
          Notice.warn(
              "flag has no effect",
              Notice.field("flag", flag.name()),
              Notice.field("reason", why)));
    }
  }

  private static void refuseUnlessInitial(Flag flag, String text, String why) throws Refusal {
    if (!text.equals(flag.initial())) {
      throw Refusal.invalid("--" + flag.name() + " is refused: " + why);
    }
  }

  private static Notice oldName(Flag flag, String successor) {
    return Notice.warn(
        "deprecated flag", Notice.field("flag", flag.name()), Notice.field("use", successor));
  }

  boolean isGiven(String name) {
    return given.containsKey(name);
  }

  String text(String name) {
    String value = given.get(name);
    return value != null ? value : defaultOf(name);
  }

  String defaultOf(String name) {
    return table.find(name).orElseThrow().initial();
  }

  boolean isOn(String name) {
    return Flag.Kind.parseBool(text(name)).orElseThrow();
  }

  /// Returns an integer value, saturating at [Long#MAX_VALUE].
  long number(String name) {
    BigInteger value = Flag.Kind.integer(text(name)).orElseThrow();
    return value.min(BigInteger.valueOf(Long.MAX_VALUE)).longValue();
  }

  int smallNumber(String name) {
    return Math.clamp(number(name), Integer.MIN_VALUE, Integer.MAX_VALUE);
  }

  Duration duration(String name) {
    return GoDuration.parse(text(name)).orElseThrow();
  }

  Duration millis(String name) {
    return Duration.ofMillis(number(name));
  }

  /// Returns the URLs in a comma-separated value, sorted and without duplicates.
  URI[] urls(String name) throws Refusal {
    try {
      return uris(ListenUrl.listOf(text(name))).toArray(URI[]::new);
    } catch (ListenUrl.BadUrl e) {
      throw Refusal.invalid("--" + name + ": " + e.getMessage());
    }
  }

  static List<URI> uris(List<ListenUrl> urls) {
    return urls.stream().map(url -> URI.create(url.text())).toList();
  }

  /// Returns the flag's value as a path, if it is set.
  Optional<Path> file(String name) throws Refusal {
    return text(name).isEmpty() ? Optional.empty() : Optional.of(path(name, text(name)));
  }

  record KeyPair(Path certificate, Path key) {}

  /// Returns the certificate and key files from two flags, which must be set together.
  Optional<KeyPair> keyPair(String certificate, String key) throws Refusal {
    Optional<Path> certificateFile = file(certificate);
    Optional<Path> keyFile = file(key);
    if (certificateFile.isPresent() != keyFile.isPresent()) {
      throw Refusal.invalid("--%s and --%s must both be set".formatted(certificate, key));
    }
    return certificateFile.map(file -> new KeyPair(file, keyFile.orElseThrow()));
  }

  /// Converts `text`, the value of flag `name`, to a path. File names are limited to the characters
  /// in the locale's encoding.
  static Path path(String name, String text) throws Refusal {
    try {
      return Path.of(text);
    } catch (InvalidPathException e) {
      throw Refusal.invalid(
          "--%s cannot be a path (%s): %s; if it is not all ASCII, start with LC_ALL=C.UTF-8"
              .formatted(name, e.getReason(), text));
    }
  }

  /// Splits a comma-separated value. An empty value yields an empty list.
  List<String> list(String name) {
    return Arrays.stream(text(name).split(",", -1))
        .map(String::strip)
        .filter(part -> !part.isEmpty())
        .toList();
  }
}
