package io.kvorum.client.core.tls;

import java.io.ByteArrayOutputStream;
import java.math.BigInteger;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.time.format.DateTimeFormatter;
import java.util.Locale;

/// A minimal DER encoder (ITU-T X.690) for keys and self-signed certificates. The JDK has no public
/// one.
public final class Der {
  private static final int INTEGER = 0x02;
  private static final int BIT_STRING = 0x03;
  private static final int OCTET_STRING = 0x04;
  private static final int NULL = 0x05;
  private static final int OBJECT_IDENTIFIER = 0x06;
  private static final int UTC_TIME = 0x17;
  private static final int GENERALIZED_TIME = 0x18;
  private static final int SEQUENCE = 0x30;
  private static final int CONTEXT = 0x80;
  private static final int CONSTRUCTED = 0x20;

  /// Dates in this year or later are encoded as GeneralizedTime, with a four-digit year.
  private static final int FIRST_GENERALIZED_YEAR = 2050;

  private Der() {}

  public static byte[] sequence(byte[]... parts) {
    return encode(SEQUENCE, parts);
  }

  /// Wraps a value in an explicit context-specific tag.
  public static byte[] explicit(int number, byte[] value) {
    return encode(CONTEXT | CONSTRUCTED | number, value);
  }

  /// Encodes content with an implicit context-specific tag.
  public static byte[] implicit(int number, byte[] content) {
    return encode(CONTEXT | number, content);
  }

  public static byte[] integer(BigInteger value) {
    return encode(INTEGER, value.toByteArray());
  }

  static byte[] nullValue() {
    return encode(NULL);
  }

  public static byte[] octetString(byte[] content) {
    return encode(OCTET_STRING, content);
  }

  public static byte[] bitString(byte[] content) {
    byte[] unusedBits = {0};
    return encode(BIT_STRING, unusedBits, content);
  }

  /// Encodes an object identifier given in dotted notation, such as `2.5.29.17`.
  public static byte[] oid(String dotted) {
    String[] arcs = dotted.split("\\.", -1);
    ByteArrayOutputStream content = new ByteArrayOutputStream();
    content.write(40 * Integer.parseInt(arcs[0]) + Integer.parseInt(arcs[1]));
    for (int i = 2; i < arcs.length; i++) {
      int number = Integer.parseInt(arcs[i]);
      for (int shift = 28; shift > 0; shift -= 7) {
        if (number >>> shift != 0) {
          content.write(0x80 | number >>> shift);
        }
      }
      content.write(number & 0x7f);
    }
    return encode(OBJECT_IDENTIFIER, content.toByteArray());
  }

  public static byte[] time(Instant instant) {
    ZonedDateTime time = instant.atZone(ZoneOffset.UTC);
    boolean isGeneralized = time.getYear() >= FIRST_GENERALIZED_YEAR;
    String text =
        DateTimeFormatter.ofPattern((isGeneralized ? "yyyy" : "yy") + "MMddHHmmss'Z'", Locale.ROOT)
            .format(time);
    return encode(
        isGeneralized ? GENERALIZED_TIME : UTC_TIME, text.getBytes(StandardCharsets.US_ASCII));
  }

  private static byte[] encode(int tag, byte[]... parts) {
    int length = 0;
    for (byte[] part : parts) {
      length += part.length;
    }
    ByteArrayOutputStream out = new ByteArrayOutputStream(length + 1 + Integer.BYTES);
    out.write(tag);
    if (length < 0x80) {
      out.write(length);
    } else {
      int lengthBytes = (Integer.SIZE - Integer.numberOfLeadingZeros(length) + 7) / 8;
      out.write(0x80 | lengthBytes);
      for (int shift = 8 * (lengthBytes - 1); shift >= 0; shift -= 8) {
        out.write(length >>> shift);
      }
    }
    for (byte[] part : parts) {
      out.writeBytes(part);
    }
    return out.toByteArray();
  }
}
