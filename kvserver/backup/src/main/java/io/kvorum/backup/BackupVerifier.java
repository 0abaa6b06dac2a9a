package io.kvorum.backup;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.zip.CRC32C;

/// Verifies that a backup can be restored by reading it in full. Memory use does not depend on the
/// backup's size.
public final class BackupVerifier {
  private final BackupFile file;
  private final long compactedRevision;
  private final RevisionSequenceValidator validator;
  private final CRC32C hash = new CRC32C();
  private long revision;
  private long keyCount;

  BackupVerifier(BackupFile file) throws CorruptBackupException {
    this.file = file;
    this.compactedRevision = file.compactedRevision();
    this.validator = new RevisionSequenceValidator(compactedRevision);
  }

  /// Verifies a file's digest, page tree and revision order, and returns a summary of its contents.
  ///
  /// @throws CorruptBackupException if the file is corrupt; the message gives the location
  public static BackupSummary verify(Path path, DigestPolicy policy) throws IOException {
    return verify(path, policy, ByteProgress.IGNORED);
  }

  /// Like [#verify(Path, DigestPolicy)], and reports its progress after every row.
  public static BackupSummary verify(Path path, DigestPolicy policy, ByteProgress progress)
      throws IOException {
    try (BackupFile file = BackupFile.open(path, policy)) {
      try {
        return new BackupVerifier(file).summarize(progress);
      } finally {
        file.awaitDigestCheck(); // a mismatch is the root cause of any other failure
      }
    }
  }

  BackupSummary summarize(ByteProgress progress) throws CorruptBackupException {
    long readBytes = 0;
    String keyBucket = BackupFile.bucketName(Bucket.KEY);
    boolean hasRepeatedRevisions = false;
    for (String bucket : file.buckets()) {
      hash.update(bucket.getBytes(StandardCharsets.ISO_8859_1));
      BoltCursor rows = file.rows(bucket);
      while (rows.next()) {
        hash.update(rows.key());
        hash.update(rows.value());
        readBytes += BoltFormat.ELEMENT_BYTES + rows.key().length + rows.value().length;
        progress.report(readBytes, file.bytes());
        if (bucket.equals(keyBucket)) {
          count(validator.next(rows.key(), rows.value()));
        }
      }
      hasRepeatedRevisions |= rows.hasRenumberedRows();
    }
    return new BackupSummary(
        revision,
        keyCount,
        file.bytes(),
        (int) hash.getValue(),
        file.storageVersion(),
        file.incarnation(),
        hasRepeatedRevisions);
  }

  /// Counts live keys without storing them. Up to the compacted revision, there is one row per key.
  private void count(StoredChange change) {
    revision = change.revision().main();
    boolean isCompacted = revision <= compactedRevision;
    if (change.isDelete()) {
      keyCount -= isCompacted ? 0 : 1;
    } else if (isCompacted || change.kv().version() == 1) {
      keyCount++;
    }
  }
}
