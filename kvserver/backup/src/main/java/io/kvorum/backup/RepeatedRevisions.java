package io.kvorum.backup;

import io.kvorum.mvcc.Revision;
import java.util.Arrays;

/// Gives distinct keys to the rows of a `key` bucket that share one (spec/snapshot-file.md §4).
///
/// A restored store does not know the sub-revisions of its compacted versions, and some builds
/// saved all of those as 0. Two keys that were put by one transaction at revision 2 then have the
/// rows `2_0` and `2_0`. Such a file is not a valid B+tree, but it lacks nothing, and the order of
/// changes before the compacted revision has no meaning. The rows are read as `2_0` and `2_1`.
///
/// Any other repeated key is left as it is, for [BoltCursor] to reject. Not thread-safe.
final class RepeatedRevisions {
  private final long compactedRevision;
  private byte[] previousKey = {};
  private int repetitions;
  private boolean isFound;

  RepeatedRevisions(long compactedRevision) {
    this.compactedRevision = compactedRevision;
  }

  /// Returns the key that the next row should have had.
  byte[] renumber(byte[] key) throws CorruptBackupException {
    repetitions = Arrays.equals(key, previousKey) ? repetitions + 1 : 0;
    previousKey = key;
    if (repetitions == 0) {
      return key;
    }
    long main = StoredChange.decodeRevision(key).main();
    if (main >= compactedRevision
        || !Arrays.equals(key, StoredChange.encodeRevision(new Revision(main, 0), false))) {
      return key;
    }
    isFound = true;
    return StoredChange.encodeRevision(new Revision(main, repetitions), false);
  }

  /// Returns whether any row has been renumbered so far.
  boolean isFound() {
    return isFound;
  }
}
