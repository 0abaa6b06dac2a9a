package io.kvorum.replica.data;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.raft.PeerProgress;
import io.kvorum.raft.PeerProgress.Mode;
import java.util.List;
import org.junit.jupiter.api.Test;

class LogRetentionTest {
  private final LogRetention retention = new LogRetention();

  private static PeerProgress follower(Mode mode, long matchIndex) {
    return new PeerProgress(mode, matchIndex, matchIndex + 1, 0, false, true, false);
  }

  @Test
  void laggingFollower_storeIsFlushed_holdsTheLogForTwoFlushes() {
    List<PeerProgress> followers =
        List.of(follower(Mode.REPLICATE, 93), follower(Mode.REPLICATE, 310));

    assertThat(retention.onFlush(100, followers)).isEqualTo(93);
    assertThat(retention.onFlush(200, followers)).isEqualTo(93);
    assertThat(retention.onFlush(300, followers)).isEqualTo(300);
  }

  @Test
  void unreachableFollower_storeIsFlushed_holdsNothing() {
    assertThat(retention.onFlush(100, List.of(follower(Mode.PROBE, 93)))).isEqualTo(100);
  }
}
