package io.kvorum.mvcc.rocks;

/// The state machine's counters, written with every batch under the `state` key of the `meta`
/// column family (spec/mvcc.md §2.4). Encoded as a format byte followed by each component, in
/// order, as a big-endian 64-bit integer.
///
/// @param currentRevision the current main revision; 1 for an empty store
/// @param compactedRevision the logical compacted revision; −1 before the first compaction
/// @param liveBytes the sum of (64 + key + value) over all live keys
/// @param cumulativeHistoryBytes the total logical size of all history entries ever written
/// @param compactedHistoryBytes the portion of that total removed by compaction
/// @param liveHashSum the sum of all live record hashes, modulo 2^64 (mvcc-H3)
/// @param lastDeleteRevision the main revision of the latest delete, or 0 if there is none
/// @param revisionTimeMillis the time of the latest revision that has one, or 0 (mvcc-T1)
public record StateRecord(
    long appliedIndex,
    long appliedTerm,
    long currentRevision,
    long compactedRevision,
    long liveBytes,
    long liveKeyCount,
    long leaseCount,
    long cumulativeHistoryBytes,
    long compactedHistoryBytes,
    long liveHashSum,
    long lastDeleteRevision,
    long revisionTimeMillis) {
  /// The state of a store that has not applied anything yet.
  public static final StateRecord EMPTY = new StateRecord(0, 0, 1, -1, 0, 0, 0, 0, 0, 0, 0, 0);

  static final int FORMAT_VERSION = 2;

  /// The amount by which [HistoryEntry#ROW_OVERHEAD_BYTES] exceeds etcd's minimum overhead of 48
  /// bytes per key-value.
  private static final int EXCESS_OVERHEAD_BYTES = HistoryEntry.ROW_OVERHEAD_BYTES - 48;

  private static final int FIELD_COUNT = 12;

  static StateRecord parse(byte[] bytes) {
    ByteReader in = new ByteReader(bytes, 0, bytes.length);
    int format = in.readUnsignedByte();
    if (format != FORMAT_VERSION) {
      throw StorageException.corruption("unknown state format %d", format);
    }
    StateRecord state =
        new StateRecord(
            in.readFixed64(),
            in.readFixed64(),
            in.readFixed64(),
            in.readFixed64(),
            in.readFixed64(),
            in.readFixed64(),
            in.readFixed64(),
            in.readFixed64(),
            in.readFixed64(),
            in.readFixed64(),
            in.readFixed64(),
            in.readFixed64());
    in.expectEnd();
    return state;
  }

  byte[] encode() {
    ByteWriter out = new ByteWriter(1 + FIELD_COUNT * Long.BYTES);
    out.writeByte(FORMAT_VERSION);
    out.writeFixed64(appliedIndex);
    out.writeFixed64(appliedTerm);
    out.writeFixed64(currentRevision);
    out.writeFixed64(compactedRevision);
    out.writeFixed64(liveBytes);
    out.writeFixed64(liveKeyCount);
    out.writeFixed64(leaseCount);
    out.writeFixed64(cumulativeHistoryBytes);
    out.writeFixed64(compactedHistoryBytes);
    out.writeFixed64(liveHashSum);
    out.writeFixed64(lastDeleteRevision);
    out.writeFixed64(revisionTimeMillis);
    return out.finish();
  }

  /// Returns the size of the retained history (spec/mvcc.md §8).
  public long historyBytes() {
    return cumulativeHistoryBytes - compactedHistoryBytes;
  }

  /// Returns the logical size of the store, which is identical on all members at the same applied
  /// index (spec/mvcc.md §8).
  public long logicalBytes() {
    return liveBytes + historyBytes() + HistoryEntry.ROW_OVERHEAD_BYTES * leaseCount;
  }

  /// Returns the size counted against the quota. It never exceeds etcd's size for the same data, is
  /// never less than half of what is stored (decision 22), and drops as soon as a compaction is
  /// applied. The minimum is 1, because clients treat 0 as unknown.
  public long quotaUsageBytes() {
    return Math.max(
        1, Math.max(liveBytes, logicalBytes() / 2) - EXCESS_OVERHEAD_BYTES * liveKeyCount);
  }
}
