package io.kvorum.backup;

import java.io.IOException;

/// A file is not a complete backup, or none at all. The message says where it stops making sense.
public final class DamagedBackup extends IOException {
  private static final long serialVersionUID = 1;

  DamagedBackup(String message) {
    super(message);
  }
}
