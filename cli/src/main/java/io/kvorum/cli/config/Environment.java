package io.kvorum.cli.config;

import io.kvorum.server.config.Setting;
import io.kvorum.server.config.Settings;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;

/// Reads the environment: `ETCD_*` variables for etcd's flags, and `KVORUM_*` variables for
/// Kvorum's own. Empty variables are treated as unset. A misspelled one fails startup. Other
/// unrecognized ones only produce a warning, because deployments often set variables with these
/// prefixes, and Kubernetes adds some for a service named `etcd`.
public final class Environment {
  private static final String ETCD_PREFIX = "ETCD_";
  private static final String KVORUM_PREFIX = "KVORUM_";
  private static final Set<String> LAUNCHER_VARIABLES =
      Set.of("KVORUM_HOME", "KVORUM_JAVA_HOME", "KVORUM_JAVA_OPTS", "KVORUM_COMMIT");

  private Environment() {}

  /// Returns whether `variable` sets a flag.
  public static boolean isSetting(String variable) {
    return (variable.startsWith(ETCD_PREFIX) || variable.startsWith(KVORUM_PREFIX))
        && flagsByVariable().containsKey(variable);
  }

  /// Returns the name of the variable for `flag`.
  static String variableOf(Setting<?> flag) {
    String name = flag.name().toUpperCase(Locale.ROOT).replace('-', '_');
    if (!Settings.isKvorumSpecific(flag)) {
      return ETCD_PREFIX + name;
    }
    return name.startsWith(KVORUM_PREFIX) ? name : KVORUM_PREFIX + name;
  }

  private static boolean hasVariable(Setting<?> flag) {
    return !Settings.isRemovedFromEtcd(flag) && !flag.name().equals("version");
  }

  private static Map<String, Setting<?>> flagsByVariable() {
    Map<String, Setting<?>> flags = new LinkedHashMap<>();
    for (Setting<?> flag : ProgramSettings.TABLE.all()) {
      if (hasVariable(flag)) {
        flags.put(variableOf(flag), flag);
      }
    }
    return flags;
  }

  /// Returns the flags set in the environment. Setting a flag both there and in `commandLineValues`
  /// is a fatal error, because the intent is ambiguous.
  static NavigableMap<String, String> read(
      Map<String, String> variables, Map<String, String> commandLineValues, List<Notice> notices)
      throws InvalidFlagException {
    NavigableMap<String, String> remaining = new TreeMap<>(variables);
    NavigableMap<String, String> values = new TreeMap<>();
    for (Map.Entry<String, Setting<?>> entry : flagsByVariable().entrySet()) {
      String variable = entry.getKey();
      Setting<?> flag = entry.getValue();
      String value = remaining.remove(variable);
      if (value == null || value.isEmpty()) {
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
    remaining.keySet().removeAll(LAUNCHER_VARIABLES);
    refuseMisspelled(
        remaining,
        flag -> values.containsKey(flag.name()) || commandLineValues.containsKey(flag.name()));
    remaining.keySet().stream()
        .filter(name -> name.startsWith(ETCD_PREFIX) || name.startsWith(KVORUM_PREFIX))
        .forEach(name -> notices.add(unrecognizedVariableWarning(name)));
    return values;
  }

  /// Fails if a variable is misspelled, unless its flag is `harmless` to lose.
  static void checkSpelling(Map<String, String> variables, Predicate<Setting<?>> harmless)
      throws InvalidFlagException {
    Map<String, String> unknown = new TreeMap<>(variables);
    unknown.keySet().removeAll(flagsByVariable().keySet());
    unknown.keySet().removeAll(LAUNCHER_VARIABLES);
    refuseMisspelled(unknown, harmless);
  }

  /// Fails if one of the `unknown` variables looks like that of a flag, or has the other prefix. It
  /// is taken for a script's own variable if the flag is set anyway, or could not have that value.
  private static void refuseMisspelled(Map<String, String> unknown, Predicate<Setting<?>> isSet)
      throws InvalidFlagException {
    Map<String, Setting<?>> flagsBySpelling = new LinkedHashMap<>();
    for (Setting<?> flag : ProgramSettings.TABLE.all()) {
      String name = variableOf(flag).split("_", 2)[1];
      flagsBySpelling.put(ETCD_PREFIX + name, flag);
      flagsBySpelling.put(KVORUM_PREFIX + name, flag);
    }
    Spelling spelling = new Spelling(flagsBySpelling.keySet());
    for (Map.Entry<String, String> variable : unknown.entrySet()) {
      String value = variable.getValue().strip();
      Optional<Setting<?>> meant =
          spelling
              .findMeant(variable.getKey())
              .<Setting<?>>map(flagsBySpelling::get)
              .filter(flag -> hasVariable(flag) && !isSet.test(flag))
              .filter(flag -> !value.isEmpty() && flag.checkSyntax(value).isEmpty());
      if (meant.isPresent()) {
        throw InvalidFlagException.invalid(
            "the environment variable %s is misspelled; rename it to %s, or unset it"
                .formatted(variable.getKey(), variableOf(meant.get())));
      }
    }
  }

  private static String validate(Setting<?> flag, String variable, String value)
      throws InvalidFlagException {
    Optional<String> error = flag.checkSyntax(value);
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
