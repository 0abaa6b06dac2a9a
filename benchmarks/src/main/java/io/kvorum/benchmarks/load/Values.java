package io.kvorum.benchmarks.load;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import java.util.SplittableRandom;

/// Generates random, incompressible values of a fixed size as zero-copy slices of one block.
public final class Values {
  private static final int STARTS = 1 << 20;

  private final ByteString block;
  private final int size;

  public Values(int size) {
    byte[] bytes = new byte[STARTS + size];
    new SplittableRandom(20).nextBytes(bytes);
    this.block = UnsafeByteOperations.unsafeWrap(bytes);
    this.size = size;
  }

  public ByteString next(SplittableRandom random) {
    int start = random.nextInt(STARTS);
    return block.substring(start, start + size);
  }
}
