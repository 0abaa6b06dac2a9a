package io.kvorum.cli.admin;

import static io.kvorum.cli.output.ShellWord.VISIBLE;
import static java.util.stream.Collectors.joining;

import com.google.protobuf.ByteString;
import io.kvorum.cli.command.SurrogateEscape;
import io.kvorum.cli.output.Formatting;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// Makes untrusted data safe to print. Control characters could otherwise drive the terminal or
/// forge lines of output, and invisible characters could make one key look like another.
final class Escaping {
  private static final Pattern NEEDS_QUOTES = Pattern.compile("[^" + VISIBLE + "]|^\"|^$");
  private static final Pattern UNPRINTABLE = Pattern.compile("[^" + VISIBLE + " ]");
  private static final Pattern UNPRINTABLE_EXCEPT_TAB = Pattern.compile("[^" + VISIBLE + " \t]");

  private Escaping() {}

  /// Returns a key as it is if all of it is visible, and otherwise as a quoted string.
  static String key(ByteString key) {
    String text = SurrogateEscape.decode(key);
    return NEEDS_QUOTES.matcher(text).find() ? Formatting.quote(key) : text;
  }

  /// Escapes text for use within a line.
  static String text(String text) {
    return replace(UNPRINTABLE, text, Escaping::escapeSequence);
  }

  /// Like [#text], but keeps tabs, for a line of a value that is not in a table.
  static String line(String line) {
    return replace(UNPRINTABLE_EXCEPT_TAB, line, Escaping::escapeSequence);
  }

  /// Escapes the unprintable characters that JSON allows in strings, such as the C1 controls.
  static String json(String json) {
    return replace(
        UNPRINTABLE,
        json,
        character -> character.chars().mapToObj("\\u%04x"::formatted).collect(joining()));
  }

  private static String escapeSequence(String character) {
    String quoted = Formatting.quote(SurrogateEscape.encode(character));
    return quoted.substring(1, quoted.length() - 1);
  }

  private static String replace(Pattern pattern, String text, Function<String, String> escape) {
    return pattern
        .matcher(text)
        .replaceAll(match -> Matcher.quoteReplacement(escape.apply(match.group())));
  }
}
