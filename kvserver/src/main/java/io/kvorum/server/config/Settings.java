package io.kvorum.server.config;

import static io.kvorum.server.config.Section.DEPRECATED;
import static io.kvorum.server.config.Section.KVORUM;

import io.kvorum.server.config.Setting.Policy;
import java.util.List;
import java.util.stream.Stream;

/// The table of the server's settings. Its rows are declared by topic, in [GeneralSettings] and the
/// other classes that [#table] lists. [LegacySettings] has those that the server does not act on.
///
/// Each row gives a name, a type with its validation, a default, whether the members
/// [compare][Comparison] it, and a description. The flags, the environment variables, the
/// configuration file, `--help`, the tables in reference/flags.md and the builders all derive from
/// it. To add a setting, add a row, and read it with `MemberConfig.get` where it takes effect.
/// Rules that involve several settings are in [ConfigResolver].
public final class Settings {
  private Settings() {}

  /// Returns a setting that a feature declares, and that is therefore not in this table.
  public static <T> Setting<T> forFeature(
      String name, SettingType<T> type, String defaultValue, Comparison comparison, String help) {
    return KVORUM.newSetting(name, type, defaultValue, comparison, help, new Policy.Supported());
  }

  /// Returns the settings of a server without features.
  public static SettingTable table() {
    List<Setting<?>> rows =
        Stream.of(
                GeneralSettings.ROWS,
                ClusteringSettings.ROWS,
                SecuritySettings.ROWS,
                AuthSettings.ROWS,
                ObservabilitySettings.ROWS,
                MaintenanceSettings.ROWS,
                KvorumSettings.ROWS)
            .flatMap(SettingRows::stream)
            .toList();
    return LegacySettings.addTo(new SettingTable(rows));
  }

  /// Returns whether etcd has never had this setting.
  public static boolean isKvorumSpecific(Setting<?> setting) {
    return KVORUM.contains(setting);
  }

  /// Returns whether only earlier etcd releases act on this setting. As in etcd, it is accepted on
  /// the command line, but ignored in the environment and in a configuration file.
  public static boolean isRemovedFromEtcd(Setting<?> setting) {
    return DEPRECATED.contains(setting)
        || List.of("discovery", "discovery-proxy").contains(setting.name());
  }
}
