package io.kvorum.backup;

import java.io.IOException;
import java.nio.file.Path;

/// Writes backups of a running member.
@FunctionalInterface
public interface BackupSource {
  /// Writes a backup of the newest applied state to `file`, which must not exist, and makes it
  /// durable. The digest follows the content, as in a file that `etcdctl snapshot save` has
  /// written. If this fails, nothing is left behind.
  ///
  /// @throws BackupDiskFull if the disk of `file` has too little free space
  void writeTo(Path file) throws IOException;
}
