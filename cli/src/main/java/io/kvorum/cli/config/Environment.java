package io.kvorum.cli.config;

import io.kvorum.server.member.config.Setting;
import io.kvorum.server.member.config.Settings;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;

/// Reads the environment: `ETCD_*` variables for etcd's flags, and `KVORUM_*` variables for
/// Kvorum's own, so that a variable that means nothing to etcd cannot change or stop a member.
/// Empty variables are treated as unset. Unrecognized ones only produce a warning, because
/// deployments often set other variables with these prefixes.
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

  private static Map<String, Setting<?>> flagsByVariable() {
    Map<String, Setting<?>> flags = new LinkedHashMap<>();
    for (Setting<?> flag : ProgramSettings.TABLE.all()) {
      String name = flag.name().toUpperCase(Locale.ROOT).replace('-', '_');
      if (Settings.isKvorumSpecific(flag)) {
        flags.put(name.startsWith(KVORUM_PREFIX) ? name : KVORUM_PREFIX + name, flag);
      } else if (!Settings.isRemovedFromEtcd(flag) && !flag.name().equals("version")) {
        flags.put(ETCD_PREFIX + name, flag);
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
    remaining.keySet().stream()
        .filter(name -> name.startsWith(ETCD_PREFIX) || name.startsWith(KVORUM_PREFIX))
        .filter(name -> !LAUNCHER_VARIABLES.contains(name))
        .forEach(name -> notices.add(unrecognizedVariableWarning(name)));
    return values;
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
