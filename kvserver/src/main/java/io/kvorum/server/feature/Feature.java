package io.kvorum.server.feature;

import io.kvorum.server.config.Setting;
import io.kvorum.server.config.SettingValues;
import io.kvorum.server.health.DiagnosticCheck;
import io.kvorum.server.rpc.RpcTable;
import java.util.List;

/// A capability that a program adds to the server. Implementations are immutable, so any number of
/// servers can share one.
public interface Feature {
  /// Returns the name for logs, metrics, and threads, which is the last part of the package's.
  default String name() {
    String packageName = getClass().getPackageName();
    return packageName.substring(packageName.lastIndexOf('.') + 1);
  }

  /// Returns the feature's flags, each created by `Settings.forFeature`.
  default List<Setting<?>> settings() {
    return List.of();
  }

  /// Returns a row for each method of its [services][MemberExtension#services].
  default List<RpcTable.Service> rpcs() {
    return List.of();
  }

  /// Returns what it adds to a diagnosis of the cluster.
  default List<DiagnosticCheck> diagnosticChecks() {
    return List.of();
  }

  /// Reads and validates the feature's settings for one server. It must neither open anything nor
  /// retain `settings`.
  ///
  /// @throws ConfigException if they are invalid
  ServerExtension configure(SettingValues settings);
}
