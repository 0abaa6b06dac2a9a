package io.kvorum.backup;

import java.io.IOException;

/// Thrown when a file is corrupt, truncated, or not a backup. The message identifies where parsing
/// failed.
public final class CorruptBackupException extends IOException {
  private static final long serialVersionUID = 1;

  CorruptBackupException(String message) {
    super(message);
  }

  CorruptBackupException(String message, Throwable cause) {
    super(message, cause);
  }
}
