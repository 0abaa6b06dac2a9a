package io.kvorum.cli.ctl.golang;

import java.nio.charset.StandardCharsets;

/// Handles UTF-8 in strings that hold one byte per `char`.
public final class Utf8 {
  private Utf8() {}

  /// The number of bytes of the character at `at`, or 0 if it is not valid UTF-8.
  static int length(String text, int at) {
    char first = text.charAt(at);
    int length = first < 0x80 ? 1 : first < 0xc2 ? 0 : first < 0xe0 ? 2 : first < 0xf0 ? 3 : 4;
    if (length == 0 || first > 0xf4 || at + length > text.length()) {
      return 0;
    }
    String bytes = text.substring(at, at + length);
    return decode(bytes).indexOf('\ufffd') < 0 || bytes.equals("\u00ef\u00bf\u00bd") ? length : 0;
  }

  /// Decodes bytes to characters. Invalid bytes become U+FFFD.
  public static String decode(String bytes) {
    return new String(bytes.getBytes(StandardCharsets.ISO_8859_1), StandardCharsets.UTF_8);
  }

  /// Encodes characters as bytes.
  public static String encode(String characters) {
    return new String(characters.getBytes(StandardCharsets.UTF_8), StandardCharsets.ISO_8859_1);
  }
}
