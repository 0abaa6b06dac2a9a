package io.kvorum.backup;

import com.google.protobuf.ByteString;
import io.kvorum.mvcc.KeyValue;
import io.kvorum.mvcc.Revision;
import java.nio.ByteBuffer;

/// A row of the `key` bucket: a put or a tombstone.
///
/// ```
/// main 8 B | '_' | sub 8 B [| 't' for a tombstone]    mvccpb.KeyValue
/// ```
///
/// @param pair the key-value; only the key is set for a tombstone
record StoredChange(Revision at, boolean isDelete, KeyValue pair) {
  private static final int REVISION_BYTES = 17;
  private static final long MOST_REVISIONS = 1L << 61; // more than any store can reach

  /// Decodes and validates a row.
  static StoredChange of(byte[] row, byte[] value) throws DamagedBackup {
    Revision at = revisionOf(row);
    boolean isDelete = row.length > REVISION_BYTES;
    var stored = BackupFile.parse(value, io.kvorum.proto.mvcc.KeyValue.parser());
    KeyValue pair =
        new KeyValue(
            stored.getKey(),
            isDelete ? ByteString.EMPTY : stored.getValue(),
            stored.getCreateRevision(),
            stored.getModRevision(),
            stored.getVersion(),
            stored.getLease());
    StoredChange change = new StoredChange(at, isDelete, pair);
    if (!isDelete && !change.isFiller() && !hasPossibleRevisions(pair, at.main())) {
      throw new DamagedBackup(
          "revision %d is damaged: it has a key with version %d, created at %d, changed at %d"
              .formatted(at.main(), pair.version(), pair.createRevision(), pair.modRevision()));
    }
    return change;
  }

  private static boolean hasPossibleRevisions(KeyValue pair, long main) {
    return pair.modRevision() == main
        && pair.createRevision() > 0
        && pair.createRevision() <= main
        && pair.version() > 0;
  }

  /// Decodes the revision at the start of a row.
  static Revision revisionOf(byte[] row) throws DamagedBackup {
    boolean isComplete =
        row.length == REVISION_BYTES
            || (row.length == REVISION_BYTES + 1 && row[REVISION_BYTES] == 't');
    if (isComplete && row[Long.BYTES] == '_') {
      long main = ByteBuffer.wrap(row).getLong();
      long sub = ByteBuffer.wrap(row).getLong(Long.BYTES + 1);
      if (main >= 0 && main < MOST_REVISIONS && sub >= 0 && sub < Integer.MAX_VALUE) {
        return new Revision(main, (int) sub);
      }
    }
    throw new DamagedBackup("the key bucket contains a row with an invalid revision");
  }

  /// Returns whether this row only bumps the revision. Clients cannot write an empty key.
  boolean isFiller() {
    return pair.key().isEmpty();
  }
}
