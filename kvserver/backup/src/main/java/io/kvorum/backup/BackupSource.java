package io.kvorum.backup;

import java.io.IOException;
import java.nio.file.Path;

/// Writes backups of a running member.
@FunctionalInterface
public interface BackupSource {
  /// Durably writes a backup of the latest applied state to `file`, which must not exist. The
  /// digest is appended to the content, as `etcdctl snapshot save` does. Nothing is left behind on
  /// failure.
  ///
  /// @throws BackupDiskFullException if the target disk does not have enough free space
  void writeTo(Path file) throws IOException;
}
