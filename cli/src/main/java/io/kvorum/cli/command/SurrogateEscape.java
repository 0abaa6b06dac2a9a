package io.kvorum.cli.command;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.ByteString;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.CharsetDecoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

/// Lossless UTF-8 decoding, as in Python's `surrogateescape` error handler (PEP 383).
///
/// Keys and values are arbitrary bytes, but picocli parses strings. Each byte that is not valid
/// UTF-8 passes through the parser as an unpaired surrogate, and [#encode] restores it.
public final class SurrogateEscape {
  private static final int ESCAPE_BASE = 0xDC00;

  private SurrogateEscape() {}

  public static String decode(ByteString bytes) {
    CharsetDecoder decoder = UTF_8.newDecoder();
    ByteBuffer in = bytes.asReadOnlyByteBuffer();
    CharBuffer out = CharBuffer.allocate(bytes.size());
    while (decoder.decode(in, out, true).isError()) {
      out.put((char) (ESCAPE_BASE + Byte.toUnsignedInt(in.get())));
    }
    return out.flip().toString();
  }

  public static ByteString encode(String text) {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    for (int codePoint : text.codePoints().toArray()) {
      if (Character.getType(codePoint) == Character.SURROGATE) {
        out.write(codePoint - ESCAPE_BASE);
      } else {
        out.writeBytes(Character.toString(codePoint).getBytes(UTF_8));
      }
    }
    return ByteString.copyFrom(out.toByteArray());
  }

  /// Re-decodes the process arguments from their original bytes. The JVM decodes them with the
  /// locale's charset and replaces invalid sequences, which would corrupt a key.
  public static List<String> processArguments(String[] arguments) {
    if (Stream.of(arguments).allMatch(StandardCharsets.US_ASCII.newEncoder()::canEncode)) {
      return List.of(arguments);
    }
    try {
      ByteString original = ByteString.copyFrom(Files.readAllBytes(Path.of("/proc/self/cmdline")));
      List<String> argv = List.of(decode(original).split("\0", -1));
      int end = argv.size() - 1; // the last argument is also NUL-terminated
      return argv.subList(end - arguments.length, end);
    } catch (IOException _) {
      return List.of(arguments); // not Linux
    }
  }
}
