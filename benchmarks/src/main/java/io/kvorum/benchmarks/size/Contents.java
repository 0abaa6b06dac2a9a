package io.kvorum.benchmarks.size;

import io.kvorum.benchmarks.load.ValueGenerator;
import java.math.BigDecimal;

/// What a store holds, and the unit of its size. Keys are 40 bytes long.
enum Contents {
  SMALL_KEYS("million keys", 1e6, ValueGenerator.random(64)),
  PODS("GB of pods", 1e9 / ValueGenerator.POD_BYTES, ValueGenerator.pods());

  private final String unit;
  private final double keysPerUnit;

  @SuppressWarnings("ImmutableEnumChecker") // generators have no mutable state
  final ValueGenerator values;

  Contents(String unit, double keysPerUnit, ValueGenerator values) {
    this.unit = unit;
    this.keysPerUnit = keysPerUnit;
    this.values = values;
  }

  int keys(double size) {
    return (int) (size * keysPerUnit);
  }

  /// Returns, for example, `10 million keys`.
  String describe(double size) {
    return BigDecimal.valueOf(size).stripTrailingZeros().toPlainString() + " " + unit;
  }
}
