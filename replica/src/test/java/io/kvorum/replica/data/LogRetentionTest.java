package io.kvorum.replica.data;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.raft.membership.MemberId;
import io.kvorum.raft.peer.PeerListener.Direction;
import io.kvorum.replica.peer.PeerConnectionTracker;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class LogRetentionTest {
  private static final MemberId SLOW = new MemberId(2);
  private static final MemberId FAST = new MemberId(3);
  private static final Map<MemberId, Long> MATCH_INDEXES = Map.of(SLOW, 93L, FAST, 5_000L);

  private final PeerConnectionTracker connections = new PeerConnectionTracker(() -> 0);
  private final LogRetention retention = new LogRetention(connections);

  @ParameterizedTest
  @CsvSource({"0, 2", "120, 5", "8000, 10"})
  void laggingFollower_storeIsFlushed_holdsMoreLogForALargerStore(long storeMib, int flushes) {
    for (Direction direction : Direction.values()) {
      connections.onConnected(SLOW, direction);
      connections.onConnected(FAST, direction);
    }

    for (long flush = 1; flush < 20; flush++) {
      assertThat(retention.onFlush(100 * flush, storeMib << 20, MATCH_INDEXES))
          .isEqualTo(flush <= flushes ? 93 : 100 * flush);
    }
  }

  @Test
  void disconnectedFollower_storeIsFlushed_holdsNothing() {
    assertThat(retention.onFlush(100, 1 << 30, MATCH_INDEXES)).isEqualTo(100);
  }
}
