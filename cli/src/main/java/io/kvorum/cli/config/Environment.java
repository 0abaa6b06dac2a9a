package io.kvorum.cli.config;

import io.kvorum.server.config.Setting;
import io.kvorum.server.config.Settings;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;

/// Reads the environment: `ETCD_*` variables for etcd's flags, and `KVORUM_*` variables for
/// Kvorum's own. Empty variables are treated as unset. Unrecognized ones are common, because
/// deployments set their own with these prefixes, and Kubernetes adds some for a service named
/// `etcd`. They log a warning, and those that resemble a flag become a [Doubt].
public final class Environment {
  private static final String ETCD_PREFIX = "ETCD_";
  private static final String KVORUM_PREFIX = "KVORUM_";

  /// Some shells drop a variable whose name has a stray character, such as a byte order mark. The
  /// launcher passes those on in this one, as lines of `NAME=value`.
  private static final String DROPPED = "KVORUM_DROPPED_VARIABLES";

  private static final Set<String> LAUNCHER_VARIABLES =
      Set.of("KVORUM_HOME", "KVORUM_JAVA_HOME", "KVORUM_JAVA_OPTS", "KVORUM_COMMIT", DROPPED);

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

  static Map<String, Setting<?>> flagsByVariable() {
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
    NavigableMap<String, String> values = new TreeMap<>();
    for (Map.Entry<String, Setting<?>> entry : flagsByVariable().entrySet()) {
      String variable = entry.getKey();
      Setting<?> flag = entry.getValue();
      String value = variables.get(variable);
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
    return values;
  }

  /// Reports the variables that set no flag.
  static List<Doubt> findUnrecognized(Map<String, String> variables, List<Notice> notices) {
    Map<String, String> unknown = new TreeMap<>(variables);
    variables
        .getOrDefault(DROPPED, "")
        .lines()
        .map(line -> line.split("=", 2))
        .filter(parts -> parts.length == 2)
        .forEach(parts -> unknown.put(parts[0], parts[1]));
    unknown.keySet().removeAll(flagsByVariable().keySet());
    unknown.keySet().removeAll(LAUNCHER_VARIABLES);
    Map<String, Setting<?>> flags = flagsBySpelling();
    Spelling spelling = new Spelling(flags.keySet());
    List<Doubt> doubts = new ArrayList<>();
    unknown.forEach((name, value) -> {
      Optional<Setting<?>> meant = spelling.findMeant(name).map(flags::get);
      if (meant.isPresent() || name.startsWith(ETCD_PREFIX) || name.startsWith(KVORUM_PREFIX)) {
        notices.add(unrecognizedVariableWarning(name));
      }
      if (meant.isPresent() && !value.isEmpty()) {
        String subject = "the environment variable " + name;
        String remedy = "rename it to " + variableOf(meant.get()) + ", or unset it";
        doubts.add(
            Doubt.ofFormerName(meant.get().name(), subject)
                .orElse(new Doubt(subject, meant.get(), Optional.of(value), remedy)));
      }
    });
    return doubts;
  }

  /// Returns the flags by their variables, and by those with the other prefix. The latter need more
  /// than one word, because any script might choose a name such as `ETCD_ARCHIVE`.
  private static Map<String, Setting<?>> flagsBySpelling() {
    Map<String, Setting<?>> flags = new LinkedHashMap<>();
    for (Setting<?> flag : ProgramSettings.TABLE.all()) {
      String name = variableOf(flag).split("_", 2)[1];
      flags.put(variableOf(flag), flag);
      if (name.contains("_")) {
        flags.put(ETCD_PREFIX + name, flag);
        flags.put(KVORUM_PREFIX + name, flag);
      }
    }
    return flags;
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
