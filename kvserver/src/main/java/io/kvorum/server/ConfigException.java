package io.kvorum.server;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import com.google.errorprone.annotations.FormatMethod;
import java.time.Duration;
import java.util.Locale;

/// Thrown when a setting is invalid or conflicts with another. The message refers to a setting by
/// the name of its command-line flag, such as `--election-timeout` for
/// [KvorumServerBuilder#electionTimeout].
public final class ConfigException extends IllegalArgumentException {
  private static final long serialVersionUID = 1;

  ConfigException(String message) {
    super(message);
  }

  @FormatMethod
  static void check(boolean isValid, String format, Object... arguments) {
    if (!isValid) {
      throw new ConfigException(String.format(Locale.ROOT, format, arguments));
    }
  }

  @CanIgnoreReturnValue
  static long checkPositive(String flag, long value) {
    check(value > 0, "--%s must be >0 (set to %d)", flag, value);
    return value;
  }

  @CanIgnoreReturnValue
  static Duration checkPositive(String flag, Duration value) {
    check(value.isPositive(), "--%s must be >0 (set to %s)", flag, format(value));
    return value;
  }

  @CanIgnoreReturnValue
  static Duration checkNonNegative(String flag, Duration value) {
    check(!value.isNegative(), "--%s must not be negative (set to %s)", flag, format(value));
    return value;
  }

  private static String format(Duration value) {
    return value.toMillisPart() == 0 ? value.toSeconds() + "s" : value.toMillis() + "ms";
  }
}
