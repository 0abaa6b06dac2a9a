package io.kvorum.benchmarks.compare;

/// How long a case runs on each server: a warm-up, and then `rounds` measurements.
record Schedule(int warmUpSeconds, int rounds, int secondsPerRound) {}
