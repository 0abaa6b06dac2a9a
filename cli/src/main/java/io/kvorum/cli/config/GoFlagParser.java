package io.kvorum.cli.config;

import io.kvorum.cli.output.Suggestions;
import io.kvorum.server.config.Setting;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Optional;
import java.util.SequencedMap;

/// Parses arguments the way Go's `flag` package does. `-name` and `--name` are equivalent. Values
/// are written `--name=value` or `--name value`; booleans accept only the first form. If a flag is
/// repeated, the last value wins. Parsing stops at `--` or at the first non-flag argument.
final class GoFlagParser {
  private GoFlagParser() {}

  /// The result of parsing.
  sealed interface Result {
    /// The validated flag values, in order of first appearance.
    record Parsed(SequencedMap<String, String> values) implements Result {}

    /// Help was requested with `-h` or `--help`.
    record HelpRequested() implements Result {}

    /// A flag is unknown or has an invalid value. The process prints usage and exits with code 2.
    record UsageError(String message) implements Result {}

    /// An unexpected non-flag argument was found.
    record UnexpectedArgument(String argument) implements Result {}
  }

  /// A flag as written on the command line. `value` is empty if there was no `=`.
  private record RawFlag(String name, Optional<String> value) {}

  static Result parse(List<String> arguments) {
    SequencedMap<String, String> values = new LinkedHashMap<>();
    int position = 0;
    while (position < arguments.size()) {
      String argument = arguments.get(position);
      position++;
      if (argument.length() < 2 || argument.charAt(0) != '-') {
        return new Result.UnexpectedArgument(argument);
      }
      if (argument.equals("--")) {
        return position < arguments.size()
            ? new Result.UnexpectedArgument(arguments.get(position))
            : new Result.Parsed(values);
      }
      RawFlag raw = split(argument);
      if (raw.name().isEmpty() || raw.name().startsWith("-")) {
        return new Result.UsageError("bad flag syntax: " + argument);
      }
      Optional<Setting<?>> flag = ProgramSettings.TABLE.find(raw.name());
      if (flag.isEmpty()) {
        return handleUndefinedFlag(raw.name());
      }
      String value;
      if (raw.value().isPresent()) {
        value = raw.value().get();
      } else if (flag.get().syntax() == Setting.Syntax.BOOL) {
        value = "true";
      } else if (position < arguments.size() && !isFlag(arguments.get(position))) {
        value = arguments.get(position);
        position++;
      } else {
        return new Result.UsageError("flag needs an argument: -" + raw.name());
      }
      Optional<String> error = flag.get().checkSyntax(value);
      if (error.isPresent()) {
        return new Result.UsageError(error.get());
      }
      if (value.isEmpty() && flag.get().syntax() == Setting.Syntax.URLS) {
        values.putIfAbsent(raw.name(), flag.get().defaultValue()); // etcd keeps the previous URLs
      } else {
        values.put(raw.name(), value);
      }
    }
    return new Result.Parsed(values);
  }

  /// Go takes such an argument for a value. An unset shell variable would then drop the next flag.
  private static boolean isFlag(String argument) {
    return argument.startsWith("--")
        && ProgramSettings.TABLE.find(split(argument).name()).isPresent();
  }

  private static Result handleUndefinedFlag(String name) {
    if (name.equals("h") || name.equals("help")) {
      return new Result.HelpRequested();
    }
    return new Result.UsageError(
        "flag provided but not defined: -"
            + name
            + Suggestions.didYouMean(name, ServerFlags.names()).map("\n"::concat).orElse(""));
  }

  private static RawFlag split(String argument) {
    String withoutDashes = argument.substring(argument.startsWith("--") ? 2 : 1);
    int equalsIndex = withoutDashes.indexOf('=');
    return equalsIndex <= 0
        ? new RawFlag(equalsIndex == 0 ? "" : withoutDashes, Optional.empty())
        : new RawFlag(
            withoutDashes.substring(0, equalsIndex),
            Optional.of(withoutDashes.substring(equalsIndex + 1)));
  }
}
