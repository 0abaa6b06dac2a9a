package io.kvorum.cli.config;

import io.kvorum.server.config.GeneralSettings;
import io.kvorum.server.config.SecuritySettings;
import io.kvorum.server.config.Setting;
import io.kvorum.server.config.SettingValues;
import io.kvorum.server.config.Settings;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/// Checks the flags and variables that a configuration file overrides. As in etcd, they are all
/// ignored, and some images always export a few. One that protects data must not be lost that way.
final class IgnoredFlags {
  private IgnoredFlags() {}

  /// Fails unless `file` repeats each flag and variable that protects data.
  static void check(Map<String, String> flags, Map<String, String> environment, SettingValues file)
      throws InvalidFlagException {
    Environment.checkSpelling(environment, flag -> !protectsData(flag) || file.isSet(flag));
    List<String> lost = new ArrayList<>();
    for (Setting<?> setting : ProgramSettings.TABLE.all()) {
      if (!protectsData(setting)) {
        continue;
      }
      if (isLost(setting, flags.getOrDefault(setting.name(), ""), file)) {
        lost.add("--" + setting.name());
      }
      String variable = Environment.variableOf(setting);
      // Images and unit files export a data directory as a default, which the file can override.
      boolean isOverridden =
          setting.equals(GeneralSettings.DATA_DIR)
              && file.get(GeneralSettings.DATA_DIR).isPresent();
      if (!isOverridden && isLost(setting, environment.getOrDefault(variable, ""), file)) {
        lost.add(variable);
      }
    }
    if (!lost.isEmpty()) {
      throw InvalidFlagException.invalid(
          ("%s would be ignored, because a configuration file replaces all flags and environment"
                  + " variables; put the same value in the file, or remove it outside the file")
              .formatted(String.join(", ", lost)));
    }
  }

  /// The flags that begin with `kvorum-` only tune the process, and a wrapper script may add them.
  private static boolean protectsData(Setting<?> setting) {
    return setting.equals(GeneralSettings.DATA_DIR)
        || setting.equals(GeneralSettings.WAL_DIR)
        || setting.section().equals(SecuritySettings.CERT_FILE.section())
        || (Settings.isKvorumSpecific(setting) && !setting.name().startsWith("kvorum-"));
  }

  /// Returns whether `text` asks for something other than the default and the file's value.
  private static boolean isLost(Setting<?> setting, String text, SettingValues file) {
    if (text.isEmpty()) {
      return false;
    }
    SettingValues outside = new SettingValues(ProgramSettings.TABLE);
    Object defaultValue = outside.get(setting);
    Object value = outside.set(setting.name(), text).get(setting);
    return !value.equals(defaultValue) && !normalize(value).equals(normalize(file.get(setting)));
  }

  private static Object normalize(Object value) {
    return value instanceof Optional<?> optional && optional.orElse(null) instanceof Path path
        ? path.toAbsolutePath().normalize()
        : value;
  }
}
