package io.kvorum.backup;

import java.util.Arrays;
import java.util.SplittableRandom;

/// Corrupts files in various ways.
public final class Damages {
  private Damages() {}

  /// Truncates the data, flips a bit, or overwrites a region with zeros or random bytes.
  public static byte[] damage(byte[] whole, SplittableRandom random) {
    int at = random.nextInt(whole.length);
    byte[] damaged = whole.clone();
    switch (random.nextInt(5)) {
      case 0 -> damaged = Arrays.copyOf(whole, at);
      case 1 -> damaged = Arrays.copyOf(whole, at / 512 * 512 + 32);
      case 2 -> damaged[at] ^= (byte) (1 << random.nextInt(8));
      case 3 -> {
        int page = at / 1024 * 1024;
        Arrays.fill(damaged, page, Math.min(page + 1024, damaged.length), (byte) 0);
      }
      default -> {
        for (int i = at; i < Math.min(at + 8, damaged.length); i++) {
          damaged[i] = (byte) random.nextInt();
        }
      }
    }
    if (Arrays.equals(damaged, whole)) {
      damaged[at] ^= 1;
    }
    return damaged;
  }
}
