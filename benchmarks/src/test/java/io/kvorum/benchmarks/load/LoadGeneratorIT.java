package io.kvorum.benchmarks.load;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Status;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// Tests the load generator with stub workloads that send no requests, so the expected results are
/// known.
@Tag("full")
class LoadGeneratorIT {
  private static final LoadPlan SINGLE_CLIENT =
      LoadPlan.closedLoop(List.of("127.0.0.1:1"), 1, 1)
          .withDurations(Duration.ZERO, Duration.ofSeconds(2));

  @Test
  void fixedRate_onePause_countsTowardEveryDelayedOperation() throws Exception {
    AtomicBoolean paused = new AtomicBoolean();
    Workload pausing =
        (connection, _, _) ->
            done -> {
              long pauseMillis = paused.getAndSet(true) ? 0 : 500;
              var _ =
                  connection
                      .loop()
                      .schedule(
                          () -> done.onSuccess("nothing", 1), pauseMillis, TimeUnit.MILLISECONDS);
            };

    LoadResult result = run(SINGLE_CLIENT.withRate(100), pausing);

    long waited = result.total().combined().getCountBetweenValues(250_000_000L, Long.MAX_VALUE);
    assertThat(waited).as("operations charged for the pause").isGreaterThan(1);
    assertThat(result.total().operations()).isLessThanOrEqualTo(201);
  }

  @Test
  void closedLoop_countsOperationsAndUnits() throws Exception {
    Workload units = (connection, _, _) -> done -> connection.loop().execute(ok(done));

    LoadResult result = run(SINGLE_CLIENT, units);

    assertThat(result.total().operations()).isPositive();
    assertThat(result.total().units()).isEqualTo(7 * result.total().operations());
    assertThat(result.timeline()).hasSize(2);
    assertThat(result.total().latencies()).containsOnlyKeys("thing");
  }

  @Test
  void failures_areCountedByCode_andNotTimed() throws Exception {
    LoadResult result = run(SINGLE_CLIENT, (_, _, _) -> done -> done.onFailure(Status.UNAVAILABLE));

    assertThat(result.total().operations()).isZero();
    assertThat(result.total().failures()).containsOnlyKeys("UNAVAILABLE");
    assertThat(result.total().failed())
        .isBetween(1L, 210L); // the generator backs off after each failure
  }

  @Test
  void namedServers_areMeasured() throws Exception {
    LoadPlan plan = SINGLE_CLIENT.withServerPids(List.of(ProcessHandle.current().pid()));

    LoadResult result =
        run(plan, (connection, _, _) -> done -> connection.loop().execute(ok(done)));

    assertThat(result.servers().residentBytes()).isPositive();
    assertThat(result.servers().cpuSeconds()).isPositive();
    assertThat(result.serverThreads()).isNotEqualTo(Map.of());
  }

  private static Runnable ok(OperationCallback done) {
    return () -> done.onSuccess("thing", 7);
  }

  private static LoadResult run(LoadPlan plan, Workload workload) throws Exception {
    try (LoadGenerator generator = new LoadGenerator(plan, ProgressBar.none())) {
      return generator.run(workload);
    }
  }
}
