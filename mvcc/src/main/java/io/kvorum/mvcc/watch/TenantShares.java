package io.kvorum.mvcc.watch;

import java.util.HashMap;
import java.util.Map;

/// Counts what each tenant has been sent in the current phase of a [WatchLoop] run.
final class TenantShares {
  /// Sending a response costs about as much as sending this many more bytes.
  private static final long RESPONSE_COST_BYTES = 8 << 10;

  private final long shareBytes;
  private final Map<Object, Long> sentBytes = new HashMap<>();
  private long totalBytes;

  TenantShares(long shareBytes) {
    this.shareBytes = shareBytes;
  }

  void charge(Object tenant, long eventBytes) {
    sentBytes.merge(tenant, RESPONSE_COST_BYTES + eventBytes, Long::sum);
    totalBytes += eventBytes;
  }

  boolean isExhausted(Object tenant) {
    return sentBytes.getOrDefault(tenant, 0L) >= shareBytes;
  }

  /// Returns the size of all events ever sent.
  long totalBytes() {
    return totalBytes;
  }

  void reset() {
    sentBytes.clear();
  }
}
