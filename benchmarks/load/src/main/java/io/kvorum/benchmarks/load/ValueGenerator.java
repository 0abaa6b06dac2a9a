package io.kvorum.benchmarks.load;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import java.nio.ByteBuffer;
import java.util.SplittableRandom;

/// Generates values. Every value is new, so that a server gains nothing from deduplication.
/// Thread-safe.
@FunctionalInterface
public interface ValueGenerator {
  int POD_BYTES = 8 << 10;

  /// Far above what servers accept by default.
  int MAX_BYTES = 64 << 20;

  ByteString next(SplittableRandom random);

  /// Returns a generator of incompressible values.
  static ValueGenerator random(int size) {
    if (size < 0 || size > MAX_BYTES) {
      throw new IllegalArgumentException("a value must have 0 to " + MAX_BYTES + " bytes: " + size);
    }
    return random -> {
      // Several times faster than SplittableRandom.nextBytes, which stores one byte at a time.
      ByteBuffer value = ByteBuffer.allocate(size + Long.BYTES);
      for (int offset = 0; offset < size; offset += Long.BYTES) {
        value.putLong(offset, random.nextLong());
      }
      return UnsafeByteOperations.unsafeWrap(value.array(), 0, size);
    };
  }

  /// Returns a generator of values of [#POD_BYTES] that resemble Kubernetes pods.
  static ValueGenerator pods() {
    return new ObjectGenerator(POD_BYTES, POD_BYTES);
  }
}
