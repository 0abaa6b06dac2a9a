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
final class InputMutator {
  private static final int MAX_MUTATIONS = 4;
  private static final int MAX_SLICE_BYTES = 64;
  private static final int MAX_REPETITIONS = 1_000;
  private static final int MAX_NUMBER_BYTES = 8;
  private static final int[] BOUNDARY_LEADING_BYTES = {0, 0x7f, 0x80, 0xff};

  private final SplittableRandom random;

  private enum Mutation {
    FLIP,
    REMOVE,
    REPEAT,
    INSERT,
    CUT,
    EXTREME
  }

  InputMutator(long seed) {
    this.random = new SplittableRandom(seed);
  }

  /// Returns the input with up to four mutations. Some inputs are left unchanged and must still be
  /// accepted.
  ByteString next(ByteString input) {
    ByteString mutate = input;
    for (int changes = random.nextInt(MAX_MUTATIONS + 1); changes > 0; changes--) {
      mutate = mutate(mutate);
    }
    return mutate;
  }

  private ByteString mutate(ByteString input) {
    int from = random.nextInt(input.size() + 1);
    int to = Math.min(input.size(), from + 1 + random.nextInt(MAX_SLICE_BYTES));
    ByteString head = input.substring(0, from);
    ByteString slice = input.substring(from, to);
    ByteString tail = input.substring(to);
    return switch (Mutation.values()[random.nextInt(Mutation.values().length)]) {
      case FLIP -> head.concat(flipBit(slice)).concat(tail);
      case REMOVE -> head.concat(tail);
      case REPEAT -> head.concat(repeat(slice)).concat(tail);
      case INSERT -> head.concat(randomBytes()).concat(slice).concat(tail);
      case CUT -> head;
      case EXTREME -> {
        ByteString number = boundaryValue();
        yield head.concat(number)
            .concat(input.substring(Math.min(input.size(), from + number.size())));
      }
    };
  }

  /// Flips one bit of the first byte.
  private ByteString flipBit(ByteString slice) {
    if (slice.isEmpty()) {
      return slice;
    }
    byte first = (byte) (slice.byteAt(0) ^ (1 << random.nextInt(Byte.SIZE)));
    return ByteString.copyFrom(new byte[] {first}).concat(slice.substring(1));
  }

  /// Biased toward few repetitions.
  private ByteString repeat(ByteString slice) {
    int times = 2 + random.nextInt(1 + random.nextInt(MAX_REPETITIONS));
    return ByteString.copyFrom(Collections.nCopies(times, slice));
  }

  private ByteString randomBytes() {
    byte[] bytes = new byte[1 + random.nextInt(MAX_SLICE_BYTES)];
    random.nextBytes(bytes);
    return ByteString.copyFrom(bytes);
  }

  /// Returns the minimum or maximum value of a signed or unsigned integer of up to eight bytes.
  private ByteString boundaryValue() {
    byte[] number = new byte[1 + random.nextInt(MAX_NUMBER_BYTES)];
    int first = BOUNDARY_LEADING_BYTES[random.nextInt(BOUNDARY_LEADING_BYTES.length)];
    Arrays.fill(number, (byte) ((first & 1) == 0 ? 0 : 0xff));
    number[0] = (byte) first;
    return ByteString.copyFrom(number);
  }

  /// Splits an input into the chunks to send: usually one, otherwise several of random length.
  List<ByteString> split(ByteString input) {
    List<ByteString> chunks = new ArrayList<>();
    ByteString rest = input;
    while (!rest.isEmpty()) {
      int length = random.nextBoolean() ? rest.size() : 1 + random.nextInt(rest.size());
      chunks.add(rest.substring(0, length));
      rest = rest.substring(length);
    }
    return chunks;
  }
}
