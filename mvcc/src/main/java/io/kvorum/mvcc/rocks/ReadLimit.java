package io.kvorum.mvcc.rocks;

import org.rocksdb.RocksDBException;
import org.rocksdb.Status;

/// A work budget for a read. A read that exceeds it is aborted with [ExceededException], so that
/// the caller can retry on a thread that can afford to block.
///
/// @param rows the maximum number of point lookups, seeks and iterator steps
/// @param bytes the maximum key and value bytes copied out of the database
/// @param tombstonesPerRow the maximum number of deleted or overwritten rows skipped per seek or
///   step
public record ReadLimit(Tier tier, int rows, long bytes, int tombstonesPerRow) {
  /// The storage tiers that a read can access.
  public enum Tier {
    /// Memtables and block cache only, so the read never blocks on disk I/O.
    MEMORY,
    DISK
  }

  /// Throws [ExceededException] if `cause` indicates that RocksDB hit a read limit rather than an
  /// error.
  static void throwIfExceeded(RocksDBException cause) {
    Status status = cause.getStatus();
    if (status != null && status.getCode() == Status.Code.Incomplete) {
      throw new ExceededException();
    }
  }

  /// Thrown when a read exceeds its limit. The aborted read has no side effects.
  public static final class ExceededException extends RuntimeException {
    ExceededException() {
      super("read limit exceeded", null, false, false);
    }
  }
}
