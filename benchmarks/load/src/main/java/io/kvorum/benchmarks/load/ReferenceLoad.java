package io.kvorum.benchmarks.load;

import java.io.IOException;
import java.util.Locale;

/// The write loads that represent real use. Decision 24 explains their parameters.
///
/// Those that compact do so every five seconds, so a measurement should last a multiple of that.
public enum ReferenceLoad {
  PODS("Updates 20,000 objects of 8 KiB with compare-and-swap, with one watcher.", 10, 2_000),
  LARGE("Puts 100 KiB of random bytes to 2,000 keys.", 4, 200),
  BULK("Creates 120 keys with values of 256 B in each transaction.", 2, 200),
  SMALL("Puts 256 B to 100,000 keys.", 10, 5_000);

  public static final int CONNECTIONS = 5;
  private static final BenchmarkKeys POD_KEYS = BenchmarkKeys.of(20_000);
  private static final BenchmarkKeys LARGE_KEYS = BenchmarkKeys.of(2_000);
  private static final BenchmarkKeys SMALL_KEYS = BenchmarkKeys.of(100_000);
  private static final ValueGenerator LARGE_VALUES = ValueGenerator.random(100 << 10);
  private static final ValueGenerator SMALL_VALUES = ValueGenerator.random(256);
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

  public String description() {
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
  public void preload(Dialer dialer, String endpoint) throws IOException, InterruptedException {
    switch (this) {
      case PODS ->
          new BulkWriter("fill", endpoint, ValueGenerator.pods()).withDialer(dialer).fill(POD_KEYS);
      case LARGE ->
          new BulkWriter("fill", endpoint, LARGE_VALUES).withDialer(dialer).fill(LARGE_KEYS);
      case BULK -> {}
      case SMALL ->
          new BulkWriter("fill", endpoint, SMALL_VALUES).withDialer(dialer).fill(SMALL_KEYS);
    }
  }

  /// Returns the workload for the given number of workers.
  ///
  /// @param compacts whether it also compacts the whole store's history, unless it only creates
  ///   keys
  public Workload workload(int workers, boolean compacts) {
    Workload writes =
        switch (this) {
          case PODS ->
              new CompareAndPutWorkload(POD_KEYS, ValueGenerator.pods(), workers)
                  .with(connection -> PrefixWatcher.start(connection, POD_KEYS));
          case LARGE -> new PutWorkload(LARGE_KEYS, LARGE_VALUES);
          case BULK -> new TxnPutWorkload(SMALL_KEYS, SMALL_VALUES, BULK_PUTS).withNewKeys();
          case SMALL -> new PutWorkload(SMALL_KEYS, SMALL_VALUES);
        };
    return compacts && this != BULK ? writes.with(PeriodicCompaction::start) : writes;
  }
}
