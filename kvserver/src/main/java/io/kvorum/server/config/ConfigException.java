package io.kvorum.server.config;

import com.google.errorprone.annotations.FormatMethod;
import java.util.Locale;

/// Thrown when a setting is invalid or conflicts with another. The message refers to a setting by
/// its command-line flag, such as `--election-timeout`.
public final class ConfigException extends IllegalArgumentException {
  private static final long serialVersionUID = 1;

  public ConfigException(String message) {
    super(message);
  }

  @FormatMethod
  static void check(boolean isValid, String format, Object... arguments) {
    if (!isValid) {
      throw new ConfigException(String.format(Locale.ROOT, format, arguments));
    }
  }
}
