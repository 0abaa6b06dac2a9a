package io.kvorum.server.health;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.Test;

class ProgressSamplerTest {
  private final ProgressSampler sampler = new ProgressSampler(atSecond(1), 4711);

  private static long atSecond(int second) {
    return Duration.ofSeconds(second).toNanos();
  }

  @Test
  void steadyCommits_sampled_earlierIndexIsFiveSecondsOld() {
    for (int second = 1; second <= 8; second++) {
      sampler.sample(atSecond(second), 100L * second, 0);
    }

    assertThat(sampler.earlierCommitIndex()).isEqualTo(300);
  }

  @Test
  void compactedRevision_sampledRepeatedly_remembersOnlyItsChange() {
    sampler.sampleCompactedRevision(atSecond(2), 4711);
    long beforeChange = sampler.compactionNanos();
    sampler.sampleCompactedRevision(atSecond(3), 5000);
    sampler.sampleCompactedRevision(atSecond(4), 5000);

    assertThat(beforeChange).isEqualTo(atSecond(1));
    assertThat(sampler.compactionNanos()).isEqualTo(atSecond(3));
  }
}
