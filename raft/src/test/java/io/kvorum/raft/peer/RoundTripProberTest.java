package io.kvorum.raft.peer;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.channel.embedded.EmbeddedChannel;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/// Checks when a connection is considered stuck.
class RoundTripProberTest {
  private static final int MAX_UNANSWERED_PINGS = 5;

  private final EmbeddedChannel channel = new EmbeddedChannel();
  private final RecordingLink link = new RecordingLink();
  private final RoundTripProber prober =
      new RoundTripProber(channel.eventLoop(), 100, MAX_UNANSWERED_PINGS, link);

  @BeforeEach
  void start() {
    channel.freezeTime();
    prober.start();
    advance(0);
  }

  @Test
  void onlyThePeersPingsArrive_limitReached_isUnresponsive() {
    for (int second = 1; second <= MAX_UNANSWERED_PINGS; second++) {
      assertThat(link.isUnresponsive).isFalse();
      prober.onPing(second);
      prober.onBytesReceived();
      advance(1);
    }

    assertThat(link.isUnresponsive).isTrue();
  }

  @Test
  void repliesAreLate_timePasses_isResponsive() {
    for (int second = 0; second < 3 * MAX_UNANSWERED_PINGS; second++) {
      advance(1);
      prober.onPong(101 + second);
    }

    assertThat(link.isUnresponsive).isFalse();
  }

  @Test
  void processIsPaused_resumed_isResponsive() {
    advance(3_600);

    assertThat(link.isUnresponsive).isFalse();
  }

  @Test
  void largeFrameArrivesSlowly_timePasses_isResponsiveAndTellsThePeer() {
    for (int second = 0; second < 3 * MAX_UNANSWERED_PINGS; second++) {
      prober.onBytesReceived();
      advance(1);
    }

    assertThat(link.isUnresponsive).isFalse();
    assertThat(link.pongs)
        .hasSize(3 * MAX_UNANSWERED_PINGS)
        .containsOnly(RoundTripProber.UNSOLICITED_ID);
  }

  private void advance(int seconds) {
    channel.advanceTimeBy(seconds, TimeUnit.SECONDS);
    channel.runPendingTasks();
  }

  private static final class RecordingLink implements RoundTripProber.Link {
    final List<Long> pongs = new ArrayList<>();
    boolean isUnresponsive;

    @Override
    public void sendPing(long pingId) {}

    @Override
    public void sendPong(long pingId) {
      pongs.add(pingId);
    }

    @Override
    public void onRoundTrip(long nanos) {}

    @Override
    public void onUnresponsive() {
      isUnresponsive = true;
    }
  }
}
