package io.kvorum.benchmarks.load;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import java.util.SplittableRandom;

/// Generates random, incompressible values of a fixed size as zero-copy slices of one block.
public final class ValueGenerator {
  private static final int OFFSET_COUNT = 1 << 20;

  private final ByteString block;
  private final int size;

  public ValueGenerator(int size) {
    byte[] bytes = new byte[OFFSET_COUNT + size];
    new SplittableRandom(20).nextBytes(bytes);
    this.block = UnsafeByteOperations.unsafeWrap(bytes);
    this.size = size;
  }

  public ByteString next(SplittableRandom random) {
    int start = random.nextInt(OFFSET_COUNT);
    return block.substring(start, start + size);
  }
}
