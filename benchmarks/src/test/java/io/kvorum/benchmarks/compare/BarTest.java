package io.kvorum.benchmarks.compare;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class BarTest {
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
  void latencyTargets_givenBothMedians_holdOrNot(
      double kvorum, double etcd, boolean absolute, boolean etcdOrAbsolute) {
    assertThat(Bar.atMost(Figure.KEEP_ALIVE, 25).holds(kvorum, etcd)).isEqualTo(absolute);
    assertThat(Bar.atMostEtcdOr(Figure.LIST, 25).holds(kvorum, etcd)).isEqualTo(etcdOrAbsolute);
  }
}
