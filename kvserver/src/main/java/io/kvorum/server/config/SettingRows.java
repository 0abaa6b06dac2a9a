package io.kvorum.server.config;

import io.kvorum.server.config.Setting.Policy;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/// Collects the settings that a class declares, in their order, while that class is initialized.
final class SettingRows {
  private final Section section;
  private final List<Setting<?>> rows = new ArrayList<>();

  SettingRows(Section section) {
    this.section = section;
  }

  <T> Setting<T> add(
      String name, SettingType<T> type, String defaultValue, Comparison comparison, String help) {
    Setting<T> setting =
        section.newSetting(name, type, defaultValue, comparison, help, new Policy.Supported());
    rows.add(setting);
    return setting;
  }

  Stream<Setting<?>> stream() {
    return rows.stream();
  }
}
