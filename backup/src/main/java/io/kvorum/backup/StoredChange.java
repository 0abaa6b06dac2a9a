package io.kvorum.backup;

import com.google.protobuf.ByteString;
import io.kvorum.mvcc.KeyValue;
import io.kvorum.mvcc.Revision;
import java.nio.ByteBuffer;

/// A row of the bucket `key`: a put, or the delete of a key.
///
/// ```
/// main 8 B | '_' | sub 8 B [| 't' for a delete]    mvccpb.KeyValue
/// ```
///
/// @param pair of a delete only the key
record StoredChange(Revision at, boolean isDelete, KeyValue pair) {
  private static final int REVISION_BYTES = 17;
  private static final long MOST_REVISIONS = 1L << 61; // no store can have so many

  /// Decodes a row, and checks what must hold for each of them.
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

  /// Decodes the revision with which a row begins.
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
    throw new DamagedBackup("there is a row without a revision in the place of a change");
  }

  /// Whether this is no change, but only raises the revision. No client can have an empty key.
  boolean isFiller() {
    return pair.key().isEmpty();
  }
}
