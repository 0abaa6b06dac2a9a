package io.kvorum.benchmarks.compare;

import java.time.Duration;

/// Where three members run.
enum Deployment {
  ONE_MACHINE("no delay", 0, 0),
  ZONES("zones", 2, 2),
  REGIONS("regions", 30, 2);

  final String label;

  /// The round-trip time between two members.
  final Duration roundTrip;

  /// What a sync takes in addition to the time of the real disk.
  final Duration syncDelay;

  Deployment(String label, int roundTripMillis, int syncDelayMillis) {
    this.label = label;
    this.roundTrip = Duration.ofMillis(roundTripMillis);
    this.syncDelay = Duration.ofMillis(syncDelayMillis);
  }
}
