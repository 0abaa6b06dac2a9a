package io.kvorum.cli.server;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class HeapTrimmerTest {
  private final HeapTrimmer trimmer = new HeapTrimmer(0);

  private boolean collects(long second, long liveMib, long usedMib) {
    return trimmer.sample(TimeUnit.SECONDS.toNanos(second), liveMib << 20, usedMib << 20);
  }

  @Test
  void smallHeap_growsQuickly_isCollectedAtOnce() {
    assertThat(collects(1, 30, 100)).isFalse();
    assertThat(collects(2, 30, 130)).isTrue();
  }

  @Test
  void largeLiveSet_growsQuickly_isCollectedOnlyOnceDoubled() {
    assertThat(collects(1, 180, 340)).isFalse();
    assertThat(collects(2, 180, 360)).isTrue();
  }

  @Test
  void quietMember_accumulatesGarbage_isCollectedOncePerMinute() {
    assertThat(collects(59, 20, 30)).isFalse();
    assertThat(collects(60, 20, 30)).isTrue();
    assertThat(collects(119, 20, 30)).isFalse();
  }

  @Test
  void burst_ends_isFollowedByExactlyOneMoreCollection() {
    assertThat(collects(10, 20, 200)).isTrue();

    assertThat(collects(70, 150, 150)).isTrue();
    assertThat(collects(3600, 20, 21)).isFalse();
  }
}
