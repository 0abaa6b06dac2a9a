package io.kvorum.replica.data;

/// The free space of a file system, compared with the reserve that a member keeps there (decision
/// 11).
///
/// @param isNearlyFull true from when less than the reserve is free until a quarter more is
public record DiskSpace(long freeBytes, long reserveBytes, boolean isNearlyFull) {
  /// The space of a file system that has not been sampled, or that reports no capacity.
  static final DiskSpace UNKNOWN = new DiskSpace(0, 0, false);

  /// What a file system reports.
  record Sample(long freeBytes, long totalBytes) {}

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
