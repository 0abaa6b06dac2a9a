package io.kvorum.e2e.differential;

import com.google.protobuf.ByteString;
import io.kvorum.e2e.Values;
import java.util.List;

/// The keys and values used in scripts. The set is small so that requests often hit the same key.
final class Keys {
  static final ByteString ZERO = bytes(0);

  /// A sentinel key, written only to determine when all earlier events must have arrived.
  static final ByteString MARKER = ByteString.copyFromUtf8("~marker");

  /// Includes keys that are prefixes of others, the smallest possible key, and bytes above 0x7f.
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

  /// Includes sizes around the blob threshold, a large value that is a prefix of another, and two
  /// that differ only in their last byte.
  static final List<ByteString> VALUES =
      List.of(
          ByteString.EMPTY,
          text("v"),
          text("w"),
          bytes(0),
          bytes(0xff),
          text("value"),
          text("v".repeat(Values.MIN_BLOB_BYTES - 1)),
          text("v".repeat(Values.MIN_BLOB_BYTES)),
          text("v".repeat(Values.MIN_BLOB_BYTES - 1) + "w"),
          Values.of(Values.label("large", 9_000)));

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

  /// Returns the range end for a prefix, as clients compute it (spec/api.md §3.1).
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
