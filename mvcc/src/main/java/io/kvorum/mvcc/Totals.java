package io.kvorum.mvcc;

import io.kvorum.invariant.Invariant;
import io.kvorum.mvcc.rocks.StateRecord;

/// A mutable copy of the [StateRecord] counters, updated while a batch is applied. Confined to the
/// `apply` thread.
final class Totals {
  long head;
  long compacted;
  long liveBytes;
  long liveKeys;
  long leases;
  long historyCum;
  long historyBase;
  long liveHashSum;
  long newestDelete;

  Totals(StateRecord state) {
    reset(state);
  }

  /// Resets the counters to the last written state.
  void reset(StateRecord state) {
    head = state.head();
    compacted = state.compacted();
    liveBytes = state.liveBytes();
    liveKeys = state.liveKeys();
    leases = state.leases();
    historyCum = state.historyCum();
    historyBase = state.historyBase();
    liveHashSum = state.liveHashSum();
    newestDelete = state.newestDelete();
  }

  StateRecord toRecord(long appliedIndex, long appliedTerm) {
    Invariant.check(
        compacted <= head, "compacted revision %d exceeds current revision %d", compacted, head);
    Invariant.check(liveKeys >= 0, "negative live key count: %d", liveKeys);
    return new StateRecord(
        appliedIndex,
        appliedTerm,
        head,
        compacted,
        liveBytes,
        liveKeys,
        leases,
        historyCum,
        historyBase,
        liveHashSum,
        newestDelete);
  }
}
