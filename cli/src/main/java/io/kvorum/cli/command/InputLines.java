package io.kvorum.cli.command;

import com.google.protobuf.ByteString;
import com.google.protobuf.TextFormat;
import com.google.protobuf.TextFormat.InvalidEscapeSequenceException;
import java.io.IOException;
import java.io.InputStream;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// Reads and tokenizes the lines that `txn` and `watch --interactive` accept on stdin.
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
    for (int next = in.read(); next != '\n'; next = in.read()) {
      if (next < 0) {
        throw CommandException.invalidInput("unexpected end of input");
      }
      line.write(next);
    }
    return withoutByteOrderMark(SurrogateEscape.decode(line.toByteString())).strip();
  }

  /// Removes the invisible character with which some editors begin a file.
  public static String withoutByteOrderMark(String line) {
    return line.startsWith("\uFEFF") ? line.substring(1) : line;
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
