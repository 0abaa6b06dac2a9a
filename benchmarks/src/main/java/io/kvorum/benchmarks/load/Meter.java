package io.kvorum.benchmarks.load;

import io.grpc.Status;
import java.util.HashMap;
import java.util.Map;
import org.HdrHistogram.Histogram;

/// Records the operations of one event loop. Confined to that event loop.
final class Meter {
  private Map<String, Histogram> latencies = new HashMap<>();
  private Map<String, Long> failures = new HashMap<>();
  private long units;

  void succeeded(String kind, long nanos, long unitsOfIt) {
    Tally.histogramOf(latencies, kind).recordValue(Math.max(0, nanos));
    count(unitsOfIt);
  }

  /// Counts units that do not belong to an operation.
  void count(long many) {
    units += many;
  }

  void failed(Status status) {
    failures.merge(status.getCode().name(), 1L, Long::sum);
  }

  /// Returns the stats since the last call and resets them.
  Tally take() {
    Tally taken = new Tally(latencies, units, failures);
    latencies = new HashMap<>();
    failures = new HashMap<>();
    units = 0;
    return taken;
  }
}
