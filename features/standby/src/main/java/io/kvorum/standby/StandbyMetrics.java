package io.kvorum.standby;

import io.kvorum.proto.standby.StandbyStatus;
import io.kvorum.server.health.metrics.Meters;
import java.util.Locale;

/// Declares the metrics of a standby.
final class StandbyMetrics {
  private StandbyMetrics() {}

  static void register(Meters meters, Standby standby) {
    for (StandbyStatus.Phase phase : StandbyStatus.Phase.values()) {
      if (phase != StandbyStatus.Phase.NONE && phase != StandbyStatus.Phase.UNRECOGNIZED) {
        meters.gauge(
            "kvorum_standby_phase",
            "1 for the phase that the standby is in.",
            () -> standby.status().getPhase() == phase ? 1 : 0,
            "phase",
            phase.name().toLowerCase(Locale.ROOT));
      }
    }
    meters.gauge(
        "kvorum_standby_lag_seconds",
        "On the leader, the age from which the standby has all of its source's writes; otherwise 0.",
        () -> standby.status().getProgress().getLagMillis() / 1e3);
    meters.gauge(
        "kvorum_standby_lag_revisions",
        "On the leader, the number of revisions that the standby is known to lack; otherwise 0.",
        () -> standby.status().getProgress().getLagRevisions());
    meters.gauge(
        "kvorum_standby_verified_timestamp_seconds",
        "Unix time at which all keys were last found equal to the source's, or 0.",
        () -> standby.status().getVerifiedTimeMillis() / 1e3);
    meters.gauge(
        "kvorum_standby_promotion_blocked",
        "1 on the leader if the state of the source rules out a planned promotion.",
        () -> standby.status().getProgress().getPromotionError().isEmpty() ? 0 : 1);
    meters.gauge(
        "kvorum_standby_source_fenced",
        "1 if the source may be rejecting writes although the standby has not been promoted.",
        () -> {
          StandbyStatus status = standby.status();
          return status.getSourceFenced() && status.getPhase() != StandbyStatus.Phase.PROMOTED
              ? 1
              : 0;
        });
  }
}
