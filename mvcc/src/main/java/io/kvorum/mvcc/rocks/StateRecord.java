package io.kvorum.mvcc.rocks;

/// The state machine's counters, written with every batch under the `state` key of the `meta`
/// column family (spec/mvcc.md §2.4). Encoded as a format byte followed by each component, in
/// order, as a big-endian 64-bit integer.
///
/// @param head the current main revision; 1 for an empty store
/// @param compacted the logical compacted revision; −1 before the first compaction
/// @param liveBytes the sum of (64 + key + value) over all live keys
/// @param historyCum the total cost of all history entries ever written
/// @param historyBase the portion of that total removed by compaction
/// @param liveHashSum the sum of all live record hashes, modulo 2^64 (mvcc-H3)
/// @param newestDelete the main revision of the latest delete, or 0 if there is none
public record StateRecord(
    long appliedIndex,
    long appliedTerm,
    long head,
    long compacted,
    long liveBytes,
    long liveKeys,
    long leases,
    long historyCum,
    long historyBase,
    long liveHashSum,
    long newestDelete) {
  /// The state of a store that has not applied anything yet.
  public static final StateRecord EMPTY = new StateRecord(0, 0, 1, -1, 0, 0, 0, 0, 0, 0, 0);

  static final int FORMAT = 1;

  /// The amount by which [HistoryEntry#ROW_COST] exceeds etcd's minimum overhead of 48 bytes per
  /// key-value.
  private static final int SPARED_ROW_COST = HistoryEntry.ROW_COST - 48;

  private static final int FIELDS = 11;

  static StateRecord parse(byte[] bytes) {
    ByteReader in = new ByteReader(bytes, 0, bytes.length);
    int format = in.u8();
    if (format != FORMAT) {
      throw StorageFailure.damaged("unknown state format %d", format);
    }
    StateRecord state =
        new StateRecord(
            in.f64(), in.f64(), in.f64(), in.f64(), in.f64(), in.f64(), in.f64(), in.f64(),
            in.f64(), in.f64(), in.f64());
    in.expectEnd();
    return state;
  }

  byte[] encode() {
    ByteWriter out = new ByteWriter(1 + FIELDS * Long.BYTES);
    out.u8(FORMAT);
    out.f64(appliedIndex);
    out.f64(appliedTerm);
    out.f64(head);
    out.f64(compacted);
    out.f64(liveBytes);
    out.f64(liveKeys);
    out.f64(leases);
    out.f64(historyCum);
    out.f64(historyBase);
    out.f64(liveHashSum);
    out.f64(newestDelete);
    return out.filled();
  }

  /// Returns the size of the retained history (spec/mvcc.md §8).
  public long historyBytes() {
    return historyCum - historyBase;
  }

  /// Returns the logical size of the store, which is identical on all members at the same applied
  /// index (spec/mvcc.md §8).
  public long logicalBytes() {
    return liveBytes + historyBytes() + HistoryEntry.ROW_COST * leases;
  }

  /// Returns the size counted against the quota. It never exceeds etcd's size for the same data, is
  /// never less than half of what is stored (decision 22), and drops as soon as a compaction is
  /// applied. The minimum is 1, because clients treat 0 as unknown.
  public long countedBytes() {
    return Math.max(1, Math.max(liveBytes, logicalBytes() / 2) - SPARED_ROW_COST * liveKeys);
  }
}
