package io.kvorum.mvcc.rocks;

import java.util.List;
import org.rocksdb.MutableColumnFamilyOptions;

/// Decides when RocksDB relocates the surviving values in the oldest blob files, so that those
/// files can be deleted (decision 8). Calls for one database must not overlap.
///
/// RocksDB's own policy relocates the oldest quarter of the values in every compaction, whether or
/// not there is any garbage. It is therefore enabled only for the duration of a step.
final class BlobGarbageCollector {
  /// Garbage is tolerated up to this share of the blob files, which bounds the amortized cost to
  /// two relocated bytes for each byte reclaimed.
  private static final double MAX_GARBAGE_RATIO = 1.0 / 3;

  /// Less garbage than this is not worth collecting, unless it exceeds an eighth of the free space.
  private static final long MIN_GARBAGE_BYTES = 64L << 20;

  private static final long FREE_SPACE_DIVISOR = 8;

  /// What a step leaves for the next segment of the log.
  private static final long RESERVE_BYTES = 16L << 20;

  /// Every flush creates a blob file, however small. They are merged once there are this many, plus
  /// one for each [#MIN_AVERAGE_FILE_BYTES].
  private static final long MAX_SMALL_FILES = 64;

  private static final long MIN_AVERAGE_FILE_BYTES = 2L << 20;

  /// A step covers at most a quarter of the files, because the oldest hold the fewest survivors.
  private static final long MAX_STEP_DIVISOR = 4;

  /// Bounds the time for which a step occupies RocksDB's compaction thread.
  private static final int MAX_STEP_FILES = 16;

  private BlobGarbageCollector() {}

  /// Compacts the rows that point into the blob files, but not the values themselves. This is how
  /// RocksDB learns which values have been deleted. Files without survivors are then dropped. Does
  /// nothing if the disk has no room for a copy of those rows.
  static void dropUnreferencedFiles(RocksEngine db) {
    if (spareBytes(db) > 0) {
      db.compact(ColumnFamily.VALUE);
    }
  }

  /// Returns the free space that remains while the rows that point into the blob files are copied.
  private static long spareBytes(RocksEngine db) {
    return db.usableDiskBytes() - db.property(ColumnFamily.VALUE, "rocksdb.live-sst-files-size");
  }

  /// Collects the oldest files if there is too much garbage or there are too many files. Returns
  /// whether it did, in which case another step may be needed.
  static boolean step(RocksEngine db) {
    long files = db.blobFileCount();
    long bytes = db.property(ColumnFamily.VALUE, "rocksdb.live-blob-file-size");
    long spareBytes = spareBytes(db);
    long minGarbageBytes = Math.clamp(spareBytes / FREE_SPACE_DIVISOR, 0, MIN_GARBAGE_BYTES);
    if (garbageBytes(db) <= Math.max(minGarbageBytes, (long) (bytes * MAX_GARBAGE_RATIO))
        && files <= MAX_SMALL_FILES + bytes / MIN_AVERAGE_FILE_BYTES) {
      return false;
    }
    long stepFiles =
        countAffordableFiles(
            db.oldestBlobFileSizes(Math.clamp(files / MAX_STEP_DIVISOR, 1, MAX_STEP_FILES)),
            bytes - garbageBytes(db),
            spareBytes);
    if (stepFiles == 0) {
      return false;
    }
    relocate(db, Math.min(1, (stepFiles + 0.5) / files)); // RocksDB rounds down to whole files
    return true;
  }

  /// Survivors are copied before their files are deleted, and a full disk would stop the member. A
  /// step may take half of the spare space. The first file may take more, or a nearly full disk
  /// would stay so.
  private static int countAffordableFiles(List<Long> fileSizes, long liveBytes, long spareBytes) {
    int count = 0;
    long bytes = 0;
    for (long size : fileSizes) {
      bytes = Math.min(bytes + size, liveBytes);
      if (bytes > spareBytes / 2 && (count > 0 || bytes > spareBytes - RESERVE_BYTES)) {
        break;
      }
      count++;
    }
    return count;
  }

  /// Collects all garbage by rewriting every value.
  static void collectAll(RocksEngine db) {
    if (garbageBytes(db) > 0) {
      relocate(db, 1);
    }
  }

  static long garbageBytes(RocksEngine db) {
    return db.property(ColumnFamily.VALUE, "rocksdb.live-blob-file-garbage-size");
  }

  /// Rewrites the values in the oldest `fileRatio` of the blob files.
  static void relocate(RocksEngine db, double fileRatio) {
    db.setOptions(
        ColumnFamily.VALUE,
        MutableColumnFamilyOptions.builder()
            .setEnableBlobGarbageCollection(true)
            .setBlobGarbageCollectionAgeCutoff(fileRatio)
            .build());
    db.compact(ColumnFamily.VALUE);
    db.setOptions(
        ColumnFamily.VALUE,
        MutableColumnFamilyOptions.builder().setEnableBlobGarbageCollection(false).build());
  }
}
