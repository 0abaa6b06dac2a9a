package io.kvorum.mvcc.watch;

import java.util.concurrent.atomic.LongAdder;

/// Stream, watcher and event counts for metrics. Each event loop updates them for its own streams,
/// and any thread can read them.
public final class WatchStats {
  private final LongAdder streams = new LongAdder();
  private final LongAdder watchers = new LongAdder();
  private final LongAdder slowWatchers = new LongAdder();
  private final LongAdder pendingEvents = new LongAdder();
  private final LongAdder sentEvents = new LongAdder();

  WatchStats() {}

  /// Open streams (`etcd_debugging_mvcc_watch_stream_total`).
  public long streams() {
    return streams.sum();
  }

  /// Watchers across all streams (`etcd_debugging_mvcc_watcher_total`).
  public long watchers() {
    return watchers.sum();
  }

  /// Watchers that have not caught up (`etcd_debugging_mvcc_slow_watcher_total`).
  public long slowWatchers() {
    return slowWatchers.sum();
  }

  /// Matched events waiting to be sent (`etcd_debugging_mvcc_pending_events_total`).
  public long pendingEvents() {
    return pendingEvents.sum();
  }

  /// Events sent to streams since startup.
  public long sentEvents() {
    return sentEvents.sum();
  }

  StreamStats registerStream() {
    streams.increment();
    return new StreamStats();
  }

  /// One stream's contribution to the totals. Confined to the stream's event loop.
  final class StreamStats {
    private int lastWatchers;
    private int lastSlow;
    private int lastPending;

    private StreamStats() {}

    void update(int watcherCount, int slowCount, int pendingCount) {
      watchers.add(watcherCount - lastWatchers);
      slowWatchers.add(slowCount - lastSlow);
      pendingEvents.add(pendingCount - lastPending);
      lastWatchers = watcherCount;
      lastSlow = slowCount;
      lastPending = pendingCount;
    }

    void recordSentEvents(long count) {
      sentEvents.add(count);
    }

    void close() {
      update(0, 0, 0);
      streams.decrement();
    }
  }
}
