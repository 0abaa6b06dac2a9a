package io.kvorum.cli.config;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Optional;
import java.util.SequencedMap;

/// Parses arguments the way Go's `flag` package does. `-name` and `--name` are equivalent. Values
/// are written `--name=value` or `--name value`; booleans accept only the first form. If a flag is
/// repeated, the last value wins. Parsing stops at `--` or at the first non-flag argument.
final class GoFlagSyntax {
  private GoFlagSyntax() {}

  /// The result of parsing.
  sealed interface Outcome {
    /// The validated flag values, in order of first appearance.
    record Given(SequencedMap<String, String> texts) implements Outcome {}

    /// Help was requested with `-h` or `--help`.
    record HelpAsked() implements Outcome {}

    /// A flag is unknown or has an invalid value. The process prints usage and exits with code 2.
    record Unusable(String message) implements Outcome {}

    /// An unexpected non-flag argument was found.
    record Leftover(String word) implements Outcome {}
  }

  /// A flag as written on the command line. `text` is empty if there was no `=`.
  private record Written(String name, Optional<String> text) {}

  static Outcome parse(List<String> arguments, FlagTable table) {
    SequencedMap<String, String> texts = new LinkedHashMap<>();
    int position = 0;
    while (position < arguments.size()) {
      String word = arguments.get(position);
      position++;
      if (word.length() < 2 || word.charAt(0) != '-') {
        return new Outcome.Leftover(word);
      }
      if (word.equals("--")) {
        return position < arguments.size()
            ? new Outcome.Leftover(arguments.get(position))
            : new Outcome.Given(texts);
      }
      Written written = split(word);
      if (written.name().isEmpty() || written.name().startsWith("-")) {
        return new Outcome.Unusable("bad flag syntax: " + word);
      }
      Optional<Flag> flag = table.find(written.name());
      if (flag.isEmpty()) {
        return notDefined(written.name());
      }
      String text;
      if (written.text().isPresent()) {
        text = written.text().get();
      } else if (flag.get().kind() == Flag.Kind.BOOL) {
        text = "true";
      } else if (position < arguments.size()) {
        text = arguments.get(position);
        position++;
      } else {
        return new Outcome.Unusable("flag needs an argument: -" + written.name());
      }
      Optional<String> problem = problemWith(flag.get(), text);
      if (problem.isPresent()) {
        return new Outcome.Unusable(problem.get());
      }
      texts.put(written.name(), text);
    }
    return new Outcome.Given(texts);
  }

  private static Outcome notDefined(String name) {
    return name.equals("h") || name.equals("help")
        ? new Outcome.HelpAsked()
        : new Outcome.Unusable("flag provided but not defined: -" + name);
  }

  private static Written split(String word) {
    String bare = word.substring(word.startsWith("--") ? 2 : 1);
    int equals = bare.indexOf('=');
    return equals <= 0
        ? new Written(equals == 0 ? "" : bare, Optional.empty())
        : new Written(bare.substring(0, equals), Optional.of(bare.substring(equals + 1)));
  }

  /// Returns Go's error message if `text` is not a valid value for `flag`.
  static Optional<String> problemWith(Flag flag, String text) {
    Optional<String> reason = flag.kind().problemWith(text);
    if (reason.isEmpty() && !flag.choices().isEmpty() && !flag.choices().contains(text)) {
      reason = Optional.of("invalid value \"" + text + "\"");
    }
    String what = flag.kind() == Flag.Kind.BOOL ? "invalid boolean value" : "invalid value";
    String of = flag.kind() == Flag.Kind.BOOL ? " for -" : " for flag -";
    return reason.map(why -> what + " \"" + text + "\"" + of + flag.name() + ": " + why);
  }
}
