package io.kvorum.mvcc.rocks;

import org.rocksdb.RocksDBException;
import org.rocksdb.Status;

/// The most work that a read may do. A read that needs more is aborted with [Exceeded], so that its
/// caller can run it again on a thread that has time for it.
///
/// @param rows point lookups, seeks and iterator steps
/// @param bytes keys and values that are copied out of the database
/// @param tombstonesPerRow deleted or overwritten rows that one seek or step may skip
public record ReadLimit(Tier tier, int rows, long bytes, int tombstonesPerRow) {
  /// Where a read may look for its data.
  public enum Tier {
    /// Only in the memtables and the block cache, so it never waits for the disk.
    MEMORY,
    DISK
  }

  /// Throws [Exceeded] if RocksDB has stopped a read at its limit, rather than failed.
  static void abortIfReached(RocksDBException cause) {
    Status status = cause.getStatus();
    if (status != null && status.getCode() == Status.Code.Incomplete) {
      throw new Exceeded();
    }
  }

  /// The read needs more than its limit allows. It has had no effect.
  public static final class Exceeded extends RuntimeException {
    Exceeded() {
      super("the read exceeds its limit", null, false, false);
    }
  }
}
