package io.kvorum.server.transport.net;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class SocketBacklogTest {
  private long nowNanos = Duration.ofDays(1).toNanos();
  private final SocketBacklog backlog = new SocketBacklog(() -> nowNanos);

  private void readFullBufferAfter(long millis) {
    nowNanos += TimeUnit.MILLISECONDS.toNanos(millis);
    backlog.onRead(true);
  }

  private long delayMillis() {
    return TimeUnit.NANOSECONDS.toMillis(backlog.delayNanos());
  }

  private void startPing() {
    readFullBufferAfter(0);
    readFullBufferAfter(100);
    assertThat(backlog.tryStartPing()).isTrue();
  }

  @Test
  void largeRequestOnAnIdleConnection_fillsAFewBuffers_causesNoPing() {
    readFullBufferAfter(0);
    readFullBufferAfter(99);

    assertThat(backlog.tryStartPing()).isFalse();
    assertThat(delayMillis()).isZero();
  }

  @Test
  void busyClient_acknowledgesPromptly_hasAShortDelayHoweverOldTheBacklog() {
    startPing();
    readFullBufferAfter(7);
    backlog.onPingAcknowledged();
    assertThat(backlog.tryStartPing()).isFalse();

    readFullBufferAfter(60_000);

    assertThat(delayMillis()).isEqualTo(7);
    assertThat(backlog.tryStartPing()).isTrue();
  }

  @Test
  void ping_stuckBehindRequests_delayGrowsUntilAFasterOne() {
    startPing();
    readFullBufferAfter(2_000);
    assertThat(backlog.tryStartPing()).isFalse();
    assertThat(delayMillis()).isEqualTo(2_000);

    backlog.onPingAcknowledged();
    assertThat(backlog.tryStartPing()).isTrue();
    readFullBufferAfter(300);
    assertThat(delayMillis()).isEqualTo(2_000);

    backlog.onPingAcknowledged();
    assertThat(delayMillis()).isEqualTo(300);
  }

  @Test
  void pausedClient_acknowledgesLate_pauseIsNoDelay() {
    startPing();
    backlog.onRead(false);
    readFullBufferAfter(10_000);
    readFullBufferAfter(5);

    assertThat(delayMillis()).isEqualTo(5);
    backlog.onPingAcknowledged();
    assertThat(delayMillis()).isEqualTo(5);
    backlog.onRead(false);
    assertThat(delayMillis()).isZero();
  }
}
