package io.kvorum.server.recovery.repair;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.raft.membership.MemberId;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

class SourceSelectorTest {
  private static final MemberId FIRST = new MemberId(4);
  private static final MemberId SECOND = new MemberId(9);

  private final SourceSelector selector =
      new SourceSelector(List.of(FIRST, SECOND), -SourceSelector.CONNECT_TIME.toNanos());

  private static long second(long seconds) {
    return Duration.ofSeconds(seconds).toNanos();
  }

  @Test
  void peers_refuseOrAreDown_areAskedInTurnWithoutDelay() {
    selector.onRejection(0);
    assertThat(selector.source(0)).hasValue(SECOND);

    selector.onNoResponse(0);
    assertThat(selector.source(0)).hasValue(FIRST);
  }

  @Test
  void workingSource_fallsSilent_isKeptUntilTheTimeout() {
    selector.onProgress(second(5));

    selector.onNoResponse(second(14));
    assertThat(selector.source(second(14))).hasValue(FIRST);
    selector.onNoResponse(second(15));
    assertThat(selector.source(second(16))).hasValue(SECOND);
  }

  @Test
  void source_worksForHours_isKept() {
    selector.onProgress(0);

    selector.onProgress(second(36_000));

    assertThat(selector.source(second(36_001))).hasValue(FIRST);
  }

  @Test
  void attempts_keepFailing_backOffUpToAMinute() {
    long now = 0;
    for (long backoff : List.of(1, 2, 4, 8, 16, 32, 60, 60)) {
      selector.onProgress(second(now));
      selector.onRejection(second(now));

      now += backoff;
      assertThat(selector.source(second(now) - 1)).isEmpty();
      assertThat(selector.source(second(now))).isPresent();
    }
  }
}
