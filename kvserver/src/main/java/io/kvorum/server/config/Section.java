package io.kvorum.server.config;

import io.kvorum.server.config.Setting.Policy;

/// A heading of the help text. The constants are in the order in which it lists them.
enum Section {
  MEMBER("Member"),
  CLUSTERING("Clustering"),
  SECURITY("Security"),
  OBSERVABILITY("Authentication, metrics, logging, and tracing"),
  MAINTENANCE("Corruption checks, compaction, and unsafe options"),
  KVORUM("Kvorum-specific flags"),
  DEPRECATED("Deprecated flag names");

  private final String title;

  Section(String title) {
    this.title = title;
  }

  <T> Setting<T> newSetting(
      String name,
      SettingType<T> type,
      String defaultValue,
      Comparison comparison,
      String help,
      Policy policy) {
    return new Setting<>(name, title, type, defaultValue, comparison, help, policy);
  }

  boolean contains(Setting<?> setting) {
    return setting.section().equals(title);
  }
}
