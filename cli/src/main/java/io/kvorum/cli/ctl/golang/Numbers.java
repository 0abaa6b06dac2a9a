package io.kvorum.cli.ctl.golang;

/// Parses integers and truth values like Go's package `strconv`.
public final class Numbers {
  private Numbers() {}

  /// Parses a signed 64-bit integer. If `base` is 0, the prefix of the text determines the base.
  public static long signed(String text, int base) {
    int prefixed = base == 0 ? baseOf(text) : base;
    String digits = base == 0 ? withoutPrefix(text, prefixed) : text;
    try {
      return Long.parseLong(digits, prefixed);
    } catch (NumberFormatException e) {
      throw problem("ParseInt", text, isNumber(digits, prefixed));
    }
  }

  /// Parses an unsigned 64-bit integer.
  public static long unsigned(String text, int base) {
    if (text.startsWith("+")) {
      throw problem("ParseUint", text, false);
    }
    try {
      return Long.parseUnsignedLong(text, base);
    } catch (NumberFormatException e) {
      throw problem("ParseUint", text, !text.startsWith("-") && isNumber(text, base));
    }
  }

  public static boolean truth(String text) {
    return switch (text) {
      case "1", "t", "T", "true", "TRUE", "True" -> true;
      case "0", "f", "F", "false", "FALSE", "False" -> false;
      default -> throw problem("ParseBool", text, false);
    };
  }

  private static int baseOf(String text) {
    String number = text.startsWith("-") || text.startsWith("+") ? text.substring(1) : text;
    if (number.length() < 2 || number.charAt(0) != '0') {
      return 10;
    }
    return switch (number.charAt(1)) {
      case 'x', 'X' -> 16;
      case 'b', 'B' -> 2;
      default -> 8;
    };
  }

  private static String withoutPrefix(String text, int base) {
    return switch (base) {
      case 16 -> text.replaceFirst("0[xX]", "");
      case 2 -> text.replaceFirst("0[bB]", "");
      case 8 -> text.replaceFirst("0[oO]?", "0");
      default -> text;
    };
  }

  /// Whether the text consists of an optional sign and digits. If so, the only possible error is
  /// that the number is too large.
  private static boolean isNumber(String text, int base) {
    int first = text.startsWith("-") || text.startsWith("+") ? 1 : 0;
    for (int i = first; i < text.length(); i++) {
      if (Character.digit(text.charAt(i), base) < 0) {
        return false;
      }
    }
    return text.length() > first;
  }

  private static BadText problem(String function, String text, boolean isTooLarge) {
    return new BadText(
        "strconv."
            + function
            + ": parsing "
            + Quoted.quote(text)
            + (isTooLarge ? ": value out of range" : ": invalid syntax"));
  }
}
