package io.kvorum.cli.ctl.golang;

import java.nio.charset.StandardCharsets;

/// Reads and writes strings in double quotes with Go's escape sequences.
public final class Quoted {
  private static final String ESCAPED = "\u0007\b\f\n\r\t\u000b\\\"";
  private static final String ESCAPES = "abfnrtv\\\"";

  private Quoted() {}

  /// Quotes a text like Go's `%q`: everything except printable UTF-8 is escaped.
  public static String quote(String text) {
    StringBuilder quoted = new StringBuilder(text.length() + 2).append('"');
    int at = 0;
    while (at < text.length()) {
      char first = text.charAt(at);
      int escape = ESCAPED.indexOf(first);
      if (escape >= 0) {
        quoted.append('\\').append(ESCAPES.charAt(escape));
        at++;
      } else if (first < 0x80) {
        quoted.append(first >= ' ' && first < 0x7f ? String.valueOf(first) : hex("\\x", first, 2));
        at++;
      } else {
        at = quoteRune(text, at, quoted);
      }
    }
    return quoted.append('"').toString();
  }

  /// Appends the character that begins with a byte above 0x7F. Returns the position after it.
  private static int quoteRune(String text, int at, StringBuilder quoted) {
    int length = Utf8.length(text, at);
    if (length == 0) {
      quoted.append(hex("\\x", text.charAt(at), 2));
      return at + 1;
    }
    String bytes = text.substring(at, at + length);
    int rune = Utf8.decode(bytes).codePointAt(0);
    if (isPrintable(rune)) {
      quoted.append(bytes);
    } else {
      quoted.append(rune < 0x10000 ? hex("\\u", rune, 4) : hex("\\U", rune, 8));
    }
    return at + length;
  }

  private static String hex(String prefix, int value, int digits) {
    String hex = Integer.toHexString(value);
    return prefix + "0".repeat(digits - hex.length()) + hex;
  }

  /// Whether Go prints a character as it is: a letter, mark, number, punctuation mark or symbol,
  /// but no space except the one of ASCII.
  private static boolean isPrintable(int rune) {
    return switch (Character.getType(rune)) {
      case Character.UNASSIGNED,
          Character.CONTROL,
          Character.FORMAT,
          Character.PRIVATE_USE,
          Character.SURROGATE,
          Character.SPACE_SEPARATOR,
          Character.LINE_SEPARATOR,
          Character.PARAGRAPH_SEPARATOR ->
          false;
      default -> true;
    };
  }

  /// The position after the quoted string that begins at `from`, or -1 if there is none.
  public static int end(String text, int from) {
    if (from >= text.length() || text.charAt(from) != '"') {
      return -1;
    }
    int at = from + 1;
    while (at < text.length() && text.charAt(at) != '"') {
      at += text.charAt(at) == '\\' ? 2 : 1;
    }
    return at < text.length() ? at + 1 : -1;
  }

  /// Decodes a quoted string.
  public static String unquote(String quoted) {
    StringBuilder text = new StringBuilder(quoted.length());
    int end = quoted.length() - 1;
    int at = 1;
    while (at < end) {
      char character = quoted.charAt(at);
      if (character != '\\') {
        text.append(character);
        at++;
        continue;
      }
      char escape = quoted.charAt(at + 1);
      int simple = ESCAPES.indexOf(escape);
      if (simple >= 0) {
        text.append(ESCAPED.charAt(simple));
        at += 2;
      } else {
        at = unquoteNumber(quoted, at + 1, end, text);
      }
    }
    return text.toString();
  }

  /// Decodes the numeric escape sequence whose letter is at `at`. Returns the position after it.
  private static int unquoteNumber(String quoted, int at, int end, StringBuilder text) {
    char escape = quoted.charAt(at);
    boolean isOctal = escape >= '0' && escape <= '7';
    int first = isOctal ? at : at + 1;
    int digits =
        switch (escape) {
          case 'x' -> 2;
          case 'u' -> 4;
          case 'U' -> 8;
          default -> isOctal ? 3 : 0;
        };
    if (digits == 0 || first + digits > end) {
      throw new BadText("invalid syntax");
    }
    int value;
    try {
      value = Integer.parseInt(quoted.substring(first, first + digits), isOctal ? 8 : 16);
    } catch (NumberFormatException e) {
      throw new BadText("invalid syntax");
    }
    if (digits <= 3) {
      text.append((char) (value & 0xff));
    } else if (Character.isValidCodePoint(value)) {
      byte[] bytes = Character.toString(value).getBytes(StandardCharsets.UTF_8);
      text.append(new String(bytes, StandardCharsets.ISO_8859_1));
    } else {
      throw new BadText("invalid syntax");
    }
    return first + digits;
  }
}
