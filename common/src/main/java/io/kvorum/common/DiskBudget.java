package io.kvorum.common;

/// The free disk space that each kind of work must leave. A member stops if its log cannot grow, so
/// any other work that fills a disk has to fail first.
public final class DiskBudget {
  /// Kept in the log directory: room for the ballast and three log segments.
  public static final long LOG_RESERVE_BYTES = 64L << 20;

  /// Left by a rewrite of the store's files, for the writes that arrive while it runs.
  public static final long REWRITE_RESERVE_BYTES = 64L << 20;

  /// Left by the conversion of a stopped member's files, for the new log and the first flushes.
  public static final long CONVERSION_RESERVE_BYTES = 128L << 20;

  /// Left by a running member that writes or downloads a backup.
  public static final long BACKUP_RESERVE_BYTES = 256L << 20;

  /// Room for the log, a flush of all memtables, and a compaction of level 0.
  private static final long MAX_DATA_RESERVE_BYTES = 512L << 20;

  private static final long BACKGROUND_MARGIN_BYTES = BACKUP_RESERVE_BYTES / 2;

  private DiskBudget() {}

  /// Returns the reserve for the data directory. Files take about twice the store's logical size,
  /// and flushes, deletes and compactions write no more than that.
  public static long dataReserveBytes(long storeBytes) {
    return Math.min(LOG_RESERVE_BYTES + 2 * storeBytes, MAX_DATA_RESERVE_BYTES);
  }

  /// Returns the free space that a store with this reserve needs to retain optional history.
  public static long headroomBytes(long dataReserveBytes) {
    return dataReserveBytes * 3 / 2;
  }

  /// Returns what a backup leaves on the store's disk while it sorts, and pins the store's files.
  public static long backupSourceReserveBytes(long storeBytes) {
    return Math.min(BACKUP_RESERVE_BYTES, dataReserveBytes(storeBytes));
  }

  /// Returns the free space that a backup's file needs. The store's size, as counted against the
  /// quota, approximates that of the file.
  public static long backupBytes(long storeBytes) {
    return storeBytes + BACKUP_RESERVE_BYTES;
  }

  /// Returns the free space with which a restore sorts its keys first: room for that copy of the
  /// file, and for the store's files.
  public static long sortedRestoreBytes(long fileBytes) {
    return 3 * fileBytes + CONVERSION_RESERVE_BYTES;
  }

  /// Returns what a small background write leaves, so that a store on the same disk is unaffected.
  public static long backgroundReserveBytes(long storeBytes) {
    return Math.max(BACKGROUND_MARGIN_BYTES, headroomBytes(dataReserveBytes(storeBytes)));
  }

  /// Returns what a background backup leaves, so that small background writes can continue.
  public static long backgroundBackupReserveBytes(long storeBytes) {
    return backgroundReserveBytes(storeBytes) + BACKGROUND_MARGIN_BYTES;
  }
}
