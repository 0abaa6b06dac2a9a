package io.kvorum.benchmarks.load;

import java.time.Duration;
import java.util.List;

/// The concurrency, rate and duration of a benchmark run.
///
/// @param endpoints assigned to connections round-robin
/// @param inFlight the number of in-flight operations per connection
/// @param eventLoops the number of event loop threads that share the connections
/// @param warmUp the warm-up time
/// @param duration the measurement time
/// @param rate the total operations per second, or 0 for a closed loop
/// @param serverPids the PIDs of processes whose CPU time and memory to measure; can be empty
public record LoadPlan(
    List<String> endpoints,
    Dialer dialer,
    int connections,
    int inFlight,
    int eventLoops,
    Duration warmUp,
    Duration duration,
    double rate,
    List<Long> serverPids) {

  public LoadPlan {
    if (endpoints.isEmpty() || connections < 1 || inFlight < 1 || eventLoops < 1) {
      throw new IllegalArgumentException(
          "at least one endpoint, connection, in-flight operation and event loop is required");
    }
    if (rate < 0 || duration.toSeconds() < 1 || warmUp.isNegative()) {
      throw new IllegalArgumentException(
          "rate and warm-up must not be negative, and the duration must be at least 1 s");
    }
    endpoints = List.copyOf(endpoints);
    serverPids = List.copyOf(serverPids);
  }

  /// Creates a closed-loop plan on one event loop: each operation starts when the previous one
  /// completes.
  public static LoadPlan closedLoop(List<String> endpoints, int connections, int inFlight) {
    return new LoadPlan(
        endpoints,
        Dialer.PLAINTEXT,
        connections,
        inFlight,
        1,
        Duration.ZERO,
        Duration.ofSeconds(5),
        0,
        List.of());
  }

  public LoadPlan withDurations(Duration newWarmUp, Duration newDuration) {
    return new LoadPlan(
        endpoints,
        dialer,
        connections,
        inFlight,
        eventLoops,
        newWarmUp,
        newDuration,
        rate,
        serverPids);
  }

  public LoadPlan withServerPids(List<Long> newServerPids) {
    return new LoadPlan(
        endpoints,
        dialer,
        connections,
        inFlight,
        eventLoops,
        warmUp,
        duration,
        rate,
        newServerPids);
  }

  public LoadPlan withRate(double newRate) {
    return new LoadPlan(
        endpoints,
        dialer,
        connections,
        inFlight,
        eventLoops,
        warmUp,
        duration,
        newRate,
        serverPids);
  }

  int slots() {
    return connections * inFlight;
  }

  /// The interval between operations of one slot in nanoseconds, or 0 for a closed loop.
  long slotIntervalNanos() {
    return rate == 0 ? 0 : Math.max(1, Math.round(slots() / rate * 1e9));
  }
}
