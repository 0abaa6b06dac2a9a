package io.kvorum.replica.data;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Optional;
import java.util.Queue;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DiskSpaceMonitorTest {
  private final Queue<Runnable> tasks = new ArrayDeque<>();
  private Optional<DiskSpace.Sample> data = freeMebibytes(900);
  private Optional<DiskSpace.Sample> log = freeMebibytes(900);
  private int flushes;
  private long nowNanos;
  private final DiskSpaceMonitor monitor =
      new DiskSpaceMonitor(() -> data, () -> log, () -> 100 << 20, () -> flushes++, tasks::add, 0);

  private static Optional<DiskSpace.Sample> freeMebibytes(long free) {
    return Optional.of(new DiskSpace.Sample(free << 20, 8L << 30));
  }

  private void tick() {
    nowNanos += Duration.ofSeconds(1).toNanos();
    monitor.tick(nowNanos);
  }

  private void sample() {
    tick();
    tasks.remove().run();
    tick();
  }

  @Test
  void sameFreeSpace_sampled_onlyTheDataReserveGrowsWithTheStore() {
    data = freeMebibytes(200);
    log = freeMebibytes(200);

    sample();

    assertThat(monitor.dataSpace().isNearlyFull()).isTrue();
    assertThat(monitor.logSpace().isNearlyFull()).isFalse();
  }

  @Test
  void separateLogDisk_nearlyFull_flushesOnce() {
    log = freeMebibytes(63);

    sample();
    sample();

    assertThat(monitor.logSpace().isNearlyFull()).isTrue();
    assertThat(flushes).isEqualTo(1);
  }

  @Test
  void sharedDisk_full_doesNotFlush() {
    data = freeMebibytes(0);
    log = freeMebibytes(0);

    sample();

    assertThat(flushes).isZero();
  }

  @Test
  void hungDisk_ticks_keepsTheLastStateAndStartsNoOtherSample() {
    sample();

    tick();
    tick();

    assertThat(tasks).hasSize(1);
    assertThat(monitor.dataSpace().freeBytes()).isEqualTo(900 << 20);
  }

  @Test
  void nearlyFullDisk_sampleFails_staysNearlyFull() {
    data = freeMebibytes(1);
    sample();

    data = Optional.empty();
    sample();

    assertThat(monitor.dataSpace().isNearlyFull()).isTrue();
  }

  @Test
  void missingDirectory_probed_hasNoSample(@TempDir Path directory) {
    assertThat(DiskSpaceMonitor.sample(directory)).isPresent();
    assertThat(DiskSpaceMonitor.sample(directory.resolve("gone"))).isEmpty();
  }
}
