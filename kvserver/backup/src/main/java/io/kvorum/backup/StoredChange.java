package io.kvorum.backup;

import com.google.protobuf.ByteString;
import io.kvorum.mvcc.Revision;
import io.kvorum.mvcc.StoredKeyValue;
import java.nio.ByteBuffer;

/// A row of the `key` bucket: a put or a tombstone.
///
/// ```
/// main 8 B | '_' | sub 8 B [| 't' for a tombstone]    mvccpb.KeyValue
/// ```
///
/// @param kv the key-value; only the key is set for a tombstone
record StoredChange(Revision revision, boolean isDelete, StoredKeyValue kv) {
  private static final int REVISION_BYTES = 17;
  private static final long MAX_REVISION = 1L << 61; // more than any store can reach

  /// Decodes and validates a row.
  static StoredChange decode(byte[] row, byte[] value) throws CorruptBackupException {
    Revision revision = decodeRevision(row);
    boolean isDelete = row.length > REVISION_BYTES;
    var stored = BackupFile.parse(value, io.kvorum.proto.mvcc.KeyValue.parser());
    StoredKeyValue kv =
        new StoredKeyValue(
            stored.getKey(),
            isDelete ? ByteString.EMPTY : stored.getValue(),
            stored.getCreateRevision(),
            stored.getModRevision(),
            stored.getVersion(),
            stored.getLease());
    StoredChange change = new StoredChange(revision, isDelete, kv);
    if (!isDelete && !change.isRevisionBump() && !hasValidRevisions(kv, revision.main())) {
      throw new CorruptBackupException(
          "revision %d is corrupt: key has version %d, create revision %d, mod revision %d"
              .formatted(revision.main(), kv.version(), kv.createRevision(), kv.modRevision()));
    }
    return change;
  }

  private static boolean hasValidRevisions(StoredKeyValue kv, long mainRevision) {
    return kv.modRevision() == mainRevision
        && kv.createRevision() > 0
        && kv.createRevision() <= mainRevision
        && kv.version() > 0
        && kv.version() < MAX_REVISION; // or else later puts could overflow it
  }

  /// Returns the key of the row for a change.
  static byte[] encodeRevision(Revision revision, boolean isDelete) {
    ByteBuffer key =
        ByteBuffer.allocate(isDelete ? REVISION_BYTES + 1 : REVISION_BYTES)
            .putLong(revision.main())
            .put((byte) '_')
            .putLong(revision.sub());
    if (isDelete) {
      key.put((byte) 't');
    }
    return key.array();
  }

  /// Decodes the revision at the start of a row.
  static Revision decodeRevision(byte[] row) throws CorruptBackupException {
    boolean hasValidLength =
        row.length == REVISION_BYTES
            || (row.length == REVISION_BYTES + 1 && row[REVISION_BYTES] == 't');
    if (hasValidLength && row[Long.BYTES] == '_') {
      long mainRevision = ByteBuffer.wrap(row).getLong();
      long subRevision = ByteBuffer.wrap(row).getLong(Long.BYTES + 1);
      if (mainRevision >= 0
          && mainRevision < MAX_REVISION
          && subRevision >= 0
          && subRevision < Integer.MAX_VALUE) {
        return new Revision(mainRevision, (int) subRevision);
      }
    }
    throw new CorruptBackupException("the key bucket contains a row with an invalid revision");
  }

  /// Returns whether this row only bumps the revision. Clients cannot write an empty key.
  boolean isRevisionBump() {
    return kv.key().isEmpty();
  }
}
