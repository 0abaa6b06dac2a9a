package io.kvorum.mvcc;

import io.kvorum.common.Invariant;
import io.kvorum.mvcc.rocks.StateRecord;

/// A mutable copy of the [StateRecord] counters, updated while a batch is applied. Confined to the
/// `apply` thread.
final class StoreCounters {
  long currentRevision;
  long compactedRevision;
  long liveBytes;
  long liveKeyCount;
  long leaseCount;
  long cumulativeHistoryBytes;
  long compactedHistoryBytes;
  long liveHashSum;
  long lastValueId;
  long lastDeleteRevision;
  long revisionTimeMillis;
  long timeDecreaseRevision;
  StateRecord.Retention retention = StateRecord.EMPTY.retention();

  StoreCounters(StateRecord state) {
    reset(state);
  }

  /// Resets the counters to the last written state.
  void reset(StateRecord state) {
    currentRevision = state.currentRevision();
    compactedRevision = state.compactedRevision();
    liveBytes = state.liveBytes();
    liveKeyCount = state.liveKeyCount();
    leaseCount = state.leaseCount();
    cumulativeHistoryBytes = state.cumulativeHistoryBytes();
    compactedHistoryBytes = state.compactedHistoryBytes();
    liveHashSum = state.liveHashSum();
    lastValueId = state.lastValueId();
    lastDeleteRevision = state.lastDeleteRevision();
    revisionTimeMillis = state.revisionTimeMillis();
    timeDecreaseRevision = state.timeDecreaseRevision();
    retention = state.retention();
  }

  /// Ends the undo window, so that nothing below the compacted revision is retained.
  void retainNothing() {
    retention = new StateRecord.Retention(compactedRevision, compactedHistoryBytes, false);
  }

  StateRecord toRecord(long appliedIndex, long appliedTerm) {
    Invariant.check(
        compactedRevision <= currentRevision,
        "compacted revision %d exceeds current revision %d",
        compactedRevision,
        currentRevision);
    Invariant.check(liveKeyCount >= 0, "negative live key count: %d", liveKeyCount);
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
        retention);
  }
}
