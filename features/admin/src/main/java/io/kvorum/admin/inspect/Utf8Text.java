package io.kvorum.admin.inspect;

import com.google.protobuf.ByteString;

/// Recognizes and truncates UTF-8 text.
final class Utf8Text {
  private Utf8Text() {}

  /// Returns whether the bytes are valid UTF-8 with no control characters except tabs and line
  /// breaks, and so are safe to print on a terminal.
  static boolean isText(ByteString bytes) {
    int previous = 0;
    for (int i = 0; i < bytes.size(); i++) {
      int current = Byte.toUnsignedInt(bytes.byteAt(i));
      boolean isC0 = current < ' ' && current != '\t' && current != '\n' && current != '\r';
      boolean isC1 = previous == 0xc2 && current < 0xa0;
      if (isC0 || isC1 || current == 0x7f) {
        return false;
      }
      previous = current;
    }
    return bytes.isValidUtf8();
  }

  /// Returns the longest prefix of `text` that fits in `maxBytes` and does not split a character.
  static ByteString truncate(ByteString text, int maxBytes) {
    int end = Math.min(maxBytes, text.size());
    while (end > 0 && end < text.size() && (text.byteAt(end) & 0xc0) == 0x80) {
      end--;
    }
    return text.substring(0, end);
  }
}
