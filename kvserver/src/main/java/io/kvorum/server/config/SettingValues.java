package io.kvorum.server.config;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import io.kvorum.server.config.Setting.Policy;
import io.kvorum.server.config.SettingType.Input;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// The settings that have been given, from whatever source, before they are checked against each
/// other. Not thread-safe.
public final class SettingValues {
  private static final Logger log = LoggerFactory.getLogger(SettingValues.class);

  private final NavigableMap<String, Input> given = new TreeMap<>();
  private SettingTable table;

  /// Accepts the settings of a server without features.
  public SettingValues() {
    this(Settings.table());
  }

  public SettingValues(SettingTable table) {
    this.table = table;
  }

  /// Returns the settings that can be given.
  public SettingTable table() {
    return table;
  }

  /// Adds to the settings that can be given.
  public void define(List<Setting<?>> settings) {
    table = table.with(settings);
  }

  /// Sets a value, written as on the command line.
  ///
  /// @throws ConfigException if there is no such setting, or the value is malformed
  @CanIgnoreReturnValue
  public SettingValues set(String name, String value) {
    return set(Input.of(name, value));
  }

  /// Like [#set(String, String)], for a list whose items can be empty or contain commas.
  @CanIgnoreReturnValue
  public SettingValues set(String name, List<String> items) {
    return set(new Input(name, String.join(",", items), List.copyOf(items)));
  }

  private SettingValues set(Input input) {
    Setting<?> setting =
        table
            .find(input.name())
            .orElseThrow(() -> new ConfigException("unknown setting: " + input.name()));
    Optional<String> error = setting.checkSyntax(input.text());
    if (error.isPresent()) {
      throw new ConfigException(error.get());
    }
    given.put(input.name(), input);
    return this;
  }

  /// Restores the default.
  public void unset(Setting<?> setting) {
    given.remove(setting.name());
  }

  public boolean isSet(Setting<?> setting) {
    return given.containsKey(setting.name());
  }

  /// Returns whether the setting has its default value, given or not.
  public boolean hasDefault(Setting<?> setting) {
    return !isSet(setting) || get(setting).equals(new SettingValues(table).get(setting));
  }

  /// Returns the value as it was written, if it was given.
  public Optional<String> text(Setting<?> setting) {
    return Optional.ofNullable(given.get(setting.name())).map(Input::text);
  }

  public SettingValues copy() {
    SettingValues copy = new SettingValues(table);
    copy.given.putAll(given);
    return copy;
  }

  /// Returns the value, or else that of the setting's deprecated name, or else the default.
  ///
  /// @throws ConfigException if the value is out of range
  public <T> T get(Setting<T> setting) {
    String name = setting.name();
    Input input = given.getOrDefault(name, Input.of(name, setting.defaultValue()));
    for (Input other : given.values()) {
      Policy policy = table.find(other.name()).orElseThrow().policy();
      if (policy instanceof Policy.RenamedTo(var target)
          && target.equals(name)
          && !isSet(setting)) {
        input = new Input(name, other.text(), other.items());
      } else if (policy instanceof Policy.ReplacedByGate(var gate)
          && name.equals(GeneralSettings.FEATURE_GATES.name())) {
        input = Input.of(name, input.text() + "," + gate + "=" + other.text());
      }
    }
    return setting.type().parser().apply(input);
  }

  /// Returns what a member publishes about the settings that are [compared][Comparison], by name.
  /// The values must have been validated.
  public NavigableMap<String, String> describeCompared() {
    NavigableMap<String, String> descriptions = new TreeMap<>();
    for (Setting<?> setting : table.all()) {
      setting
          .comparison()
          .describe(setting, this)
          .ifPresent(description -> descriptions.put(setting.name(), description));
    }
    return descriptions;
  }

  /// Logs a warning for each setting that is ignored or deprecated.
  ///
  /// @throws ConfigException if a setting is unsupported
  void checkPolicies() {
    given.forEach((name, input) -> checkPolicy(table.find(name).orElseThrow(), input.text()));
  }

  private void checkPolicy(Setting<?> setting, String text) {
    boolean isDefault = text.equals(setting.defaultValue());
    switch (setting.policy()) {
      case Policy.Supported() -> {}
      case Policy.Ignored(var reason) -> {
        if (!isDefault) {
          log.atWarn()
              .addKeyValue("flag", setting.name())
              .addKeyValue("reason", reason)
              .log("flag has no effect");
        }
      }
      case Policy.Unsupported(var reason) ->
          ConfigException.check(isDefault, "--%s is unsupported: %s", setting.name(), reason);
      case Policy.ReplacedByGate(var gate) -> warnDeprecated(setting, "feature-gates=" + gate);
      case Policy.RenamedTo(var name) -> {
        Setting<?> replacement = table.find(name).orElseThrow();
        if (replacement.policy() instanceof Policy.Ignored) {
          checkPolicy(replacement, text);
        } else {
          warnDeprecated(setting, name);
        }
      }
    }
  }

  private static void warnDeprecated(Setting<?> setting, String replacement) {
    log.atWarn()
        .addKeyValue("flag", setting.name())
        .addKeyValue("use", replacement)
        .log("deprecated flag");
  }

  /// Converts `text`, which comes from the setting `name`, to a path, unless it is empty.
  ///
  /// @throws ConfigException if it has characters that the locale's encoding lacks, or begins or
  ///   ends with white space, which would silently name another file
  public static Optional<Path> toPath(String name, String text) {
    ConfigException.check(
        text.equals(text.strip()),
        "--%s must not begin or end with white space (set to \"%s\")",
        name,
        text);
    try {
      return text.isEmpty() ? Optional.empty() : Optional.of(Path.of(text));
    } catch (InvalidPathException e) {
      throw new ConfigException(
          "--%s is not a valid path (%s): %s; if it contains non-ASCII characters, start with LC_ALL=C.UTF-8"
              .formatted(name, e.getReason(), text));
    }
  }
}
