package io.kvorum.server.health.metrics;

import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.Timer;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class MetersTest {
  @Test
  void twoHistograms_counted_eachDurationIsInOneBucket() {
    Meters meters = new Meters();
    Duration[] bounds = Meters.exponentialBuckets(Duration.ofMillis(1), 3);
    Timer puts = meters.histogram("latency", "Latency.", bounds, "type", "put");
    Timer deletes = meters.histogram("latency", "Latency.", bounds, "type", "delete");

    puts.record(Duration.ofNanos(300_000));
    puts.record(Duration.ofMillis(3));
    deletes.record(Duration.ofMillis(4));
    deletes.record(Duration.ofSeconds(17));

    assertThat(Meters.bucketCounts(List.of(puts, deletes)))
        .isEqualTo(Map.of(1000L, 1L, 2000L, 0L, 4000L, 2L, 8000L, 1L));
  }
}
