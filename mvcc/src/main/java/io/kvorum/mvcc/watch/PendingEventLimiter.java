package io.kvorum.mvcc.watch;

import java.util.LinkedHashMap;
import java.util.Map;

/// Bounds the heap used by an event loop's matched but unsent events. When the limit is exceeded,
/// the groups that have waited longest drop their events and reread them later.
final class PendingEventLimiter {
  private final long maxBytes;
  private final Map<WatcherGroup, Long> bytesByGroup = new LinkedHashMap<>();
  private long bytes;

  PendingEventLimiter(long maxBytes) {
    this.maxBytes = maxBytes;
  }

  void track(WatcherGroup group) {
    long groupBytes = group.pendingBytes();
    Long previous = bytesByGroup.put(group, groupBytes);
    bytes += groupBytes - (previous == null ? 0 : previous);
    while (bytes > maxBytes) {
      WatcherGroup oldest = bytesByGroup.keySet().iterator().next();
      oldest.dropPending();
      release(oldest);
      oldest.stream().updateStats();
    }
  }

  void release(WatcherGroup group) {
    Long groupBytes = bytesByGroup.remove(group);
    bytes -= groupBytes == null ? 0 : groupBytes;
  }

  long bytes() {
    return bytes;
  }
}
