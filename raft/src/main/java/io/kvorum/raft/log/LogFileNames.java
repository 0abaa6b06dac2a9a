package io.kvorum.raft.log;

import java.util.HexFormat;
import java.util.OptionalLong;

/// The file names used in a log directory. See decision 4.
final class LogFileNames {
  static final String BALLAST = "ballast";
  static final String EPOCH = "epoch";
  static final String LOCK = "lock";
  static final String TEMP_SUFFIX = ".tmp";
  static final String TORN_PREFIX = "torn-";

  private static final String SEGMENT_SUFFIX = ".segment";
  private static final HexFormat HEX = HexFormat.of();

  private LogFileNames() {}

  static String segment(long number) {
    return HEX.toHexDigits(number) + SEGMENT_SUFFIX;
  }

  /// The name of an obsolete segment that is waiting to be reused.
  static String recycled(long number) {
    return "spare-" + HEX.toHexDigits(number) + TEMP_SUFFIX;
  }

  /// Parses the segment number from a file name; empty if the file is not a segment.
  static OptionalLong parseSegmentNumber(String name) {
    int digits = name.length() - SEGMENT_SUFFIX.length();
    if (digits != 16 || !name.endsWith(SEGMENT_SUFFIX)) {
      return OptionalLong.empty();
    }
    for (int i = 0; i < digits; i++) {
      if (!HexFormat.isHexDigit(name.charAt(i))) {
        return OptionalLong.empty();
      }
    }
    return OptionalLong.of(HexFormat.fromHexDigitsToLong(name, 0, digits));
  }

  static String torn(long number, long offset) {
    return TORN_PREFIX + HEX.toHexDigits(number) + "-" + HEX.toHexDigits(offset, 8);
  }
}
