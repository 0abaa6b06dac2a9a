package io.kvorum.benchmarks.load;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.benchmarks.load.RangeWorkload.AccessPattern;
import io.kvorum.e2e.ServerProcess;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/// Runs every workload against a server for one second. Every request must succeed and every
/// response must parse.
@Tag("full")
class WorkloadsIT {
  private static final BenchmarkKeys KEYS = BenchmarkKeys.of(1_000);
  private static final ValueGenerator VALUES = ValueGenerator.random(256);

  private static ServerProcess server;

  @BeforeAll
  static void startServer(@TempDir Path directory) throws Exception {
    server = ServerProcess.kvorum(directory);
    new BulkWriter("fill", server.endpoint(), VALUES).write(KEYS, KEYS.count(), 100);
  }

  @AfterAll
  static void stopServer() {
    server.close();
  }

  static List<Arguments> workloads() {
    return List.of(
        Arguments.of("put", new PutWorkload(KEYS, VALUES), 1),
        Arguments.of("range", new RangeWorkload(KEYS, AccessPattern.KEY, 1, false), 1),
        Arguments.of("range", new RangeWorkload(KEYS, AccessPattern.SPAN, 500, true), 500),
        Arguments.of("page", new RangeWorkload(KEYS, AccessPattern.PAGE, 100, false), 1),
        Arguments.of("range", new RangeWorkload(KEYS, AccessPattern.STREAM, 700, false), 700),
        Arguments.of("txn-put", new TxnPutWorkload(KEYS, VALUES, 10), 10),
        Arguments.of("txn-put", ReferenceLoad.BULK.workload(8, true), 120),
        Arguments.of("compare-and-put", ReferenceLoad.PODS.workload(8, true), 0),
        Arguments.of("txn-write", new TxnMixedWorkload(KEYS, VALUES, 0.5), 1),
        Arguments.of("compare-and-put", new CompareAndPutWorkload(KEYS, VALUES, 8), 0),
        Arguments.of("event", new FanOutWorkload(KEYS, VALUES, 100, 7), 100),
        Arguments.of("keep-alive", new KeepAliveWorkload(Duration.ofMinutes(1)), 1));
  }

  /// @param units the minimum number of units per operation
  @ParameterizedTest
  @MethodSource("workloads")
  void workload_runs_withoutFailures(String kind, Workload workload, int units) throws Exception {
    LoadPlan plan =
        LoadPlan.closedLoop(List.of(server.endpoint()), 2, 4)
            .withDurations(Duration.ZERO, Duration.ofSeconds(1));

    LoadResult result;
    try (LoadGenerator generator = new LoadGenerator(plan, ProgressBar.none())) {
      result = generator.run(workload);
    }

    assertThat(result.total().failures()).isEmpty();
    assertThat(result.total().latencies()).containsKey(kind).doesNotContainKey("conflict");
    assertThat(result.total().units()).isGreaterThanOrEqualTo(units * result.total().operations());
  }
}
