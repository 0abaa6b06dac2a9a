package io.kvorum.e2e.differential;

import com.google.protobuf.ByteString;
import java.util.List;

/// The keys and values of the scripts. There are only a few, so that requests often concern the
/// same key.
final class Keys {
  static final ByteString ZERO = bytes(0);

  /// This key is written only to find out when all earlier events must have arrived.
  static final ByteString MARKER = ByteString.copyFromUtf8("~marker");

  /// Some of these keys are prefixes of others. The smallest possible key and bytes above 0x7f are
  /// among them.
  static final List<ByteString> ALL =
      List.of(
          ZERO,
          bytes(0, 0),
          text("a"),
          bytes('a', 0),
          text("aa"),
          text("ab"),
          text("b"),
          text("ba"),
          text("bb"),
          text("c"),
          text("d/1"),
          text("d/2"),
          text("d/3"),
          bytes(0x7f),
          bytes(0x80),
          bytes(0xff),
          bytes(0xff, 0xff));

  static final List<ByteString> VALUES =
      List.of(ByteString.EMPTY, text("v"), text("w"), bytes(0), bytes(0xff), text("value"));

  private Keys() {}

  private static ByteString text(String text) {
    return ByteString.copyFromUtf8(text);
  }

  private static ByteString bytes(int... values) {
    byte[] bytes = new byte[values.length];
    for (int i = 0; i < values.length; i++) {
      bytes[i] = (byte) values[i];
    }
    return ByteString.copyFrom(bytes);
  }

  /// The end of the range that contains all keys with this prefix, as clients compute it
  /// (spec/api.md §3.1).
  static ByteString prefixEnd(ByteString prefix) {
    for (int i = prefix.size() - 1; i >= 0; i--) {
      if (prefix.byteAt(i) != (byte) 0xff) {
        return prefix
            .substring(0, i)
            .concat(ByteString.copyFrom(new byte[] {(byte) (prefix.byteAt(i) + 1)}));
      }
    }
    return ZERO;
  }
}
