package io.kvorum.replica.data;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.raft.membership.MemberId;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Every entry of the modeled log takes one MiB.
class LogRetentionTest {
  private static final long MIB = 1 << 20;
  private static final long NOT_PINNED = Long.MAX_VALUE;
  private static final MemberId PEER = new MemberId(2);

  private long firstIndex;
  private long lastIndex;
  private long storeMib;
  private boolean isConnected;
  private DiskSpace disk = DiskSpace.UNKNOWN;
  private LogRetention retention = newRetention(false);

  private LogRetention newRetention(boolean isShortLog) {
    firstIndex = 1;
    lastIndex = 0;
    var sources =
        new LogRetention.Sources(
            index -> index + 1 < firstIndex ? Long.MAX_VALUE : Math.max(0, lastIndex - index) * MIB,
            () -> storeMib * MIB,
            _ -> isConnected);
    LogRetention created = new LogRetention(sources, LogRetentionLimits.DEFAULTS, isShortLog);
    created.setPeers(List.of(PEER), 0);
    return created;
  }

  private void writeAndFlush(long entries, long pinnedIndex) {
    lastIndex += entries;
    firstIndex = Math.max(firstIndex, retention.discardIndex(lastIndex, pinnedIndex, disk) + 1);
  }

  /// Returns how many entries the peer can miss before the log is dropped.
  private long countMissableEntries() {
    long first = firstIndex;
    long before = lastIndex;
    while (firstIndex == first) {
      writeAndFlush(1, NOT_PINNED);
    }
    return lastIndex - before - 1;
  }

  @ParameterizedTest
  @CsvSource({"7, true, 48", "7, false, 7", "500, false, 500", "20000, false, 4096"})
  void stoppedPeer_writesGoOn_logIsKeptWhileItIsSmallerThanTheStore(
      long store, boolean connected, long expected) {
    storeMib = store;
    isConnected = connected;

    assertThat(countMissableEntries()).isEqualTo(expected);
    assertThat(countMissableEntries()).as("once it needs a snapshot").isZero();
  }

  @ParameterizedTest
  @CsvSource({"true, 48", "false, 0"})
  void shortLogConfigured_storeIsLarge_keepsNoMore(boolean connected, long expected) {
    storeMib = 500;
    isConnected = connected;
    retention = newRetention(true);

    assertThat(countMissableEntries()).isEqualTo(expected);
  }

  @Test
  void peerIsRemoved_flushed_holdsNothing() {
    storeMib = 500;
    retention.setPeers(List.of(), 0);

    assertThat(countMissableEntries()).isZero();
  }

  @Test
  void diskFills_logIsKeptForAPeerAndASnapshot_thePeersYieldsFirst() {
    storeMib = 500;
    disk = new DiskSpace(400 * MIB, 100 * MIB, false);
    writeAndFlush(200, 50);
    assertThat(firstIndex).isOne();

    disk = new DiskSpace(113 * MIB, 100 * MIB, false);
    writeAndFlush(0, 50);
    retention.onSnapshotDelivered(PEER, 50);
    writeAndFlush(0, NOT_PINNED);
    assertThat(firstIndex).isEqualTo(51);

    disk = new DiskSpace(112 * MIB, 100 * MIB, false);
    writeAndFlush(0, 50);
    assertThat(firstIndex).isEqualTo(201);
  }

  /// A step is a second. The writes during a transfer can be many times the store's size.
  @Test
  void peerIsFasterThanTheWrites_anySnapshotIsDelivered_itCatchesUpWithoutAnother() {
    SplittableRandom random = new SplittableRandom(Long.getLong("kvorum.seed", 1));
    isConnected = true;
    for (int run = 0; run < 200; run++) {
      retention = newRetention(false);
      storeMib = random.nextLong(1, 30_000);
      int rate = random.nextInt(1, 10);
      writeAndFlush(LogRetentionLimits.DEFAULTS.maxBytes() / MIB + 1, NOT_PINNED);

      long applied = lastIndex;
      for (int transfer = random.nextInt(5, 3_000); transfer > 0; transfer--) {
        writeAndFlush(rate, applied);
      }
      retention.onSnapshotDelivered(PEER, applied);
      for (int install = random.nextInt(5); install > 0; install--) {
        retention.onReport(PEER, 0);
        writeAndFlush(rate, NOT_PINNED);
      }
      int replayRate = rate + random.nextInt(1, 20);
      while (applied < lastIndex) {
        assertThat(firstIndex).as("run %d", run).isLessThanOrEqualTo(applied + 1);
        writeAndFlush(rate, NOT_PINNED);
        applied = Math.min(lastIndex, applied + replayRate);
        retention.onReport(PEER, applied);
      }

      retention.onReport(PEER, applied);
      writeAndFlush(0, NOT_PINNED);
      assertThat(firstIndex).isEqualTo(lastIndex + 1);
      assertThat(countMissableEntries())
          .as("the allowance has ended")
          .isEqualTo(Math.clamp(storeMib, 48, 4096));
    }
  }

  @Test
  void replayingPeerIsJustWithinTheLimit_writesPrecedeItsNextReport_logIsKept() {
    storeMib = 100;
    writeAndFlush(600, 0);
    retention.onSnapshotDelivered(PEER, 0);
    retention.onReport(PEER, 501);
    retention.onReport(PEER, 511);
    writeAndFlush(0, NOT_PINNED);

    writeAndFlush(4, NOT_PINNED);

    assertThat(firstIndex).isEqualTo(502);
  }

  @Test
  void snapshotIsDelivered_peerThenStops_logIsDroppedAfterItsAllowance() {
    storeMib = 10;
    writeAndFlush(600, 0);
    retention.onSnapshotDelivered(PEER, 0);

    assertThat(countMissableEntries()).isEqualTo(610);
  }
}
