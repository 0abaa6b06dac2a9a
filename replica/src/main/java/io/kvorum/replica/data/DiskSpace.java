package io.kvorum.replica.data;

/// The free space of a file system, compared with the reserve that a member keeps there (decision
/// 57).
///
/// @param isNearlyFull true from when less than the reserve is free until a quarter more is
public record DiskSpace(long freeBytes, long reserveBytes, boolean isNearlyFull) {
  /// The space of a file system that has not been sampled, or that reports no capacity.
  static final DiskSpace UNKNOWN = new DiskSpace(0, 0, false);

  /// Room for the ballast and three log segments.
  static final long LOG_RESERVE_BYTES = 64L << 20;

  /// Room for the log, a flush of all memtables, and a compaction of level 0.
  private static final long MAX_RESERVE_BYTES = 512L << 20;

  /// What a file system reports.
  record Sample(long freeBytes, long totalBytes) {}

  /// Returns the reserve for the data directory. Files take about twice the store's logical size,
  /// and flushes, deletes and compactions write no more than that.
  static long dataReserveBytes(long storeBytes) {
    return Math.min(LOG_RESERVE_BYTES + 2 * storeBytes, MAX_RESERVE_BYTES);
  }

  /// Returns the free space that a store needs to keep both its reserve and its undo window.
  public static long headroomBytes(long storeBytes) {
    return dataReserveBytes(storeBytes) * 3 / 2;
  }

  /// Returns the state after a new sample.
  ///
  /// @param wantedBytes the reserve, unless it exceeds a quarter of the file system
  DiskSpace next(Sample sample, long wantedBytes) {
    if (sample.totalBytes() <= 0 || sample.freeBytes() < 0) {
      return UNKNOWN;
    }
    long reserve = Math.min(wantedBytes, sample.totalBytes() / 4);
    long threshold = isNearlyFull ? recoveryBytes(reserve) : reserve;
    return new DiskSpace(sample.freeBytes(), reserve, sample.freeBytes() < threshold);
  }

  /// Returns the free space at which a nearly full disk has room again.
  public long recoveryBytes() {
    return recoveryBytes(reserveBytes);
  }

  private static long recoveryBytes(long reserveBytes) {
    return reserveBytes + reserveBytes / 4;
  }

  public boolean isKnown() {
    return !equals(UNKNOWN);
  }
}
