package io.kvorum.server.health.metrics;

import io.kvorum.server.config.MemberConfig;
import io.kvorum.server.config.SettingValues;
import java.util.function.UnaryOperator;

/// Configurations for tests of metrics.
public final class TestObservability {
  public static final MemberConfig BASIC = of("basic");
  static final MemberConfig EXTENSIVE = of("extensive");

  private TestObservability() {}

  private static MemberConfig of(String detail) {
    return MemberConfig.of(new SettingValues().set("metrics", detail), UnaryOperator.identity());
  }
}
