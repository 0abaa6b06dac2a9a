package io.kvorum.server.health;

import java.time.Duration;
import java.util.List;
import java.util.Locale;

/// Formats figures and lists for use in English sentences.
public final class Phrases {
  private static final List<String> BINARY_UNITS = List.of("KiB", "MiB", "GiB", "TiB");

  private Phrases() {}

  /// Returns `n1`, `n1 and n2`, or `n1, n2, and n3`.
  public static String list(List<String> items) {
    if (items.size() <= 2) {
      return String.join(" and ", items);
    }
    return String.join(", ", items.subList(0, items.size() - 1)) + ", and " + items.getLast();
  }

  /// Returns the subjects, followed by the form of the verb that agrees with them.
  public static String subjects(List<String> subjects, String singularVerb, String pluralVerb) {
    return list(subjects) + " " + (subjects.size() == 1 ? singularVerb : pluralVerb);
  }

  /// Returns a number with a noun that has a regular plural.
  public static String count(long count, String noun) {
    return String.format(Locale.ROOT, "%,d %s%s", count, noun, count == 1 ? "" : "s");
  }

  /// Returns a duration in the largest unit of which it has at least two, rounded down.
  public static String duration(long millis) {
    Duration duration = Duration.ofMillis(millis);
    if (duration.toDays() >= 2) {
      return count(duration.toDays(), "day");
    } else if (duration.toHours() >= 2) {
      return count(duration.toHours(), "hour");
    } else if (duration.toMinutes() >= 2) {
      return count(duration.toMinutes(), "minute");
    }
    return millis >= 1000 ? count(duration.toSeconds(), "second") : "less than a second";
  }

  public static String latency(long micros) {
    return String.format(Locale.ROOT, micros < 10_000 ? "%.1f ms" : "%,.0f ms", micros / 1e3);
  }

  public static String size(long bytes) {
    if (bytes < 1024) {
      return count(bytes, "byte");
    }
    int unit = 0;
    double value = bytes / 1024.0;
    for (; value >= 1024 && unit < BINARY_UNITS.size() - 1; unit++) {
      value /= 1024;
    }
    return String.format(Locale.ROOT, "%.1f %s", value, BINARY_UNITS.get(unit));
  }
}
