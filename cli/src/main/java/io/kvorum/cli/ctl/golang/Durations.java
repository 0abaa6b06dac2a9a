package io.kvorum.cli.ctl.golang;

import java.time.Duration;

/// Reads and writes durations in Go's notation: `1h30m0s`, `300ms`, `1.5s`.
public final class Durations {
  private static final long NANOS_PER_SECOND = 1_000_000_000;
  private static final long SECONDS_PER_HOUR = 3600;

  private Durations() {}

  public static Duration parse(String text) {
    boolean isNegative = text.startsWith("-");
    int at = isNegative || text.startsWith("+") ? 1 : 0;
    if (text.substring(at).equals("0")) {
      return Duration.ZERO;
    }
    double nanos = 0;
    if (at == text.length()) {
      throw invalid(text);
    }
    while (at < text.length()) {
      int unit = endOf(text, at, true);
      int next = endOf(text, unit, false);
      String number = text.substring(at, unit);
      if (!number.matches("[0-9]+\\.?[0-9]*|\\.[0-9]+")) {
        throw invalid(text);
      }
      if (unit == next) {
        throw new BadText("time: missing unit in duration " + Quoted.quote(text));
      }
      nanos += Double.parseDouble(number) * nanosPer(text.substring(unit, next), text);
      at = next;
    }
    if (nanos > Long.MAX_VALUE) {
      throw invalid(text);
    }
    return Duration.ofNanos((long) (isNegative ? -nanos : nanos));
  }

  /// Returns the end of the run of characters that begins at `from`. All of them are part of a
  /// number, or none is.
  private static int endOf(String text, int from, boolean isOfNumber) {
    int end = from;
    while (end < text.length() && isOfNumber(text.charAt(end)) == isOfNumber) {
      end++;
    }
    return end;
  }

  private static boolean isOfNumber(char character) {
    return character == '.' || (character >= '0' && character <= '9');
  }

  private static long nanosPer(String unit, String text) {
    return switch (unit) {
      case "ns" -> 1;
      case "us", "\u00c2\u00b5s", "\u00ce\u00bcs" -> 1_000;
      case "ms" -> 1_000_000;
      case "s" -> NANOS_PER_SECOND;
      case "m" -> 60 * NANOS_PER_SECOND;
      case "h" -> SECONDS_PER_HOUR * NANOS_PER_SECOND;
      default ->
          throw new BadText(
              "time: unknown unit " + Quoted.quote(unit) + " in duration " + Quoted.quote(text));
    };
  }

  private static BadText invalid(String text) {
    return new BadText("time: invalid duration " + Quoted.quote(text));
  }

  /// Writes a duration, which must not be negative, beginning with its largest unit.
  public static String format(Duration duration) {
    long nanos = duration.toNanos();
    if (nanos < 1_000) {
      return nanos == 0 ? "0s" : nanos + "ns";
    }
    if (nanos < 1_000_000) {
      return decimal(nanos, 1_000) + "\u00c2\u00b5s";
    }
    if (nanos < NANOS_PER_SECOND) {
      return decimal(nanos, 1_000_000) + "ms";
    }
    long minutes = duration.toMinutes();
    String seconds = decimal(nanos - minutes * 60 * NANOS_PER_SECOND, NANOS_PER_SECOND) + "s";
    if (minutes == 0) {
      return seconds;
    }
    return minutes < 60
        ? minutes + "m" + seconds
        : minutes / 60 + "h" + minutes % 60 + "m" + seconds;
  }

  /// Writes `value / unit` as a decimal without trailing zeros. `unit` is a power of ten.
  private static String decimal(long value, long unit) {
    String fraction = Long.toString(unit + value % unit).substring(1);
    int end = fraction.length();
    while (end > 0 && fraction.charAt(end - 1) == '0') {
      end--;
    }
    return value / unit + (end == 0 ? "" : "." + fraction.substring(0, end));
  }
}
