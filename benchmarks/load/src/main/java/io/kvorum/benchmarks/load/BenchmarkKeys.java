package io.kvorum.benchmarks.load;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import java.nio.charset.StandardCharsets;

/// A set of numbered keys. Each is a prefix followed by 20 digits, so keys sort numerically.
///
/// @param prefix the common prefix
/// @param count the number of keys
public record BenchmarkKeys(String prefix, int count) {
  private static final int DIGITS = 20;

  /// The prefix is 20 bytes long, so keys are 40 bytes.
  private static final String PREFIX = "/registry/benchmark/";

  public BenchmarkKeys {
    if (count < 1) {
      throw new IllegalArgumentException("key count must be positive: " + count);
    }
  }

  public static BenchmarkKeys of(int count) {
    return new BenchmarkKeys(PREFIX, count);
  }

  /// Returns the key with the given number. Passing `count` yields the exclusive range end.
  public ByteString key(long number) {
    byte[] prefixBytes = prefix.getBytes(StandardCharsets.US_ASCII);
    byte[] bytes = new byte[prefixBytes.length + DIGITS];
    System.arraycopy(prefixBytes, 0, bytes, 0, prefixBytes.length);
    long remaining = number;
    for (int i = bytes.length - 1; i >= prefixBytes.length; i--) {
      bytes[i] = (byte) ('0' + remaining % 10);
      remaining /= 10;
    }
    return UnsafeByteOperations.unsafeWrap(bytes);
  }

  /// The inverse of [#key].
  public long number(ByteString key) {
    return Long.parseLong(key.substring(prefix.length()).toStringUtf8());
  }

  public ByteString first() {
    return key(0);
  }

  /// The exclusive end of the key range.
  public ByteString end() {
    return key(count);
  }
}
