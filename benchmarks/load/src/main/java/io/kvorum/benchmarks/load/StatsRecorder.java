package io.kvorum.benchmarks.load;

import io.grpc.Status;
import java.util.HashMap;
import java.util.Map;
import org.HdrHistogram.Histogram;

/// Records the operations of one event loop. Confined to that event loop.
final class StatsRecorder {
  private Map<String, Histogram> latencies = new HashMap<>();
  private Map<String, Long> failures = new HashMap<>();
  private long units;

  void recordSuccess(String kind, long nanos, long operationUnits) {
    LoadStats.getOrCreateHistogram(latencies, kind).recordValue(Math.max(0, nanos));
    addUnits(operationUnits);
  }

  /// Counts units that do not belong to an operation.
  void addUnits(long delta) {
    units += delta;
  }

  void recordFailure(Status status) {
    failures.merge(status.getCode().name(), 1L, Long::sum);
  }

  /// Returns the stats since the last call and resets them.
  LoadStats snapshotAndReset() {
    LoadStats snapshot = new LoadStats(latencies, units, failures);
    latencies = new HashMap<>();
    failures = new HashMap<>();
    units = 0;
    return snapshot;
  }
}
