package io.kvorum.cli.output;

import io.kvorum.cli.command.SurrogateEscape;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// Quotes the arguments of the commands that are printed for a user to paste into any POSIX shell.
public final class ShellWord {
  /// The characters that a terminal shows as they are, as the contents of a character class.
  public static final String VISIBLE = "\\p{L}\\p{M}\\p{N}\\p{P}\\p{S}";

  private static final Pattern PLAIN = Pattern.compile("[\\w@%+=:,./-]+");
  private static final Pattern PRINTABLE = Pattern.compile("[" + VISIBLE + " ]*");

  /// Also what has a meaning for `printf`, or for an interactive shell within double quotes.
  private static final Pattern NEEDS_OCTAL = Pattern.compile("[^" + VISIBLE + " ]|[%\\\\'\"!]|^-");

  private ShellWord() {}

  /// Returns one word that a shell expands to `argument`, which cannot contain NUL.
  ///
  /// Control characters must not reach the terminal, and dash does not know `$'...'`, so `printf`
  /// produces them. A command substitution drops newlines at its end, so only those are literal.
  public static String of(String argument) {
    if (PLAIN.matcher(argument).matches()) {
      return argument;
    }
    if (PRINTABLE.matcher(argument).matches()) {
      return "'" + argument.replace("'", "'\\''") + "'";
    }
    int end = argument.length();
    while (end > 0 && argument.charAt(end - 1) == '\n') {
      end--;
    }
    String format =
        NEEDS_OCTAL
            .matcher(argument.substring(0, end))
            .replaceAll(match -> Matcher.quoteReplacement(octal(match.group())));
    return "\"$(printf '" + format + "')" + argument.substring(end) + "\"";
  }

  private static String octal(String character) {
    StringBuilder escapes = new StringBuilder();
    for (byte unit : SurrogateEscape.encode(character).toByteArray()) {
      escapes.append("\\%03o".formatted(unit));
    }
    return escapes.toString();
  }
}
