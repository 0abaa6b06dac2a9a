package io.kvorum.benchmarks.load;

import java.time.Duration;
import java.util.List;

/// The concurrency, rate and duration of a benchmark run.
///
/// @param endpoints `host:port` addresses, assigned to connections round-robin
/// @param inFlight the number of in-flight operations per connection
/// @param loops the number of event loop threads that share the connections
/// @param warmUp the warm-up time
/// @param measured the measurement time
/// @param rate the total operations per second, or 0 for a closed loop
/// @param servers the PIDs of processes whose CPU time and memory to measure; can be empty
public record LoadPlan(
    List<String> endpoints,
    Access access,
    int connections,
    int inFlight,
    int loops,
    Duration warmUp,
    Duration measured,
    double rate,
    List<Long> servers) {

  public LoadPlan {
    if (endpoints.isEmpty() || connections < 1 || inFlight < 1 || loops < 1) {
      throw new IllegalArgumentException(
          "endpoints, connections, operations in flight and event loops must be at least one");
    }
    if (rate < 0 || measured.toSeconds() < 1 || warmUp.isNegative()) {
      throw new IllegalArgumentException(
          "rate and warm-up must not be negative, and the duration must be at least 1 s");
    }
    endpoints = List.copyOf(endpoints);
    servers = List.copyOf(servers);
  }

  /// Creates a closed-loop plan on one event loop: each operation starts when the previous one
  /// completes.
  public static LoadPlan closed(List<String> endpoints, int connections, int inFlight) {
    return new LoadPlan(
        endpoints,
        Access.PLAIN,
        connections,
        inFlight,
        1,
        Duration.ZERO,
        Duration.ofSeconds(5),
        0,
        List.of());
  }

  public LoadPlan with(Access newAccess) {
    return new LoadPlan(
        endpoints, newAccess, connections, inFlight, loops, warmUp, measured, rate, servers);
  }

  public LoadPlan lasting(Duration newWarmUp, Duration newMeasured) {
    return new LoadPlan(
        endpoints, access, connections, inFlight, loops, newWarmUp, newMeasured, rate, servers);
  }

  public LoadPlan measuring(List<Long> newServers) {
    return new LoadPlan(
        endpoints, access, connections, inFlight, loops, warmUp, measured, rate, newServers);
  }

  public LoadPlan at(double newRate) {
    return new LoadPlan(
        endpoints, access, connections, inFlight, loops, warmUp, measured, newRate, servers);
  }

  int slots() {
    return connections * inFlight;
  }

  /// The interval between operations of one slot in nanoseconds, or 0 for a closed loop.
  long slotIntervalNanos() {
    return rate == 0 ? 0 : Math.max(1, Math.round(slots() / rate * 1e9));
  }
}
