package io.kvorum.server.config;

import io.kvorum.common.Invariant;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/// The settings that a server accepts: its own [Settings], and those of its features. Immutable.
public final class SettingTable {
  private final Map<String, Setting<?>> byName = new LinkedHashMap<>();

  SettingTable(List<Setting<?>> settings) {
    for (Setting<?> setting : settings) {
      Setting<?> previous = byName.put(setting.name(), setting);
      Invariant.check(
          previous == null || previous.equals(setting), "%s is defined twice", setting.name());
    }
  }

  /// Returns a table that also has `others`.
  public SettingTable with(List<Setting<?>> others) {
    return new SettingTable(Stream.concat(byName.values().stream(), others.stream()).toList());
  }

  /// Returns the setting with this name, which has no leading dashes.
  public Optional<Setting<?>> find(String name) {
    return Optional.ofNullable(byName.get(name));
  }

  /// Returns all settings, grouped by section, in the order of the help text.
  public List<Setting<?>> all() {
    return Stream.of(Section.values())
        .flatMap(section -> byName.values().stream().filter(section::contains))
        .toList();
  }
}
