package io.kvorum.cli.command;

import com.google.protobuf.ByteString;
import com.google.protobuf.TextFormat;
import com.google.protobuf.TextFormat.InvalidEscapeSequenceException;
import io.kvorum.client.core.Utf8;
import java.io.IOException;
import java.io.InputStream;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// Reads and tokenizes the lines that commands accept on stdin. Bytes that are not UTF-8 must be
/// written as escape sequences.
public final class InputLines {
  /// Matches a double-quoted string, which may contain escape sequences.
  public static final String QUOTED = "\"(?:[^\"\\\\]++|\\\\.)*+\"";

  private static final Pattern TOKEN = Pattern.compile(QUOTED + "|'[^']*'|[^\\s\"']\\S*");
  private static final Pattern ESCAPE =
      Pattern.compile("\\\\(x\\p{XDigit}{2}|u\\p{XDigit}{4}|U\\p{XDigit}{8}|[0-7]{3}|.)");

  private InputLines() {}

  /// Reads a line and strips leading and trailing whitespace.
  ///
  /// @throws CommandException on EOF, so that truncated input is never executed
  public static String read(InputStream in) throws IOException {
    ByteString.Output line = ByteString.newOutput();
    if (!copyLine(in, line)) {
      throw CommandException.invalidInput("unexpected end of input");
    }
    return decode(line).strip();
  }

  /// Reads a line as it is, without its line ending, which is optional.
  public static String readVerbatim(InputStream in) throws IOException {
    ByteString.Output line = ByteString.newOutput();
    var _ = copyLine(in, line);
    return decode(line).lines().findFirst().orElse("");
  }

  /// Returns false if the input ends before the line does.
  private static boolean copyLine(InputStream in, ByteString.Output line) throws IOException {
    for (int next = in.read(); next != '\n'; next = in.read()) {
      if (next < 0) {
        return false;
      }
      line.write(next);
    }
    return true;
  }

  private static String decode(ByteString.Output line) {
    try {
      return Utf8.decode(line.toByteString().toByteArray());
    } catch (Utf8.MalformedTextException _) {
      throw CommandException.invalidInput(
          "the text on stdin is not valid UTF-8; convert it to that encoding");
    }
  }

  /// Splits a line at whitespace outside of single or double quotes.
  public static List<String> split(String line) {
    return TOKEN.matcher(line).results().map(token -> unquote(token.group())).toList();
  }

  public static String unquote(String token) {
    return switch (token.charAt(0)) {
      case '"' ->
          ESCAPE.matcher(token.substring(1, token.length() - 1)).replaceAll(InputLines::unescape);
      case '\'' -> token.substring(1, token.length() - 1);
      default -> token;
    };
  }

  private static String unescape(MatchResult escape) {
    try {
      return Matcher.quoteReplacement(
          SurrogateEscape.decode(TextFormat.unescapeBytes(escape.group())));
    } catch (InvalidEscapeSequenceException _) {
      throw CommandException.invalidInput("invalid escape sequence " + escape.group());
    }
  }
}
