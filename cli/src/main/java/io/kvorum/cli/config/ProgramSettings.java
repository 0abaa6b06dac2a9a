package io.kvorum.cli.config;

import static io.kvorum.server.config.Comparison.NOT_COMPARED;
import static io.kvorum.server.config.SettingType.BOOL;
import static io.kvorum.server.config.SettingType.LIST;
import static io.kvorum.server.config.SettingType.TEXT;

import io.kvorum.cli.features.Features;
import io.kvorum.server.config.GeneralSettings;
import io.kvorum.server.config.ObservabilitySettings;
import io.kvorum.server.config.Setting;
import io.kvorum.server.config.SettingTable;
import io.kvorum.server.config.SettingType;
import io.kvorum.server.config.Settings;
import java.util.List;

/// The settings that concern the process, and that an embedded server therefore lacks. They do not
/// affect the data, so the members do not compare them.
final class ProgramSettings {
  private static final String MEMBER = GeneralSettings.NAME.section();
  private static final String OBSERVABILITY = ObservabilitySettings.LISTEN_METRICS_URLS.section();

  static final Setting<String> CONFIG_FILE =
      define(
          MEMBER,
          "config-file",
          TEXT,
          "",
          "Path to a YAML or JSON configuration file. If set, all other flags and environment"
              + " variables are ignored, and startup fails if that would drop one that protects"
              + " data.");
  private static final Setting<Boolean> VERSION =
      define(MEMBER, "version", BOOL, "false", "Print the version and exit.");
  static final Setting<String> LOGGER =
      define(OBSERVABILITY, "logger", TEXT, "zap", "Logging library. Only `zap` is accepted.");
  static final Setting<List<String>> LOG_OUTPUTS =
      define(
          OBSERVABILITY,
          "log-outputs",
          LIST,
          "default",
          "Log destinations: `stderr`, `stdout`, `systemd/journal`, file paths, or"
              + " `/dev/null` to discard.");
  static final Setting<String> LOG_LEVEL =
      define(
          OBSERVABILITY,
          "log-level",
          TEXT,
          "info",
          "Minimum log level: `debug`, `info`, `warn`, `error`, `panic` or `fatal`.");
  static final Setting<String> LOG_FORMAT =
      define(OBSERVABILITY, "log-format", TEXT, "json", "Log format: `json` or `console`.");
  static final Setting<Boolean> ENABLE_LOG_ROTATION =
      define(
          OBSERVABILITY,
          "enable-log-rotation",
          BOOL,
          "false",
          "Enable log rotation. Requires a single log file.");
  static final Setting<String> LOG_ROTATION_CONFIG_JSON =
      define(
          OBSERVABILITY,
          "log-rotation-config-json",
          TEXT,
          "{\"maxsize\": 100, \"maxage\": 0, \"maxbackups\": 0, \"localtime\": false, \"compress\":"
              + " false}",
          "Log rotation settings: the maximum size in MB, and the number of days and files to"
              + " retain.");

  /// All flags of `kvorum server`.
  static final SettingTable TABLE =
      Settings.table()
          .with(
              List.of(
                  CONFIG_FILE,
                  VERSION,
                  LOGGER,
                  LOG_OUTPUTS,
                  LOG_LEVEL,
                  LOG_FORMAT,
                  ENABLE_LOG_ROTATION,
                  LOG_ROTATION_CONFIG_JSON))
          .with(Features.ALL.stream().flatMap(feature -> feature.settings().stream()).toList());

  private ProgramSettings() {}

  private static <T> Setting<T> define(
      String section, String name, SettingType<T> type, String defaultValue, String help) {
    return new Setting<>(
        name, section, type, defaultValue, NOT_COMPARED, help, new Setting.Policy.Supported());
  }
}
