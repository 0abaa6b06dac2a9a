package io.kvorum.benchmarks.load;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.e2e.ServerProcess;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
class LatencyProbeIT {
  private static final BenchmarkKeys KEYS = BenchmarkKeys.of(50);

  @Test
  void probe_serverDies_countsEveryRequestAsFailed(@TempDir Path directory) throws Exception {
    try (ServerProcess server = ServerProcess.kvorum(directory);
        LatencyProbe probe =
            new LatencyProbe(server.endpoint(), ConnectionSecurity.PLAINTEXT, KEYS)) {
      new BulkWriter("fill", server.endpoint(), ValueGenerator.random(256))
          .write(KEYS, KEYS.count(), 50);
      LatencyProbe.Result healthy = probe.run(20, Duration.ofMillis(200));

      server.kill();
      LatencyProbe.Result dead = probe.run(20, Duration.ofMillis(200));

      assertThat(healthy.lists().median()).isFinite();
      assertThat(healthy.keepAlives().median()).isFinite();
      assertThat(dead.lists().millis()).hasSize(4).containsOnly(Double.POSITIVE_INFINITY);
      assertThat(dead.keepAlives().failedPercent()).isEqualTo(100);
    }
  }
}
