package io.kvorum.server.admission;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class ConnectionActivityTest {
  private final ConnectionActivity activity =
      new ConnectionActivity("10.0.0.1", "10.0.0.1:4711", Runnable::run, () -> 0);

  @Test
  void hostileUserAgent_recorded_isPrintableAndBounded() {
    activity.recordUserAgent("\u001b[2J\u009b" + "x".repeat(60_000));

    assertThat(activity.userAgent()).isEqualTo("?[2J?" + "x".repeat(123));
  }

  @Test
  void severalUserAgents_recorded_firstIsKept() {
    activity.recordUserAgent(null);
    activity.recordUserAgent("first");
    activity.recordUserAgent("second");

    assertThat(activity.userAgent()).isEqualTo("first");
  }

  @Test
  void moreLeasesThanFit_someRenewed_mostRecentAreListedOnce() {
    LongStream.rangeClosed(1, 12).forEach(activity::recordLease);
    LongStream.of(3, 7, 7, 13).forEach(activity::recordLease);

    assertThat(activity.leases()).containsExactly(13L, 7L, 3L, 12L, 11L, 10L, 9L, 8L, 6L, 5L);
  }
}
