package io.kvorum.server.pipeline.admission;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class LoadShedderTest {
  private static final long MILLI = 1_000_000;

  private final LoadShedder shedder = new LoadShedder();

  private boolean sheds(long waitedMillis, long second) {
    return shedder.tryShed(waitedMillis * MILLI, 6_000 * MILLI, second * 1_000 * MILLI);
  }

  @Test
  void call_waitsForAThirdOfItsTimeout_shortensTheLimitUntilRejectionsStop() {
    assertThat(sheds(0, 0)).isFalse();
    assertThat(sheds(2_000, 1)).isFalse();
    assertThat(sheds(2_001, 2)).isTrue();
    assertThat(sheds(100, 3)).isFalse();
    assertThat(sheds(101, 11)).isTrue();
    assertThat(sheds(101, 20)).isTrue();
    assertThat(sheds(101, 31)).isFalse();
  }

  @Test
  void shortLimit_noCallMeetsIt_isLifted() {
    assertThat(sheds(0, 0)).isFalse();
    assertThat(sheds(2_001, 0)).isTrue();

    for (int second = 1; second < 30; second++) {
      assertThat(sheds(500, second)).isEqualTo(second < 10);
    }
  }

  @Test
  void impatientCall_rejected_leavesTheLimitOfOthersAlone() {
    assertThat(shedder.tryShed(5 * MILLI, MILLI, 0)).isTrue();

    assertThat(sheds(500, 1)).isFalse();
  }
}
