package io.kvorum.mvcc.rocks;

/// The state machine's counters, written with every batch under the `state` key of the `meta`
/// column family (spec/mvcc.md §2.4). Encoded as a format byte followed by each component, in
/// order, as a big-endian 64-bit integer.
///
/// @param currentRevision the current main revision; 1 for an empty store
/// @param compacted the logical compacted revision; −1 before the first compaction
/// @param liveBytes the sum of (64 + key + value) over all live keys
/// @param cumulativeHistoryBytes the total logical size of all history entries ever written
/// @param compactedHistoryBytes the portion of that total removed by compaction
/// @param liveHashSum the sum of all live record hashes, modulo 2^64 (mvcc-H3)
/// @param lastDeleteRevision the main revision of the latest delete, or 0 if there is none
public record StateRecord(
    long appliedIndex,
    long appliedTerm,
    long currentRevision,
    long compacted,
    long liveBytes,
    long liveKeys,
    long leases,
    long cumulativeHistoryBytes,
    long compactedHistoryBytes,
    long liveHashSum,
    long lastDeleteRevision) {
  /// The state of a store that has not applied anything yet.
  public static final StateRecord EMPTY = new StateRecord(0, 0, 1, -1, 0, 0, 0, 0, 0, 0, 0);

  static final int FORMAT = 1;

  /// The amount by which [HistoryEntry#ROW_COST] exceeds etcd's minimum overhead of 48 bytes per
  /// key-value.
  private static final int EXCESS_ROW_COST = HistoryEntry.ROW_COST - 48;

  private static final int FIELDS = 11;

  static StateRecord parse(byte[] bytes) {
    ByteReader in = new ByteReader(bytes, 0, bytes.length);
    int format = in.u8();
    if (format != FORMAT) {
      throw StorageException.corruption("unknown state format %d", format);
    }
    StateRecord state =
        new StateRecord(
            in.fixed64(),
            in.fixed64(),
            in.fixed64(),
            in.fixed64(),
            in.fixed64(),
            in.fixed64(),
            in.fixed64(),
            in.fixed64(),
            in.fixed64(),
            in.fixed64(),
            in.fixed64());
    in.expectEnd();
    return state;
  }

  byte[] encode() {
    ByteWriter out = new ByteWriter(1 + FIELDS * Long.BYTES);
    out.u8(FORMAT);
    out.fixed64(appliedIndex);
    out.fixed64(appliedTerm);
    out.fixed64(currentRevision);
    out.fixed64(compacted);
    out.fixed64(liveBytes);
    out.fixed64(liveKeys);
    out.fixed64(leases);
    out.fixed64(cumulativeHistoryBytes);
    out.fixed64(compactedHistoryBytes);
    out.fixed64(liveHashSum);
    out.fixed64(lastDeleteRevision);
    return out.finish();
  }

  /// Returns the size of the retained history (spec/mvcc.md §8).
  public long historyBytes() {
    return cumulativeHistoryBytes - compactedHistoryBytes;
  }

  /// Returns the logical size of the store, which is identical on all members at the same applied
  /// index (spec/mvcc.md §8).
  public long logicalBytes() {
    return liveBytes + historyBytes() + HistoryEntry.ROW_COST * leases;
  }

  /// Returns the size counted against the quota. It never exceeds etcd's size for the same data, is
  /// never less than half of what is stored (decision 22), and drops as soon as a compaction is
  /// applied. The minimum is 1, because clients treat 0 as unknown.
  public long quotaUsageBytes() {
    return Math.max(1, Math.max(liveBytes, logicalBytes() / 2) - EXCESS_ROW_COST * liveKeys);
  }
}
