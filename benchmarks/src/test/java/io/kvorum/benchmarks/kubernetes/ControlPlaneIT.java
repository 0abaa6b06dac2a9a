package io.kvorum.benchmarks.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.e2e.ServerProcess;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("full")
class ControlPlaneIT {
  @Test
  void load_serverDies_countsEveryRequestAsFailed(@TempDir Path directory) throws Exception {
    try (ServerProcess server = ServerProcess.kvorum(directory)) {
      Shape shape = Shape.small(100);
      ControlPlane.grow(server.endpoint(), Shape.small(0), shape);
      try (ControlPlane load = new ControlPlane(List.of(server.endpoint()), shape)) {
        Stats healthy = run(load);
        server.kill();
        Stats dead = run(load);

        assertThat(healthy.failures()).isZero();
        assertThat(healthy.watchLag().getTotalCount())
            .isPositive()
            .isEqualTo(healthy.writes().getTotalCount());
        assertThat(Stats.millis(healthy.watchLag(), 100)).isFinite();
        assertThat(dead.successes()).isZero();
        assertThat(Stats.millis(dead.writes(), 50)).isInfinite();
      }
    }
  }

  private static Stats run(ControlPlane load) throws InterruptedException {
    load.setRate(30);
    Thread.sleep(Duration.ofSeconds(1));
    return load.drain();
  }
}
