package io.kvorum.replica.maintenance;

/// Decides how much history to compact to stay within a quota (spec/operations.md §5.8).
record QuotaCompactionPolicy(long quotaBytes) {
  /// Returns the size of the history to compact now, which is at most `historyBytes`, or 0.
  ///
  /// It keeps a reserve free, and restores 120% of it, so that every compaction frees a useful
  /// amount. The reserve shrinks as the live data grows, so that some history is always retained.
  long bytesToFree(long sizeBytes, long historyBytes) {
    long roomBytes = quotaBytes - (sizeBytes - historyBytes);
    if (roomBytes < quotaBytes / 20) {
      return 0; // compactions would be frequent, and would free almost nothing
    }
    long reserveBytes = Math.min(quotaBytes / 4, roomBytes / 2);
    long freeBytes = quotaBytes - sizeBytes;
    return freeBytes < reserveBytes ? reserveBytes + reserveBytes / 5 - freeBytes : 0;
  }

  /// Like [#bytesToFree], while this member's NOSPACE alarm is active. It frees enough for the
  /// alarm to be cleared, if the history is large enough for that.
  long bytesToFreeDuringAlarm(long sizeBytes, long historyBytes) {
    long excessBytes = sizeBytes - DisarmPolicy.thresholdBytes(quotaBytes) + 1;
    return Math.max(
        bytesToFree(sizeBytes, historyBytes), excessBytes <= historyBytes ? excessBytes : 0);
  }
}
