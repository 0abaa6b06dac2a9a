package io.kvorum.mvcc.watch;

import java.util.HashMap;
import java.util.Map;

/// Counts the work done for each tenant in the current phase of a [WatchLoop] run.
final class TenantShares {
  /// Sending a response costs about as much as sending this many more bytes.
  private static final long RESPONSE_COST_BYTES = 8 << 10;

  /// The same for looking up an event's key, or for matching the event against one watcher of that
  /// key, whatever the outcome.
  private static final long MATCH_COST_BYTES = 64;

  private final long shareBytes;
  private final Map<String, Long> costs = new HashMap<>();
  private long totalBytes;

  TenantShares(long shareBytes) {
    this.shareBytes = shareBytes;
  }

  void charge(String tenant, long eventBytes) {
    costs.merge(tenant, RESPONSE_COST_BYTES + eventBytes, Long::sum);
    totalBytes += eventBytes;
  }

  void chargeMatches(String tenant, long count) {
    costs.merge(tenant, count * MATCH_COST_BYTES, Long::sum);
  }

  /// Returns the number of matches that use up a share.
  long maxMatches() {
    return Math.ceilDiv(shareBytes, MATCH_COST_BYTES);
  }

  boolean isExhausted(String tenant) {
    return costs.getOrDefault(tenant, 0L) >= shareBytes;
  }

  /// Returns the size of all events ever sent.
  long totalBytes() {
    return totalBytes;
  }

  void reset() {
    costs.clear();
  }
}
