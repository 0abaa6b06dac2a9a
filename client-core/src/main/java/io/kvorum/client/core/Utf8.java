package io.kvorum.client.core;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;

/// Decodes the text that users supply: configuration files, PEM files, keys, and standard input. It
/// must be UTF-8. Nothing is guessed or replaced, because a misread line can drop a protection.
public final class Utf8 {
  private static final String BYTE_ORDER_MARK = "\uFEFF";

  private Utf8() {}

  /// Reports where the bytes are not UTF-8 text. It does not quote them, as they could be a secret.
  public static final class MalformedTextException extends IOException {
    private static final long serialVersionUID = 1;

    private MalformedTextException(long line, boolean hasNul) {
      super(
          "line %d: the text is not valid UTF-8%s; convert it to that encoding"
              .formatted(line, hasNul ? ", or has a NUL character" : ""));
    }
  }

  /// Returns the text without its byte order mark.
  public static String decode(byte[] bytes) throws MalformedTextException {
    CharBuffer decoded = CharBuffer.allocate(bytes.length);
    boolean isMalformed =
        StandardCharsets.UTF_8.newDecoder().decode(ByteBuffer.wrap(bytes), decoded, true).isError();
    String text = decoded.flip().toString();
    // No text has a NUL, but without this check, ASCII in UTF-16 would pass for UTF-8.
    int end = text.indexOf('\0');
    if (isMalformed || end >= 0) {
      String valid = end < 0 ? text : text.substring(0, end);
      throw new MalformedTextException((valid + "?").lines().count(), end >= 0);
    }
    return withoutByteOrderMark(text);
  }

  /// Returns the lines of a file. It can be a concatenation of files that each begin with a byte
  /// order mark.
  public static List<String> lines(byte[] bytes) throws MalformedTextException {
    return decode(bytes).lines().map(Utf8::withoutByteOrderMark).toList();
  }

  private static String withoutByteOrderMark(String text) {
    return text.startsWith(BYTE_ORDER_MARK) ? text.substring(1) : text;
  }
}
