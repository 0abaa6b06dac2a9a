package io.kvorum.replica.integrity;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ScrubScheduleTest {
  private static final long START_MILLIS = 1_800_000_012_345L;
  private static final Duration DAY = Duration.ofDays(1);

  /// Returns the times at which one of three members scrubs, given a tick every 100 ms.
  private static List<Long> starts(Duration interval, int position, long last, Duration period) {
    ScrubSchedule schedule = new ScrubSchedule(interval, position, 3);
    List<Long> starts = new ArrayList<>();
    long lastMillis = last;
    for (long now = START_MILLIS; now < START_MILLIS + period.toMillis(); now += 100) {
      OptionalLong turn = schedule.dueTurn(now, lastMillis);
      if (turn.isPresent()) {
        starts.add(now);
        lastMillis = turn.getAsLong();
      }
    }
    return starts;
  }

  @ParameterizedTest
  @ValueSource(strings = {"PT2S", "PT5S", "PT24H"})
  void newMember_runsForFiveIntervals_scrubsOncePerIntervalButNotAtFirst(Duration interval) {
    List<Long> starts = starts(interval, 1, START_MILLIS, interval.multipliedBy(5));

    assertThat(starts).hasSize(4);
    assertThat(starts.getFirst()).isGreaterThanOrEqualTo(START_MILLIS + interval.toMillis());
  }

  @Test
  void allMembersOverdue_startedTogether_takeTurnsWithinAnHour() {
    List<Long> starts =
        IntStream.range(0, 3)
            .boxed()
            .flatMap(position -> starts(DAY, position, 0, Duration.ofHours(1)).stream())
            .sorted()
            .toList();

    long minGap = ScrubThrottle.MAX_THROTTLED_TIME.toMillis();
    assertThat(starts).hasSize(3);
    assertThat(starts.get(1) - starts.get(0)).isGreaterThanOrEqualTo(minGap);
    assertThat(starts.get(2) - starts.get(1)).isGreaterThanOrEqualTo(minGap);
  }

  @Test
  void clockSetBackByAYear_anHourPasses_scrubsOnce() {
    long future = START_MILLIS + DAY.multipliedBy(365).toMillis();

    assertThat(starts(DAY, 2, future, Duration.ofHours(1))).hasSize(1);
  }
}
