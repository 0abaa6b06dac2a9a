package io.kvorum.mvcc.watch;

import java.util.HashMap;
import java.util.Map;

/// Counts what each tenant has been sent in the current phase of a [WatchLoop] run.
final class TenantShares {
  /// Sending a response costs about as much as sending this many more bytes.
  private static final long RESPONSE_COST_BYTES = 8 << 10;

  private final long shareBytes;
  private final Map<Object, Long> sentBytes = new HashMap<>();

  TenantShares(long shareBytes) {
    this.shareBytes = shareBytes;
  }

  void charge(Object tenant, long eventBytes) {
    sentBytes.merge(tenant, RESPONSE_COST_BYTES + eventBytes, Long::sum);
  }

  boolean isExhausted(Object tenant) {
    return sentBytes.getOrDefault(tenant, 0L) >= shareBytes;
  }

  void reset() {
    sentBytes.clear();
  }
}
