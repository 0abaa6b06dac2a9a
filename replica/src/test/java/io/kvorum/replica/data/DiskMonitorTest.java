package io.kvorum.replica.data;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class DiskMonitorTest {
  private final List<String> reports = new ArrayList<>();
  private Duration latency = Duration.ZERO;
  private OptionalLong pendingWrite = OptionalLong.empty();
  private final DiskMonitor monitor =
      new DiskMonitor(
          new DiskMonitor.RaftHooks(
              () -> latency, () -> reports.add("blocked"), () -> reports.add("resumed")),
          () -> pendingWrite,
          Duration.ofSeconds(1));

  @ParameterizedTest
  @CsvSource({"900, true, true", "1000, false, true", "19900, false, true", "20000, false, false"})
  void latency_grows_failsReadinessAndThenLiveness(long millis, boolean isReady, boolean isLive) {
    latency = Duration.ofMillis(millis);

    assertThat(monitor.checkReadiness().isEmpty()).isEqualTo(isReady);
    assertThat(monitor.checkLiveness().isEmpty()).isEqualTo(isLive);
  }

  @Test
  void busyStateStore_writesKeepCompleting_isNotBlocked() {
    sample(7, 8, 9);

    assertThat(reports).isEmpty();
  }

  /// raft-H1
  @Test
  void sameWrite_pendingAtSeveralTicks_isBlockedUntilItCompletes() {
    sample(7, 7, 7, 8);

    assertThat(reports).containsExactly("blocked", "resumed");
  }

  private void sample(long... writes) {
    for (long write : writes) {
      pendingWrite = OptionalLong.of(write);
      monitor.tick();
    }
  }
}
