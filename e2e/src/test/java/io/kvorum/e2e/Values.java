package io.kvorum.e2e;

import com.google.protobuf.ByteString;
import java.nio.charset.StandardCharsets;
import java.util.SplittableRandom;
import java.util.random.RandomGenerator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// Generates values on both sides of the size at which they move to blob files (decision 8).
///
/// A short label determines every byte of its value, so tests can record and compare labels.
public final class Values {
  /// The size of the smallest value that is stored in a blob file.
  public static final int MIN_BLOB_BYTES = 2_048;

  private static final int MAX_LABEL_BYTES = 64;
  private static final Pattern LABEL = Pattern.compile("([^#]*#\\d{1,7}) ");

  private Values() {}

  /// Returns a label for a value of random size.
  public static String label(String name, RandomGenerator random) {
    int size =
        switch (random.nextInt(8)) {
          case 0 -> MIN_BLOB_BYTES - 1;
          case 1 -> MIN_BLOB_BYTES;
          case 2 -> random.nextInt(MIN_BLOB_BYTES + 1, 20_000);
          default -> random.nextInt(MAX_LABEL_BYTES, 400);
        };
    return label(name, size);
  }

  public static String label(String name, int size) {
    return name + "#" + size;
  }

  /// Returns a value of random size.
  public static ByteString random(RandomGenerator random) {
    return of(label(Integer.toHexString(random.nextInt()), random));
  }

  /// Returns the value for a label: the label itself, random bytes, and a compressible tail.
  public static ByteString of(String label) {
    int size = Integer.parseInt(label.substring(label.indexOf('#') + 1));
    byte[] noise = new byte[size / 2];
    new SplittableRandom(label.hashCode()).nextBytes(noise);
    return ByteString.copyFromUtf8(label + " ")
        .concat(ByteString.copyFrom(noise))
        .concat(ByteString.copyFrom(new byte[size]))
        .substring(0, size);
  }

  /// Returns the label of a value if every byte is intact, and a description of it otherwise.
  public static String labelOf(ByteString value) {
    ByteString head = value.substring(0, Math.min(value.size(), MAX_LABEL_BYTES));
    Matcher label = LABEL.matcher(head.toString(StandardCharsets.ISO_8859_1));
    return label.lookingAt() && of(label.group(1)).equals(value)
        ? label.group(1)
        : "corrupt value " + value;
  }
}
