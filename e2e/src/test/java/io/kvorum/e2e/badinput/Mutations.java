package io.kvorum.e2e.badinput;

import com.google.protobuf.ByteString;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.SplittableRandom;

/// Derives malformed inputs from well-formed ones. It flips, removes, repeats and inserts bytes,
/// truncates the input, and substitutes boundary values, since some bytes are lengths.
/// Deterministic for a given seed. Not thread-safe.
final class Mutations {
  private static final int MOST_CHANGES = 4;
  private static final int LONGEST_PART = 64;
  private static final int MOST_REPETITIONS = 1_000;
  private static final int LONGEST_NUMBER = 8;
  private static final int[] FIRST_BYTES_OF_EXTREMES = {0, 0x7f, 0x80, 0xff};

  private final SplittableRandom random;

  private enum Change {
    FLIP,
    REMOVE,
    REPEAT,
    INSERT,
    CUT,
    EXTREME
  }

  Mutations(long seed) {
    this.random = new SplittableRandom(seed);
  }

  /// Returns the input with up to four mutations. Some inputs are left unchanged and must still be
  /// accepted.
  ByteString next(ByteString input) {
    ByteString changed = input;
    for (int changes = random.nextInt(MOST_CHANGES + 1); changes > 0; changes--) {
      changed = changed(changed);
    }
    return changed;
  }

  private ByteString changed(ByteString input) {
    int from = random.nextInt(input.size() + 1);
    int to = Math.min(input.size(), from + 1 + random.nextInt(LONGEST_PART));
    ByteString head = input.substring(0, from);
    ByteString part = input.substring(from, to);
    ByteString tail = input.substring(to);
    return switch (Change.values()[random.nextInt(Change.values().length)]) {
      case FLIP -> head.concat(flipped(part)).concat(tail);
      case REMOVE -> head.concat(tail);
      case REPEAT -> head.concat(repeated(part)).concat(tail);
      case INSERT -> head.concat(noise()).concat(part).concat(tail);
      case CUT -> head;
      case EXTREME -> {
        ByteString number = extreme();
        yield head.concat(number)
            .concat(input.substring(Math.min(input.size(), from + number.size())));
      }
    };
  }

  /// Flips one bit of the first byte.
  private ByteString flipped(ByteString part) {
    if (part.isEmpty()) {
      return part;
    }
    byte first = (byte) (part.byteAt(0) ^ (1 << random.nextInt(Byte.SIZE)));
    return ByteString.copyFrom(new byte[] {first}).concat(part.substring(1));
  }

  /// Biased toward few repetitions.
  private ByteString repeated(ByteString part) {
    int times = 2 + random.nextInt(1 + random.nextInt(MOST_REPETITIONS));
    return ByteString.copyFrom(Collections.nCopies(times, part));
  }

  private ByteString noise() {
    byte[] bytes = new byte[1 + random.nextInt(LONGEST_PART)];
    random.nextBytes(bytes);
    return ByteString.copyFrom(bytes);
  }

  /// Returns the minimum or maximum value of a signed or unsigned integer of up to eight bytes.
  private ByteString extreme() {
    byte[] number = new byte[1 + random.nextInt(LONGEST_NUMBER)];
    int first = FIRST_BYTES_OF_EXTREMES[random.nextInt(FIRST_BYTES_OF_EXTREMES.length)];
    Arrays.fill(number, (byte) ((first & 1) == 0 ? 0 : 0xff));
    number[0] = (byte) first;
    return ByteString.copyFrom(number);
  }

  /// Splits an input into the chunks to send: usually one, otherwise several of random length.
  List<ByteString> pieces(ByteString input) {
    List<ByteString> pieces = new ArrayList<>();
    ByteString rest = input;
    while (!rest.isEmpty()) {
      int length = random.nextBoolean() ? rest.size() : 1 + random.nextInt(rest.size());
      pieces.add(rest.substring(0, length));
      rest = rest.substring(length);
    }
    return pieces;
  }
}
