package io.kvorum.cli.config;

import static io.kvorum.cli.config.ProgramSettings.ENABLE_LOG_ROTATION;
import static io.kvorum.cli.config.ProgramSettings.LOGGER;
import static io.kvorum.cli.config.ProgramSettings.LOG_FORMAT;
import static io.kvorum.cli.config.ProgramSettings.LOG_LEVEL;
import static io.kvorum.cli.config.ProgramSettings.LOG_OUTPUTS;
import static io.kvorum.cli.config.ProgramSettings.LOG_ROTATION_CONFIG_JSON;

import io.kvorum.cli.logging.LogConfig;
import io.kvorum.server.config.SettingValues;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import org.snakeyaml.engine.v2.api.Load;
import org.snakeyaml.engine.v2.api.LoadSettings;
import org.snakeyaml.engine.v2.exceptions.YamlEngineException;

/// Turns the logging flags into a [LogConfig].
final class LoggingConfigParser {
  private static final int DEFAULT_MAX_SIZE_MB = 100;

  private LoggingConfigParser() {}

  static LogConfig parse(SettingValues settings) throws InvalidFlagException {
    if (!settings.get(LOGGER).equals("zap")) {
      throw InvalidFlagException.invalid("unknown logger option \"" + settings.get(LOGGER) + "\"");
    }
    List<LogConfig.LogOutput> outputs = parseOutputs(settings.get(LOG_OUTPUTS));
    return new LogConfig(
        parseLevel(settings.get(LOG_LEVEL)),
        parseFormat(settings.get(LOG_FORMAT)),
        outputs,
        parseRotation(settings, outputs));
  }

  private static LogConfig.LogLevel parseLevel(String text) throws InvalidFlagException {
    return switch (text.toLowerCase(Locale.ROOT)) {
      case "debug" -> LogConfig.LogLevel.DEBUG;
      case "info", "" -> LogConfig.LogLevel.INFO;
      case "warn", "warning" -> LogConfig.LogLevel.WARN;
      case "error", "panic", "fatal", "dpanic" -> LogConfig.LogLevel.ERROR;
      default -> throw InvalidFlagException.invalid("unrecognized level: \"" + text + "\"");
    };
  }

  private static LogConfig.LogFormat parseFormat(String text) throws InvalidFlagException {
    return switch (text) {
      case "json", "" -> LogConfig.LogFormat.JSON;
      case "console" -> LogConfig.LogFormat.CONSOLE;
      default -> throw InvalidFlagException.invalid("unknown log format: \"" + text + "\"");
    };
  }

  /// `systemd/journal` maps to stderr, which the journal captures.
  private static List<LogConfig.LogOutput> parseOutputs(List<String> names)
      throws InvalidFlagException {
    if (names.contains("default") && names.size() > 1) {
      throw InvalidFlagException.invalid("multi logoutput for \"default\" is not supported yet");
    }
    if (names.contains("/dev/null")) {
      return List.of();
    }
    List<LogConfig.LogOutput> outputs = new ArrayList<>();
    for (String name : names) {
      LogConfig.LogOutput output =
          switch (name) {
            case "default", "stderr", "systemd/journal" -> new LogConfig.LogOutput.StandardError();
            case "stdout" -> new LogConfig.LogOutput.StandardOutput();
            default -> new LogConfig.LogOutput.File(parseFile(name));
          };
      if (!outputs.contains(output)) {
        outputs.add(output);
      }
    }
    return outputs.isEmpty() ? List.of(new LogConfig.LogOutput.StandardError()) : outputs;
  }

  private static Path parseFile(String name) throws InvalidFlagException {
    String path = name.replaceFirst("^file:(//(localhost)?)?(?=/[^/])", "");
    if (path.matches("\\w+://.*")) {
      throw InvalidFlagException.invalid("--log-outputs: not a local file: " + name);
    }
    return SettingValues.toPath("log-outputs", path)
        .orElseThrow(() -> InvalidFlagException.invalid("--log-outputs must not be empty"));
  }

  private static Optional<LogConfig.LogRotation> parseRotation(
      SettingValues settings, List<LogConfig.LogOutput> outputs) throws InvalidFlagException {
    if (!settings.get(ENABLE_LOG_ROTATION)) {
      return Optional.empty();
    }
    long files = outputs.stream().filter(LogConfig.LogOutput.File.class::isInstance).count();
    boolean isJournal = settings.get(LOG_OUTPUTS).contains("systemd/journal");
    if (files > 1 || (files == 0 && outputs.size() == 1 && !isJournal)) {
      throw InvalidFlagException.invalid(
          "--log-outputs requires a single file path when --enable-log-rotation is set");
    }
    return Optional.of(parseRotation(settings.get(LOG_ROTATION_CONFIG_JSON)));
  }

  /// Parses the rotation config. JSON is a subset of YAML, so the YAML parser is used.
  private static LogConfig.LogRotation parseRotation(String json) throws InvalidFlagException {
    Object tree;
    try {
      // Go matches keys in any case and lets the last one win. YAML does not allow tabs everywhere.
      tree =
          new Load(LoadSettings.builder().setAllowDuplicateKeys(true).build())
              .loadFromString(json.toLowerCase(Locale.ROOT).replace('\t', ' '));
    } catch (YamlEngineException e) {
      throw InvalidFlagException.invalid("invalid log rotation JSON: " + firstLine(e));
    }
    if (!(tree instanceof Map<?, ?> map)) {
      throw InvalidFlagException.invalid("invalid log rotation JSON: not an object");
    }
    int megabytes = getInt(map, "maxsize");
    return new LogConfig.LogRotation(
        megabytes == 0 ? DEFAULT_MAX_SIZE_MB : megabytes,
        getInt(map, "maxage"),
        getInt(map, "maxbackups"),
        getBoolean(map, "localtime"),
        getBoolean(map, "compress"));
  }

  private static int getInt(Map<?, ?> map, String key) throws InvalidFlagException {
    Object value = map.get(key);
    if (value == null) {
      return 0;
    }
    if (value instanceof Integer || value instanceof Long) {
      return Math.clamp(((Number) value).longValue(), 0, Integer.MAX_VALUE);
    }
    throw InvalidFlagException.invalid("invalid log rotation value: " + key);
  }

  private static boolean getBoolean(Map<?, ?> map, String key) throws InvalidFlagException {
    Object value = map.get(key);
    if (value == null) {
      return false;
    }
    if (value instanceof Boolean enabled) {
      return enabled;
    }
    throw InvalidFlagException.invalid("invalid log rotation value: " + key);
  }

  private static String firstLine(YamlEngineException e) {
    return String.valueOf(e.getMessage()).lines().findFirst().orElse("unreadable");
  }
}
