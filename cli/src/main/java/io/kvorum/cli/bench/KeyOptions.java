package io.kvorum.cli.bench;

import io.kvorum.benchmarks.load.BenchmarkKeys;
import io.kvorum.benchmarks.load.ValueGenerator;
import picocli.CommandLine.Help.Visibility;
import picocli.CommandLine.Option;

/// Command-line options for a workload's keys and values.
final class KeyOptions {
  @Option(
      names = "--keys",
      defaultValue = "10000",
      description = "number of distinct 40-byte keys",
      showDefaultValue = Visibility.ALWAYS)
  private int keys;

  @Option(
      names = "--value-size",
      defaultValue = "256",
      description = "size of each value in bytes",
      showDefaultValue = Visibility.ALWAYS)
  private int valueSize;

  BenchmarkKeys keys() {
    return BenchmarkKeys.of(keys);
  }

  ValueGenerator values() {
    return ValueGenerator.random(valueSize);
  }
}
