package io.kvorum.benchmarks.load;

import java.util.SplittableRandom;

/// Updates keys with compare-and-swap transactions. Each worker has its own keys, so there are no
/// conflicts.
///
/// @param workers the number of workers that share the keys
public record CompareAndPutWorkload(
    BenchmarkKeys benchmarkKeys, ValueGenerator valueGenerator, int workers) implements Workload {
  @Override
  public LoadWorker newWorker(Connection connection, int index, SplittableRandom random) {

    CasWriter writer = new CasWriter(connection, benchmarkKeys, index, workers);
    return callback -> writer.update("compare-and-put", valueGenerator, random, callback);
  }
}
