package io.kvorum.benchmarks.compare;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ThresholdTest {
  /// An infinite latency means that the requests failed.
  @ParameterizedTest
  @CsvSource({
    "25, 3, true, true",
    "26, 3, false, false",
    "37, 38, false, true",
    "39, 38, false, false",
    "900, Infinity, false, true",
    "Infinity, Infinity, false, false"
  })
  void latencyThreshold_comparedWithMedians_passesOrFails(
      double kvorum, double etcd, boolean absolute, boolean etcdOrAbsolute) {
    assertThat(Threshold.atMost(BenchmarkMetric.KEEP_ALIVE, 25).isMet(kvorum, etcd))
        .isEqualTo(absolute);
    assertThat(Threshold.atMostEtcdOrMillis(BenchmarkMetric.LIST, 25).isMet(kvorum, etcd))
        .isEqualTo(etcdOrAbsolute);
  }
}
