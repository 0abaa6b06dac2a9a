package io.kvorum.backup;

import java.io.IOException;

/// Thrown when the target disk does not have enough free space for a backup.
final class BackupDiskFullException extends IOException {
  private final long shortfallBytes;

  BackupDiskFullException(String message, long shortfallBytes) {
    super(message);
    this.shortfallBytes = shortfallBytes;
  }

  /// Returns a lower bound on the space that must be freed before a retry can succeed.
  long shortfallBytes() {
    return shortfallBytes;
  }
}
