package io.kvorum.common;

import com.google.errorprone.annotations.FormatMethod;
import com.google.errorprone.annotations.FormatString;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/// Assertions that are enabled in every build.
public final class Invariant {
  private Invariant() {}

  /// Throws [InvariantViolationException] with `message` unless `condition` holds.
  public static void check(boolean condition, String message) {
    if (!condition) {
      throw new InvariantViolationException(message);
    }
  }

  /// Like [#check(boolean, String)], with a format string that is evaluated only on failure.
  @FormatMethod
  public static void check(
      boolean condition, @FormatString String format, @Nullable Object... arguments) {
    if (!condition) {
      throw new InvariantViolationException(String.format(Locale.ROOT, format, arguments));
    }
  }
}
