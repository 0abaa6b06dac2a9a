package io.kvorum.mvcc.watch;

import java.util.LinkedHashMap;
import java.util.Map;
import java.util.SequencedMap;

/// The streams of one event loop that have just requested progress twice, and are told of each new
/// revision without asking again (decision 37).
///
/// Kubernetes' API server holds a consistent read until its watch has reached the store's revision,
/// but requests progress only every 100 ms. Notifications in between spare its reads that wait.
///
/// After each run of the loop, the streams get *turns* from a token bucket. Tenants share the turns
/// equally, and each tenant's go to the streams that have waited longest. For example, at 500 runs
/// per second there are four turns per run. If one tenant has a single stream and another has
/// 5,000, the first stream has a turn in every run, and the others share the remaining three.
///
/// Confined to the event loop.
final class EagerProgress {
  /// Twice the API server's interval. With less than one interval, its reads would wait for the
  /// next request. With much more, sporadic reads would cause many notifications that nobody needs.
  static final long PERIOD_NANOS = 200_000_000;

  /// The bucket gains a turn in this time. At a much higher rate, the notifications would take
  /// whole cores of the API server. At a much lower one, a few busy streams would delay each other.
  static final long TURN_NANOS = 500_000;

  /// The size of the bucket. After a pause, one write reaches every resource of three API servers,
  /// and still occupies the loop for only a few milliseconds.
  static final int MAX_TURNS = 256;

  /// The end of each stream's period, by tenant. Both maps are in the order of their next turns.
  private final SequencedMap<String, SequencedMap<WatchStream, Long>> tenants =
      new LinkedHashMap<>();

  /// The bucket holds the turns that have accrued since this time.
  private long emptyAtNanos;

  EagerProgress(long nowNanos) {
    emptyAtNanos = nowNanos - MAX_TURNS * TURN_NANOS;
  }

  /// Starts or extends a stream's period, if its previous request was within one. It keeps its
  /// place in the queue.
  void onRequest(WatchStream stream, long nowNanos) {
    if (stream.isRepeatedProgressRequest(nowNanos, PERIOD_NANOS)) {
      tenants
          .computeIfAbsent(stream.owner().tenant(), tenant -> new LinkedHashMap<>())
          .put(stream, nowNanos + PERIOD_NANOS);
    }
  }

  void remove(WatchStream stream) {
    tenants.computeIfPresent(
        stream.owner().tenant(),
        (tenant, streams) -> {
          streams.remove(stream);
          return streams.isEmpty() ? null : streams;
        });
  }

  /// Hands out the available turns, at most one to each stream.
  void run(long nowNanos) {
    emptyAtNanos = nowNanos - Math.min(nowNanos - emptyAtNanos, MAX_TURNS * TURN_NANOS);
    for (int tenantsLeft = tenants.size(); tenantsLeft > 0; tenantsLeft--) {
      long turns = (nowNanos - emptyAtNanos) / TURN_NANOS;
      if (turns <= 0) {
        return;
      }
      Map.Entry<String, SequencedMap<WatchStream, Long>> tenant = tenants.pollFirstEntry();
      giveTurns(tenant.getValue(), Math.ceilDiv(turns, tenantsLeft), nowNanos);
      if (!tenant.getValue().isEmpty()) {
        tenants.put(tenant.getKey(), tenant.getValue());
      }
    }
  }

  /// A turn is spent even if the stream has nothing to send, which bounds the work of looking.
  /// Dropping a stream whose period has ended is free, because it happens once per request.
  private void giveTurns(SequencedMap<WatchStream, Long> streams, long maxTurns, long nowNanos) {
    long turns = 0;
    for (int streamsLeft = streams.size(); streamsLeft > 0 && turns < maxTurns; streamsLeft--) {
      Map.Entry<WatchStream, Long> next = streams.pollFirstEntry();
      if (nowNanos - next.getValue() < 0) {
        streams.put(next.getKey(), next.getValue());
        next.getKey().offerProgress();
        turns++;
      }
    }
    emptyAtNanos += turns * TURN_NANOS;
  }
}
