package io.kvorum.backup;

import java.util.Arrays;
import java.util.SplittableRandom;

/// Corrupts files in various ways.
public final class FileCorruptor {
  private FileCorruptor() {}

  /// Truncates the data, flips a bit, or overwrites a region with zeros or random bytes.
  public static byte[] corrupt(byte[] original, SplittableRandom random) {
    int at = random.nextInt(original.length);
    byte[] corrupted = original.clone();
    switch (random.nextInt(5)) {
      case 0 -> corrupted = Arrays.copyOf(original, at);
      case 1 -> corrupted = Arrays.copyOf(original, at / 512 * 512 + 32);
      case 2 -> corrupted[at] ^= (byte) (1 << random.nextInt(8));
      case 3 -> {
        int page = at / 1024 * 1024;
        Arrays.fill(corrupted, page, Math.min(page + 1024, corrupted.length), (byte) 0);
      }
      default -> {
        for (int i = at; i < Math.min(at + 8, corrupted.length); i++) {
          corrupted[i] = (byte) random.nextInt();
        }
      }
    }
    if (Arrays.equals(corrupted, original)) {
      corrupted[at] ^= 1;
    }
    return corrupted;
  }
}
