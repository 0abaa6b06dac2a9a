package io.kvorum.benchmarks.load;

import java.io.IOException;
import java.util.Locale;

/// The four write loads that represent real use. Decision 16 explains their parameters.
public enum ReferenceLoad {
  PODS("Updates 20,000 objects of 8 KiB with compare-and-swap, with one watcher.", 10, 2_000),
  LARGE("Puts 100 KiB of random bytes to 2,000 keys.", 4, 200),
  BULK("Creates 120 keys with values of 256 B in each transaction.", 2, 200),
  SMALL("Puts 256 B to 100,000 keys.", 10, 5_000);

  public static final int CONNECTIONS = 5;
  private static final int BULK_PUTS = 120;

  private final String description;
  private final int inFlight;
  private final int moderateRate;

  ReferenceLoad(String description, int inFlight, int moderateRate) {
    this.description = description;
    this.inFlight = inFlight;
    this.moderateRate = moderateRate;
  }

  public String label() {
    return name().toLowerCase(Locale.ROOT);
  }

  String description() {
    return description;
  }

  /// The number of in-flight operations on each of the [#CONNECTIONS].
  public int inFlight() {
    return inFlight;
  }

  /// A rate in operations per second that both Kvorum and etcd sustain on a small machine.
  public int moderateRate() {
    return moderateRate;
  }

  /// Writes the keys that the load updates.
  public void preload(String endpoint) throws IOException, InterruptedException {
    if (this != BULK) {
      new BulkWriter("fill", endpoint, valueGenerator()).fill(keys());
    }
  }

  /// Returns the workload for the given number of workers.
  public Workload workload(int workers) {
    return switch (this) {
      case PODS ->
          new CompareAndPutWorkload(keys(), valueGenerator(), workers)
              .with(connection -> PrefixWatcher.start(connection, keys()))
              .with(PeriodicCompaction::start);
      case LARGE, SMALL ->
          new PutWorkload(keys(), valueGenerator()).with(PeriodicCompaction::start);
      case BULK -> new TxnPutWorkload(keys(), valueGenerator(), BULK_PUTS).withNewKeys();
    };
  }

  private BenchmarkKeys keys() {
    return BenchmarkKeys.of(
        switch (this) {
          case PODS -> 20_000;
          case LARGE -> 2_000;
          case BULK, SMALL -> 100_000;
        });
  }

  private ValueGenerator valueGenerator() {
    return switch (this) {
      case PODS -> ValueGenerator.objects(8 << 10);
      case LARGE -> ValueGenerator.random(100 << 10);
      case BULK, SMALL -> ValueGenerator.random(256);
    };
  }
}
