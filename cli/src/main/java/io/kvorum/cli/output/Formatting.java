package io.kvorum.cli.output;

import com.google.protobuf.ByteString;
import java.math.BigInteger;
import java.util.List;
import java.util.regex.Pattern;

/// Formats IDs, sizes and strings the way etcdctl does.
public final class Formatting {
  private static final List<String> SIZE_UNITS = List.of("B", "kB", "MB", "GB", "TB", "PB", "EB");
  private static final String CONTROL_CHARACTERS = "\u0007\b\f\n\r\t\u000b\\\"";
  private static final String ESCAPE_LETTERS = "abfnrtv\\\"";
  private static final Pattern PRINTABLE = Pattern.compile("[\\p{L}\\p{M}\\p{N}\\p{P}\\p{S} ]");
  private static final int MAX_UTF8_BYTES = 4;

  private Formatting() {}

  /// Formats a lease ID, which is signed, as 16 hexadecimal digits.
  public static String leaseId(long id) {
    return "%016x".formatted(BigInteger.valueOf(id));
  }

  /// Formats a size in SI units, with one decimal place below ten: `4.1 kB`, `12 MB`.
  public static String size(long bytes) {
    if (bytes < 10) {
      return bytes + " B";
    }
    int unit = (Long.toString(bytes).length() - 1) / 3;
    long tenths = Math.round(bytes / Math.pow(1000, unit) * 10);
    String number =
        tenths < 100
            ? tenths / 10 + "." + tenths % 10
            : Long.toString((long) Math.rint(tenths / 10.0));
    return number + " " + SIZE_UNITS.get(unit);
  }

  public static String quote(String text) {
    return quote(ByteString.copyFromUtf8(text));
  }

  /// Formats bytes as a double-quoted string in which everything but printable UTF-8 is escaped.
  public static String quote(ByteString bytes) {
    StringBuilder quoted = new StringBuilder("\"");
    int offset = 0;
    while (offset < bytes.size()) {
      ByteString character = characterAt(bytes, offset);
      quoted.append(
          character.isEmpty()
              ? "\\x%02x".formatted(bytes.byteAt(offset))
              : escape(character.toStringUtf8()));
      offset += Math.max(1, character.size());
    }
    return quoted.append('"').toString();
  }

  /// The UTF-8 sequence that starts at `offset`, or empty if it is malformed.
  private static ByteString characterAt(ByteString bytes, int offset) {
    for (int end = offset + 1; end <= Math.min(offset + MAX_UTF8_BYTES, bytes.size()); end++) {
      ByteString candidate = bytes.substring(offset, end);
      if (candidate.isValidUtf8()) {
        return candidate;
      }
    }
    return ByteString.EMPTY;
  }

  private static String escape(String character) {
    int control = CONTROL_CHARACTERS.indexOf(character);
    if (control >= 0) {
      return "\\" + ESCAPE_LETTERS.charAt(control);
    }
    if (PRINTABLE.matcher(character).matches()) {
      return character;
    }
    int codePoint = character.codePointAt(0);
    if (codePoint < 0x80) {
      return "\\x%02x".formatted(codePoint);
    }
    return codePoint < 0x10000 ? "\\u%04x".formatted(codePoint) : "\\U%08x".formatted(codePoint);
  }
}
