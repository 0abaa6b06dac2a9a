package io.kvorum.backup;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.zip.CRC32C;

/// Verifies that a backup can be restored by reading it in full. Memory use does not depend on the
/// backup's size.
public final class BackupCheck {
  private final BackupFile file;
  private final long compacted;
  private final ChangeOrder order;
  private final CRC32C hash = new CRC32C();
  private long revision;
  private long keys;

  BackupCheck(BackupFile file) throws DamagedBackup {
    this.file = file;
    this.compacted = file.compactedRevision();
    this.order = new ChangeOrder(compacted);
  }

  /// Verifies a file's digest, page tree and revision order, and returns a summary of its contents.
  ///
  /// @throws DamagedBackup if the file is corrupt; the message gives the location
  public static BackupFacts of(Path path, DigestRule rule) throws IOException {
    try (BackupFile file = BackupFile.open(path, rule)) {
      file.requireDigest();
      return new BackupCheck(file).facts();
    }
  }

  BackupFacts facts() throws DamagedBackup {
    String changes = BackupFile.nameOf(Bucket.KEY);
    for (String bucket : file.buckets()) {
      hash.update(bucket.getBytes(StandardCharsets.ISO_8859_1));
      BoltRows rows = file.rows(bucket);
      while (rows.next()) {
        hash.update(rows.key());
        hash.update(rows.value());
        if (bucket.equals(changes)) {
          count(order.take(rows.key(), rows.value()));
        }
      }
    }
    return new BackupFacts(
        revision, keys, file.bytes(), (int) hash.getValue(), file.storageVersion());
  }

  /// Counts live keys without storing them. Up to the compacted revision, there is one row per key.
  private void count(StoredChange change) {
    revision = change.at().main();
    boolean isCompacted = revision <= compacted;
    if (change.isDelete()) {
      keys -= isCompacted ? 0 : 1;
    } else if (isCompacted || change.pair().version() == 1) {
      keys++;
    }
  }
}
