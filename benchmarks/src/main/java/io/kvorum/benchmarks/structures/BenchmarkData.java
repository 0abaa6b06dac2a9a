package io.kvorum.benchmarks.structures;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import java.nio.charset.StandardCharsets;
import java.util.SplittableRandom;

/// Benchmark data: 40-byte keys that sort numerically, and incompressible 256-byte values.
final class BenchmarkData {
  private static final byte[] FIRST_KEY =
      "benchmark/000000000000000000000000000000".getBytes(StandardCharsets.US_ASCII);
  private static final int VALUE_BYTES = 256;

  private BenchmarkData() {}

  static ByteString key(int number) {
    byte[] key = FIRST_KEY.clone();
    int position = key.length;
    for (int remaining = number; remaining > 0; remaining /= 10) {
      key[--position] += (byte) (remaining % 10);
    }
    return UnsafeByteOperations.unsafeWrap(key);
  }

  static ByteString value(SplittableRandom random) {
    byte[] value = new byte[VALUE_BYTES];
    random.nextBytes(value);
    return UnsafeByteOperations.unsafeWrap(value);
  }

  /// Returns a deterministic random permutation of the numbers below `count`.
  static int[] shuffled(int count) {
    SplittableRandom random = new SplittableRandom(count);
    int[] numbers = new int[count];
    for (int i = 0; i < count; i++) {
      int other = random.nextInt(i + 1);
      numbers[i] = numbers[other];
      numbers[other] = i;
    }
    return numbers;
  }
}
