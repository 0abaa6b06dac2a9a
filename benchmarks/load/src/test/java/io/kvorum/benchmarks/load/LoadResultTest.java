package io.kvorum.benchmarks.load;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class LoadResultTest {
  @ParameterizedTest
  @CsvSource({
    "0, 900 500 300, true",
    "0, 300 900 300, false",
    "0, 300 300 900, false",
    "0, 310 300 290, false",
    "0, 900, false",
    "1, 900 300 300 300, false",
    "1, 900 700 500 300, true"
  })
  void wasWarmingUp_medianOfEachSecond_isTrueIfItFellAfterTheWarmUp(
      int warmUpSeconds, String medians, boolean expected) {
    List<LoadResult.PerSecondStats> timeline =
        Stream.of(medians.split(" "))
            .map(median -> new LoadResult.PerSecondStats(1, Long.parseLong(median), 0, 0))
            .toList();
    int seconds = timeline.size() - warmUpSeconds;
    LoadPlan plan =
        LoadPlan.closedLoop(List.of("127.0.0.1:1"), 1, 1)
            .withDurations(Duration.ofSeconds(warmUpSeconds), Duration.ofSeconds(seconds));

    LoadResult result =
        new LoadResult(
            plan,
            seconds,
            new LoadStats(Map.of(), 0, Map.of()),
            timeline,
            0,
            new ProcessUsage(0, 0, 0),
            Map.of());

    assertThat(result.wasWarmingUp()).isEqualTo(expected);
  }
}
