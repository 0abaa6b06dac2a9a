package io.kvorum.mvcc.rocks;

/// The state machine's counters, written with every batch under the `state` key of the `meta`
/// column family (spec/mvcc.md §2.4). Encoded as a format byte followed by each component, in
/// order, as a big-endian 64-bit integer.
///
/// @param currentRevision the current main revision; 1 for an empty store
/// @param compactedRevision the logical compacted revision; −1 before the first compaction
/// @param liveBytes the sum of [#versionBytes] over all live keys
/// @param cumulativeHistoryBytes the sum of [#versionBytes] over all versions ever overwritten or
///   deleted
/// @param compactedHistoryBytes the portion of that total removed by compaction
/// @param liveHashSum the sum of all live record hashes, modulo 2^64 (mvcc-H3)
/// @param lastValueId the ID of the latest value in the [ValueTable], or 0 if there is none
/// @param lastDeleteRevision the main revision of the latest delete, or 0 if there is none
/// @param revisionTimeMillis the time of the latest revision that has one, or 0 (mvcc-T1)
/// @param timeDecreaseRevision the latest revision whose time precedes its predecessor's, or 0
/// @param retention what this member keeps of the compacted history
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
    long lastValueId,
    long lastDeleteRevision,
    long revisionTimeMillis,
    long timeDecreaseRevision,
    Retention retention) {
  /// The start of a member's undo window (spec/mvcc.md §11.8). It is not part of the state hash.
  ///
  /// @param revision the oldest revision that is retained, at most the compacted revision
  /// @param cumulativeHistoryBytes the store's total at the end of that revision
  /// @param isPurged whether the values that it replaced must be erased, however small they are
  public record Retention(long revision, long cumulativeHistoryBytes, boolean isPurged) {}

  /// The state of a store that has not applied anything yet.
  public static final StateRecord EMPTY =
      new StateRecord(0, 0, 1, -1, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, new Retention(-1, 0, false));

  static final int FORMAT_VERSION = 3;

  /// The least that etcd spends on a key-value, in addition to its key and value.
  private static final int VERSION_OVERHEAD_BYTES = 48;

  private static final int LEASE_BYTES = 32;

  private static final int FIELD_COUNT = 17;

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
            in.readFixed64(),
            in.readFixed64(),
            in.readFixed64(),
            new Retention(in.readFixed64(), in.readFixed64(), in.readFixed64() != 0));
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
    out.writeFixed64(lastValueId);
    out.writeFixed64(lastDeleteRevision);
    out.writeFixed64(revisionTimeMillis);
    out.writeFixed64(timeDecreaseRevision);
    out.writeFixed64(retention.revision());
    out.writeFixed64(retention.cumulativeHistoryBytes());
    out.writeFixed64(retention.isPurged() ? 1 : 0);
    return out.finish();
  }

  StateRecord withRetention(Retention newRetention) {
    return new StateRecord(
        appliedIndex,
        appliedTerm,
        currentRevision,
        compactedRevision,
        liveBytes,
        liveKeyCount,
        leaseCount,
        cumulativeHistoryBytes,
        compactedHistoryBytes,
        liveHashSum,
        lastValueId,
        lastDeleteRevision,
        revisionTimeMillis,
        timeDecreaseRevision,
        newRetention);
  }

  /// Returns the logical size of one live version of a key (spec/mvcc.md §8).
  public static long versionBytes(byte[] key, StoredRecord record) {
    return VERSION_OVERHEAD_BYTES + (long) key.length + record.valueSize();
  }

  /// Returns the size counted against the quota: every retained version once, uncompressed
  /// (decision 11). It is identical on all members at the same applied index, and drops as soon as
  /// a compaction is applied.
  public long logicalBytes() {
    return liveBytes + historyBytes() + LEASE_BYTES * leaseCount;
  }

  /// Returns the size of the compacted history that is retained. It does not count against the
  /// quota.
  public long undoWindowBytes() {
    return compactedHistoryBytes - retention.cumulativeHistoryBytes();
  }

  /// Returns the part of [#logicalBytes] that a compaction at the current revision would free.
  public long historyBytes() {
    return cumulativeHistoryBytes - compactedHistoryBytes;
  }
}
