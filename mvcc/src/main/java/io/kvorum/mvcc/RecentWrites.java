package io.kvorum.mvcc;

/// Tells whether the applier may have written a key since a state was published (decision 35).
///
/// A table has the number of the last batch that wrote a key with each hash. A collision therefore
/// makes an unchanged key look changed, but never the reverse. Confined to the `apply` thread.
final class RecentWrites {
  /// Many times the keys that are written between a [Prefetch] and its use.
  private static final int SLOTS = 1 << 15;

  private final long[] batchBySlot = new long[SLOTS];
  private long openBatch = 1;

  /// Identifies a published state. Any thread can pass it around.
  record Version(RecentWrites database, long batch) {}

  void add(byte[] key) {
    batchBySlot[RecordCache.slot(key, SLOTS)] = openBatch;
  }

  /// Returns the version of the state that has all writes so far.
  Version endBatch() {
    return new Version(this, openBatch++);
  }

  boolean isUnchangedSince(Version version, byte[] key) {
    return version.database().equals(this)
        && batchBySlot[RecordCache.slot(key, SLOTS)] <= version.batch();
  }
}
