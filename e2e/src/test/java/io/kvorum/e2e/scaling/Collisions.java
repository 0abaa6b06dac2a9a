package io.kvorum.e2e.scaling;

import com.google.protobuf.ByteString;

/// Generates distinct values that all have the same hash code.
final class Collisions {
  private static final int BITS = 16;

  private Collisions() {}

  /// Returns one of 65,536 strings. "Aa" and "BB" have the same hash code, and so do all sequences
  /// of them that are equally long.
  static String string(int index) {
    StringBuilder text = new StringBuilder();
    for (int bit = 0; bit < BITS; bit++) {
      text.append((index >> bit & 1) == 0 ? "Aa" : "BB");
    }
    return text.toString();
  }

  /// Like [#string], for keys, whose hash function has the same form.
  static ByteString key(String prefix, int index) {
    return ByteString.copyFromUtf8(prefix + string(index));
  }

  /// Returns a positive number whose halves cancel each other out in [Long#hashCode].
  static long id(int index) {
    long half = index + 1L;
    return half << Integer.SIZE | half;
  }
}
