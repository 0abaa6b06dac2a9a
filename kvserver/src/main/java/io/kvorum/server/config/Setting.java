package io.kvorum.server.config;

import io.kvorum.common.Invariant;
import io.kvorum.replica.membership.ListenUrl;
import java.math.BigInteger;
import java.util.Optional;

/// A row of the [Settings] table. Its name is that of the command-line flag.
///
/// @param <T> the type of the parsed value
/// @param section the heading under which the help text lists it
/// @param defaultValue the default, as it would be written on the command line
/// @param comparison whether the members of a cluster have to agree on it
/// @param help the description, with command-line literals in backticks
public record Setting<T>(
    String name,
    String section,
    SettingType<T> type,
    String defaultValue,
    Comparison comparison,
    String help,
    Policy policy) {
  public Setting {
    Invariant.check(
        !type.isSecret() || !comparison.equals(Comparison.BY_VALUE),
        "%s is secret, so its value must not be published",
        name);
  }

  /// How a value is written. Validation follows Go's `flag` package, so the server accepts exactly
  /// the values that etcd does.
  public enum Syntax {
    BOOL,
    INT,
    UINT,
    UINT32,
    DURATION,
    TEXT,
    URLS;

    private static final BigInteger MAX_UINT64 =
        BigInteger.ONE.shiftLeft(64).subtract(BigInteger.ONE);
    private static final BigInteger MAX_UINT32 =
        BigInteger.ONE.shiftLeft(32).subtract(BigInteger.ONE);

    /// Returns Go's error message if `text` is not a valid value of this type.
    Optional<String> validate(String text) {
      return switch (this) {
        case TEXT -> Optional.empty();
        case BOOL -> parseBool(text).isPresent() ? Optional.empty() : Optional.of("parse error");
        case INT -> validateInteger(text, MIN_INT64, MAX_INT64);
        case UINT -> validateInteger(text, BigInteger.ZERO, MAX_UINT64);
        case UINT32 -> validateInteger(text, BigInteger.ZERO, MAX_UINT32);
        case DURATION ->
            GoDuration.parse(text).isPresent() ? Optional.empty() : Optional.of("parse error");
        case URLS -> ListenUrl.validateList(text);
      };
    }

    private static final BigInteger MIN_INT64 = BigInteger.valueOf(Long.MIN_VALUE);
    private static final BigInteger MAX_INT64 = BigInteger.valueOf(Long.MAX_VALUE);

    /// Parses a boolean as Go's `strconv.ParseBool` does.
    public static Optional<Boolean> parseBool(String text) {
      return switch (text) {
        case "1", "t", "T", "true", "TRUE", "True" -> Optional.of(true);
        case "0", "f", "F", "false", "FALSE", "False" -> Optional.of(false);
        default -> Optional.empty();
      };
    }

    private static Optional<String> validateInteger(String text, BigInteger min, BigInteger max) {
      Optional<BigInteger> value = parseGoInteger(text);
      if (value.isEmpty()) {
        return Optional.of("parse error");
      }
      boolean isInRange = value.get().compareTo(min) >= 0 && value.get().compareTo(max) <= 0;
      return isInRange ? Optional.empty() : Optional.of("value out of range");
    }

    /// Parses an integer as Go's `flag` package does: decimal, or prefixed with `0x`, `0b`, `0o` or
    /// `0`.
    public static Optional<BigInteger> parseGoInteger(String text) {
      String digits = text.startsWith("-") || text.startsWith("+") ? text.substring(1) : text;
      int radix = detectRadix(digits);
      String unprefixed = digits.substring(prefixLength(digits));
      try {
        if (unprefixed.startsWith("-") || unprefixed.startsWith("+")) {
          return Optional.empty();
        }
        BigInteger magnitude = new BigInteger(unprefixed.replace("_", ""), radix);
        return Optional.of(text.startsWith("-") ? magnitude.negate() : magnitude);
      } catch (NumberFormatException e) {
        return Optional.empty();
      }
    }

    private static int detectRadix(String digits) {
      if (digits.length() < 2 || digits.charAt(0) != '0') {
        return 10;
      }
      return switch (digits.charAt(1)) {
        case 'x', 'X' -> 16;
        case 'b', 'B' -> 2;
        default -> 8;
      };
    }

    private static int prefixLength(String digits) {
      if (digits.length() < 2 || digits.charAt(0) != '0') {
        return 0;
      }
      return switch (digits.charAt(1)) {
        case 'x', 'X', 'b', 'B', 'o', 'O' -> 2;
        default -> 1;
      };
    }
  }

  /// How the server handles the flag.
  public sealed interface Policy {
    /// The value takes effect.
    record Supported() implements Policy {}

    /// The flag is accepted but ignored. A non-default value logs a warning that includes `reason`.
    record Ignored(String reason) implements Policy {}

    /// The flag is unsupported. A non-default value fails startup with an error that includes
    /// `reason`.
    record Unsupported(String reason) implements Policy {}

    /// A deprecated alias for the flag `name`. Accepted with a warning.
    record RenamedTo(String name) implements Policy {}

    /// A deprecated flag that has been replaced by a feature gate. Accepted with a warning.
    record ReplacedByGate(String gate) implements Policy {}
  }

  public Syntax syntax() {
    return type.syntax();
  }

  /// Returns Go's error message if `value` is malformed. A well-formed value can still be out of
  /// range.
  public Optional<String> checkSyntax(String value) {
    if (policy instanceof Policy.Ignored && help.isEmpty()) {
      return Optional.empty(); // an obsolete name, which old command lines use with any value
    }
    if (value.indexOf('\r') >= 0) { // the value is left out, because it could be a password
      return Optional.of(
          "the value for flag -%s has a carriage return; save the file that sets it with Unix line endings"
              .formatted(name));
    }
    Optional<String> reason = syntax().validate(value);
    if (reason.isEmpty() && !type.choices().isEmpty() && !type.choices().contains(value)) {
      reason = Optional.of("invalid value \"" + value + "\"");
    }
    String flag =
        syntax() == Syntax.BOOL
            ? "invalid boolean value \"" + value + "\" for -"
            : "invalid value \"" + value + "\" for flag -";
    return reason.map(detail -> flag + name + ": " + detail);
  }

  /// Returns whether the value must be redacted in logs.
  public boolean isSecret() {
    return type.isSecret();
  }
}
