package io.kvorum.server.metrics;

import io.kvorum.server.config.MemberConfig.MetricsDetail;
import io.kvorum.server.config.MemberConfig.Observability;
import java.time.Duration;
import java.util.Optional;

/// Observability settings for tests.
public final class TestObservability {
  public static final Observability BASIC = of(MetricsDetail.BASIC);
  static final Observability EXTENSIVE = of(MetricsDetail.EXTENSIVE);

  private TestObservability() {}

  private static Observability of(MetricsDetail detail) {
    return new Observability(
        detail, Duration.ofMillis(300), Duration.ofMillis(100), Optional.empty(), Optional.empty());
  }
}
