package io.kvorum.mvcc.watch;

import java.util.LinkedHashMap;
import java.util.Map;

/// Bounds the heap used by an event loop's matched but unsent events. When the limit is exceeded,
/// the groups that have waited longest drop their events and reread them later.
final class HeldEvents {
  private final long maxBytes;
  private final Map<Cohort, Long> holders = new LinkedHashMap<>();
  private long bytes;

  HeldEvents(long maxBytes) {
    this.maxBytes = maxBytes;
  }

  void hold(Cohort cohort) {
    long held = cohort.pendingBytes();
    Long before = holders.put(cohort, held);
    bytes += held - (before == null ? 0 : before);
    while (bytes > maxBytes) {
      Cohort longest = holders.keySet().iterator().next();
      longest.dropPending();
      release(longest);
      longest.stream().report();
    }
  }

  void release(Cohort cohort) {
    Long held = holders.remove(cohort);
    bytes -= held == null ? 0 : held;
  }

  long bytes() {
    return bytes;
  }
}
