package io.kvorum.replica.limits;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.mvcc.StoreOptions;
import io.kvorum.mvcc.watch.WatchLimits;
import io.kvorum.raft.RaftOptions;
import io.kvorum.raft.membership.MemberId;
import io.kvorum.raft.node.RaftNodeOptions;
import org.junit.jupiter.api.Test;

class HeapLimitsTest {
  private static final RaftNodeOptions DEFAULTS = RaftNodeOptions.defaults(new MemberId(5));

  /// What the JVM reports for `-Xmx512m` and `-Xmx128m`.
  private final HeapLimits standard = new HeapLimits(495L << 20);

  private final HeapLimits small = new HeapLimits(124L << 20);

  @Test
  void defaultHeap_scaled_keepsDefaultLimits() {
    assertThat(raft(standard)).isEqualTo(DEFAULTS);
    assertThat(standard.watchLimits()).isEqualTo(WatchLimits.DEFAULT);
    assertThat(standard.maxLeases()).isGreaterThanOrEqualTo(500_000);
  }

  @Test
  void smallHeap_followerFallsBehind_logAndCachesFit40MiB() {
    RaftOptions core = raft(small).core();
    WatchLimits watches = small.watchLimits();

    long bytes =
        2 * core.limits().applyBytes()
            + core.retention().bytes()
            + core.replication().windowBytes()
            + small.scaleCacheSize(StoreOptions.defaults().recordCacheBytes())
            + watches.ring().maxBytes()
            + watches.maxPendingBytes()
            + 2 * watches.slice().maxBytes()
            + watches.largeRevision().bufferBytes();

    assertThat(bytes).isLessThan(40L << 20);
    assertThat(small.maxLeases()).isBetween(30_000L, 42_000L);
  }

  private static RaftNodeOptions raft(HeapLimits heap) {
    return heap.raftOptions(DEFAULTS.self(), DEFAULTS.core(), DEFAULTS.tick());
  }
}
