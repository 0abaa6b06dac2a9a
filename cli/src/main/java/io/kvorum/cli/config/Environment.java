package io.kvorum.cli.config;

import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;

/// Reads the `ETCD_*` environment variables. Empty variables are treated as unset. Unrecognized
/// ones only produce a warning, because deployments often set other variables with this prefix.
final class Environment {
  private static final String PREFIX = "ETCD_";

  private Environment() {}

  /// Returns the flags set in the environment. Setting a flag both there and in `commandLineValues`
  /// is a fatal error, because the intent is ambiguous.
  static NavigableMap<String, String> read(
      Map<String, String> variables,
      FlagTable table,
      Map<String, String> commandLineValues,
      List<Notice> notices)
      throws InvalidFlagException {
    NavigableMap<String, String> remaining = new TreeMap<>(variables);
    NavigableMap<String, String> values = new TreeMap<>();
    for (Flag flag : table.all()) {
      String variable = flag.envVarName();
      String value = remaining.remove(variable);
      if (value == null || value.isEmpty()) {
        continue;
      }
      if (flag.name().equals("version")) {
        notices.add(unrecognizedVariableWarning(variable));
        continue;
      }
      if (commandLineValues.containsKey(flag.name())) {
        throw InvalidFlagException.of(
            Notice.fatal(
                "conflicting environment variable is shadowed by corresponding command-line flag"
                    + " (either unset environment variable or disable flag))",
                Notice.field("environment-variable", variable)));
      }
      values.put(flag.name(), validate(flag, variable, value));
      notices.add(
          Notice.info(
              "recognized and used environment variable",
              Notice.field("variable-name", variable),
              Notice.field("variable-value", flag.isSecret() ? "***" : value)));
    }
    remaining.keySet().stream()
        .filter(name -> name.startsWith(PREFIX))
        .forEach(name -> notices.add(unrecognizedVariableWarning(name)));
    return values;
  }

  private static String validate(Flag flag, String variable, String value)
      throws InvalidFlagException {
    Optional<String> error = GoFlagParser.validate(flag, value);
    if (error.isPresent()) {
      throw InvalidFlagException.of(
          Notice.fatal(
              "failed to set flag from environment",
              Notice.field("environment-variable", variable),
              Notice.field("error", error.get())));
    }
    return value;
  }

  private static Notice unrecognizedVariableWarning(String variable) {
    return Notice.warn(
        "unrecognized environment variable", Notice.field("environment-variable", variable));
  }
}
