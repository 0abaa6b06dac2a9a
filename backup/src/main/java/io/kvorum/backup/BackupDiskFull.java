package io.kvorum.backup;

import java.io.IOException;

/// The disk that a backup is written to has too little free space for it.
final class BackupDiskFull extends IOException {
  private final long missingBytes;

  BackupDiskFull(String message, long missingBytes) {
    super(message);
    this.missingBytes = missingBytes;
  }

  /// A lower bound of the space that must be freed before another attempt can succeed.
  long missingBytes() {
    return missingBytes;
  }
}
