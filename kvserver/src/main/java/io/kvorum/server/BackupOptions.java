package io.kvorum.server;

import static io.kvorum.server.ConfigException.checkPositive;
import static java.util.Objects.requireNonNull;

import java.nio.file.Path;
import java.time.Duration;

/// Scheduled backups, in etcd's snapshot format.
///
/// @param directory where the backups are written (`--snapshot-dir`)
/// @param interval the time between backups; positive (`--snapshot-interval`)
/// @param retainCount how many backups are retained; positive (`--snapshot-keep`)
public record BackupOptions(Path directory, Duration interval, int retainCount) {
  /// @throws ConfigException if a value is out of range
  public BackupOptions {
    requireNonNull(directory);
    checkPositive("snapshot-interval", interval);
    checkPositive("snapshot-keep", retainCount);
  }

  /// Writes a backup to `directory` every hour, and retains the last 24.
  public static BackupOptions in(Path directory) {
    return new BackupOptions(directory, Duration.ofHours(1), 24);
  }

  /// Returns a copy with the given time between backups.
  public BackupOptions withInterval(Duration interval) {
    return new BackupOptions(directory, interval, retainCount);
  }

  /// Returns a copy that retains the given number of backups.
  public BackupOptions withRetainCount(int retainCount) {
    return new BackupOptions(directory, interval, retainCount);
  }
}
