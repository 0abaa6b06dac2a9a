package io.kvorum.cli.ctl.form;

import com.google.protobuf.ByteString;
import java.nio.charset.StandardCharsets;

/// Formats single values. Several forms share these methods.
final class Texts {
  private static final String[] SIZES = {"B", "kB", "MB", "GB", "TB", "PB", "EB"};

  private Texts() {}

  static String bytes(ByteString value) {
    return value.toString(StandardCharsets.ISO_8859_1);
  }

  /// Writes `foo` as `\x66\x6f\x6f`.
  static String escapedHex(ByteString value) {
    StringBuilder text = new StringBuilder(4 * value.size());
    for (int i = 0; i < value.size(); i++) {
      text.append("\\x").append(hex(value.byteAt(i) & 0xff, 2, '0'));
    }
    return text.toString();
  }

  /// Writes an id without leading zeros.
  static String hex(long id) {
    return Long.toHexString(id);
  }

  static String hex(long id, int width, char fill) {
    String digits = Long.toHexString(id);
    return String.valueOf(fill).repeat(Math.max(0, width - digits.length())) + digits;
  }

  /// Writes the id of a lease. Like Go, writes a negative id with a minus sign.
  static String lease(long id) {
    return id < 0 ? "-" + hex(-id, 15, '0') : hex(id, 16, '0');
  }

  /// Writes a size in decimal units, with one decimal place below ten: `4.1 kB`, `12 MB`.
  static String size(long bytes) {
    if (bytes < 10) {
      return bytes + " B";
    }
    int unit = (int) Math.floor(Math.log((double) bytes) / Math.log(1000));
    double tenths = Math.floor(bytes / Math.pow(1000, unit) * 10 + 0.5);
    String number =
        tenths < 100
            ? (long) tenths / 10 + "." + (long) tenths % 10
            : Long.toString((long) Math.rint(tenths / 10));
    return number + " " + SIZES[unit];
  }
}
