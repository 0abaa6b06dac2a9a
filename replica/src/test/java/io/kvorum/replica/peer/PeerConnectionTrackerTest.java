package io.kvorum.replica.peer;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.raft.membership.MemberId;
import io.kvorum.raft.peer.PeerListener.Direction;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class PeerConnectionTrackerTest {
  private static final MemberId PEER = new MemberId(7);
  private static final Duration MINUTE = Duration.ofMinutes(1);

  private final AtomicLong clock = new AtomicLong();
  private final PeerConnectionTracker tracker = new PeerConnectionTracker(clock::get);

  @BeforeEach
  void repairForAMinute() {
    tracker.setExpectedPeers(Set.of(PEER));
    tracker.onConnected(PEER, Direction.INCOMING);
    tracker.onConnected(PEER, Direction.OUTGOING);
    assertThat(tracker.onRepairing(PEER)).isTrue();
    clock.addAndGet(MINUTE.toNanos());
  }

  @Test
  void repairingPeer_connectionSuperseded_isHealthy() {
    tracker.onConnected(PEER, Direction.INCOMING);

    assertThat(tracker.uptime(PEER)).isPresent();
  }

  @Test
  void repairingPeer_connected_isNeitherHealthyNorDown() {
    assertThat(tracker.uptime(PEER)).isEmpty();
    assertThat(tracker.isDisconnectedFor(PEER, Duration.ZERO)).isFalse();
  }

  @Test
  void repairingPeer_restarts_isDownOnlyFromThenOnAndHealthyOnceReconnected() {
    tracker.onDisconnected(PEER, Direction.INCOMING);
    assertThat(tracker.isDisconnectedFor(PEER, MINUTE)).isFalse();

    tracker.onConnected(PEER, Direction.INCOMING);

    assertThat(tracker.uptime(PEER)).hasValue(Duration.ZERO);
  }
}
