package io.kvorum.server.config;

import java.time.Duration;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// Parses and formats durations in Go's syntax: `1h30m`, `300ms`, `1.5s`, `0`. Flags use this
/// format, and tools expect it in logs.
public final class GoDuration {
  private static final Pattern DURATION = Pattern.compile("[+-]?([0-9]*\\.?[0-9]*[a-zµμ]+)+");
  private static final Pattern COMPONENT =
      Pattern.compile("(?=\\.?[0-9])([0-9]*)\\.?([0-9]*)(ns|us|µs|μs|ms|s|m|h)");

  private static final long NANOS_PER_SECOND = 1_000_000_000;
  private static final int MAX_FRACTION_DIGITS = 15; // the decimal precision of a double

  private GoDuration() {}

  /// Parses a duration. Returns empty if it is malformed or exceeds 2^63-1 ns.
  public static Optional<Duration> parse(String text) {
    if (text.equals("0") || text.equals("+0") || text.equals("-0")) {
      return Optional.of(Duration.ZERO);
    }
    if (!DURATION.matcher(text).matches()) {
      return Optional.empty();
    }
    boolean signed = text.startsWith("-") || text.startsWith("+");
    try {
      long nanos = parseNanos(signed ? text.substring(1) : text);
      return Optional.of(Duration.ofNanos(text.startsWith("-") ? -nanos : nanos));
    } catch (NumberFormatException | ArithmeticException e) {
      return Optional.empty();
    }
  }

  private static long parseNanos(String text) {
    Matcher matcher = COMPONENT.matcher(text);
    long sum = 0;
    while (matcher.lookingAt()) {
      long unit = nanosPerUnit(matcher.group(3));
      long integerPart = matcher.group(1).isEmpty() ? 0 : Long.parseLong(matcher.group(1));
      sum = Math.addExact(sum, Math.multiplyExact(integerPart, unit));
      sum = Math.addExact(sum, fractionToNanos(matcher.group(2), unit));
      matcher.region(matcher.end(), text.length());
    }
    if (matcher.regionStart() < text.length()) {
      throw new NumberFormatException(text);
    }
    return sum;
  }

  private static long fractionToNanos(String digits, long unit) {
    String significantDigits = digits.substring(0, Math.min(digits.length(), MAX_FRACTION_DIGITS));
    return significantDigits.isEmpty()
        ? 0
        : (long)
            (Long.parseLong(significantDigits) * (unit / Math.pow(10, significantDigits.length())));
  }

  private static long nanosPerUnit(String unit) {
    return switch (unit) {
      case "ns" -> 1L;
      case "us", "µs", "μs" -> 1_000L;
      case "ms" -> 1_000_000L;
      case "s" -> NANOS_PER_SECOND;
      case "m" -> 60_000_000_000L;
      default -> 3_600_000_000_000L;
    };
  }

  /// Formats a duration as Go does, starting with the largest non-zero unit: `1m0s`, `1.5s`,
  /// `100ms`.
  public static String format(Duration duration) {
    if (duration.isZero()) {
      return "0s";
    }
    String sign = duration.isNegative() ? "-" : "";
    Duration magnitude = duration.abs();
    if (magnitude.compareTo(Duration.ofSeconds(1)) < 0) {
      return sign + formatSubsecond(magnitude.toNanos());
    }
    StringBuilder text = new StringBuilder(sign);
    if (magnitude.toHours() > 0) {
      text.append(magnitude.toHours()).append('h');
    }
    if (magnitude.toMinutes() > 0) {
      text.append(magnitude.toMinutesPart()).append('m');
    }
    long nanos = magnitude.toSecondsPart() * NANOS_PER_SECOND + magnitude.toNanosPart();
    return text.append(formatDecimal(nanos, NANOS_PER_SECOND)).append('s').toString();
  }

  private static String formatSubsecond(long nanos) {
    if (nanos >= 1_000_000) {
      return formatDecimal(nanos, 1_000_000) + "ms";
    }
    return nanos >= 1_000 ? formatDecimal(nanos, 1_000) + "µs" : nanos + "ns";
  }

  /// Formats `value / unit` without trailing zeros. `unit` must be a power of ten.
  private static String formatDecimal(long value, long unit) {
    String fraction = Long.toString(unit + value % unit).substring(1).replaceFirst("0+$", "");
    return value / unit + (fraction.isEmpty() ? "" : "." + fraction);
  }
}
