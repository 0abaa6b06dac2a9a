package io.kvorum.e2e.nemesis;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import com.google.protobuf.ByteString;
import io.kvorum.e2e.Values;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;

/// A unique value that can be found in a member's files, so that damage hits data that is in use.
/// No worker reads its key: a member can serve an altered value until it notices the change.
///
/// @param label determines the value (see [Values])
record Canary(String label) {
  static final String KEY = "canary";

  private static final int FINGERPRINT_BYTES = 16;

  ByteString value() {
    return Values.of(label);
  }

  /// Returns those of the files that contain the value.
  List<Path> findIn(List<Path> files) throws IOException {
    List<Path> found = new ArrayList<>();
    for (Path file : files) {
      try {
        if (offsetIn(file) >= 0) {
          found.add(file);
        }
      } catch (NoSuchFileException _) {
        // A running member has just deleted it.
      }
    }
    return found;
  }

  /// Flips one bit of the value in each file that contains it, and returns those files.
  List<Path> flipBitIn(List<Path> files, SplittableRandom random) throws IOException {
    List<Path> flipped = new ArrayList<>();
    for (Path file : files) {
      try {
        int offset = offsetIn(file);
        if (offset >= 0) {
          MemberFiles.flipBit(file, offset + random.nextInt(FINGERPRINT_BYTES), random);
          flipped.add(file);
        }
      } catch (NoSuchFileException _) {
        // A running member has just deleted it.
      }
    }
    return flipped;
  }

  /// Looks for some of the value's random bytes, which compression leaves as they are.
  private int offsetIn(Path file) throws IOException {
    int start = label.length() + FINGERPRINT_BYTES;
    String fingerprint = value().substring(start, start + FINGERPRINT_BYTES).toString(ISO_8859_1);
    return Files.readString(file, ISO_8859_1).indexOf(fingerprint);
  }
}
