package io.kvorum.backup;

import io.kvorum.mvcc.Revision;

/// Decodes the rows of the `key` bucket and checks that there are no gaps after the compacted
/// revision: main revisions must be consecutive, and sub revisions must count up from 0.
final class ChangeOrder {
  private final long compacted;
  private Revision last;

  /// @param compacted the file's compacted revision, or −1 if there is none
  ChangeOrder(long compacted) {
    this.compacted = compacted;
    this.last = new Revision(Math.max(compacted, 1), Integer.MAX_VALUE);
  }

  /// Decodes and validates the next row.
  StoredChange take(byte[] row, byte[] value) throws DamagedBackup {
    StoredChange change = StoredChange.of(row, value);
    Revision at = change.at();
    if (at.main() > compacted) {
      boolean continues = at.main() == last.main() && at.sub() == last.sub() + 1;
      boolean begins = at.main() == last.main() + 1 && at.sub() == 0;
      if ((!continues && !begins) || change.isFiller()) {
        throw new DamagedBackup(
            "changes are missing or corrupt between revisions %d and %d"
                .formatted(last.main(), at.main()));
      }
      last = at;
    }
    return change;
  }
}
