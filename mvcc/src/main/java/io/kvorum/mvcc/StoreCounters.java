package io.kvorum.mvcc;

import io.kvorum.invariant.Invariant;
import io.kvorum.mvcc.rocks.StateRecord;

/// A mutable copy of the [StateRecord] counters, updated while a batch is applied. Confined to the
/// `apply` thread.
final class StoreCounters {
  long currentRevision;
  long compacted;
  long liveBytes;
  long liveKeys;
  long leases;
  long cumulativeHistoryBytes;
  long compactedHistoryBytes;
  long liveHashSum;
  long lastDeleteRevision;

  StoreCounters(StateRecord state) {
    reset(state);
  }

  /// Resets the counters to the last written state.
  void reset(StateRecord state) {
    currentRevision = state.currentRevision();
    compacted = state.compacted();
    liveBytes = state.liveBytes();
    liveKeys = state.liveKeys();
    leases = state.leases();
    cumulativeHistoryBytes = state.cumulativeHistoryBytes();
    compactedHistoryBytes = state.compactedHistoryBytes();
    liveHashSum = state.liveHashSum();
    lastDeleteRevision = state.lastDeleteRevision();
  }

  StateRecord toRecord(long appliedIndex, long appliedTerm) {
    Invariant.check(
        compacted <= currentRevision,
        "compacted revision %d exceeds current revision %d",
        compacted,
        currentRevision);
    Invariant.check(liveKeys >= 0, "negative live key count: %d", liveKeys);
    return new StateRecord(
        appliedIndex,
        appliedTerm,
        currentRevision,
        compacted,
        liveBytes,
        liveKeys,
        leases,
        cumulativeHistoryBytes,
        compactedHistoryBytes,
        liveHashSum,
        lastDeleteRevision);
  }
}
