package io.kvorum.backup;

import io.kvorum.mvcc.Revision;

/// Decodes the rows of the `key` bucket and checks that there are no gaps after the compacted
/// revision: main revisions must be consecutive, and sub revisions must count up from 0.
final class RevisionSequenceValidator {
  private final long compactedRevision;
  private Revision last;

  /// @param compactedRevision the file's compacted revision, or −1 if there is none
  RevisionSequenceValidator(long compactedRevision) {
    this.compactedRevision = compactedRevision;
    this.last = new Revision(Math.max(compactedRevision, 1), Integer.MAX_VALUE);
  }

  /// Decodes and validates the next row.
  StoredChange next(byte[] row, byte[] value) throws CorruptBackupException {
    StoredChange change = StoredChange.decode(row, value);
    Revision revision = change.revision();
    if (revision.main() > compactedRevision) {
      boolean isNextSubRevision =
          revision.main() == last.main() && revision.sub() == last.sub() + 1;
      boolean isNextMainRevision = revision.main() == last.main() + 1 && revision.sub() == 0;
      if ((!isNextSubRevision && !isNextMainRevision) || change.isRevisionBump()) {
        throw new CorruptBackupException(
            "changes are missing or corrupt between revisions %d and %d"
                .formatted(last.main(), revision.main()));
      }
      last = revision;
    }
    return change;
  }
}
