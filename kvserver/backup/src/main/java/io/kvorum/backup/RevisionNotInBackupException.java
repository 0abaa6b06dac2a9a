package io.kvorum.backup;

import java.io.IOException;

/// Thrown when a backup cannot be restored to a revision because it does not contain it.
final class RevisionNotInBackupException extends IOException {
  private static final long serialVersionUID = 1;

  RevisionNotInBackupException(long revision, long oldest, long latest) {
    super(
        "revision %d is not in the backup, which contains revisions %d to %d"
            .formatted(revision, oldest, latest));
  }
}
