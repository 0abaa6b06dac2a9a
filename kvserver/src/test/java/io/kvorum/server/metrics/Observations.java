package io.kvorum.server.metrics;

import io.kvorum.server.config.MemberConfig.MetricsDetail;
import io.kvorum.server.config.MemberConfig.Observation;
import java.time.Duration;
import java.util.Optional;

/// Observability settings for tests.
public final class Observations {
  public static final Observation BASIC = of(MetricsDetail.BASIC);
  static final Observation EXTENSIVE = of(MetricsDetail.EXTENSIVE);

  private Observations() {}

  private static Observation of(MetricsDetail detail) {
    return new Observation(
        detail, Duration.ofMillis(300), Duration.ofMillis(100), Optional.empty());
  }
}
