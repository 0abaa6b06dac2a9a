package io.kvorum.replica.data;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.common.DiskBudget;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// All sizes are in MiB.
class DiskSpaceTest {
  private static DiskSpace next(DiskSpace before, long total, long free, long store) {
    return before.next(
        new DiskSpace.Sample(free << 20, total << 20), DiskBudget.dataReserveBytes(store << 20));
  }

  @ParameterizedTest
  @CsvSource({
    "250000, 0, 64",
    "250000, 100, 264",
    "250000, 8000, 512",
    "1000, 8000, 250",
    "64, 0, 16",
  })
  void diskWithRoom_fallsBelowTheReserve_isNearlyFull(long total, long store, long reserve) {
    assertThat(next(DiskSpace.UNKNOWN, total, reserve, store).isNearlyFull()).isFalse();
    assertThat(next(DiskSpace.UNKNOWN, total, reserve - 1, store).isNearlyFull()).isTrue();
  }

  @Test
  void nearlyFullDisk_spaceIsFreed_recoversAQuarterAboveTheReserve() {
    DiskSpace full = next(DiskSpace.UNKNOWN, 250_000, 3, 8000);

    assertThat(full.recoveryBytes()).isEqualTo(640L << 20);
    assertThat(next(full, 250_000, 639, 8000).isNearlyFull()).isTrue();
    assertThat(next(full, 250_000, 640, 8000).isNearlyFull()).isFalse();
  }

  @ParameterizedTest
  @CsvSource({"0, 0", "-1, -1", "1000, -1"})
  void fileSystemThatReportsNothing_sampled_isNeverFull(long total, long free) {
    DiskSpace space = next(DiskSpace.UNKNOWN, total, free, 100);

    assertThat(space.isKnown()).isFalse();
    assertThat(space.isNearlyFull()).isFalse();
  }
}
