package io.kvorum.archive;

import io.kvorum.server.health.metrics.Meters;
import java.util.function.BooleanSupplier;
import java.util.function.ToDoubleFunction;

/// Declares the metrics of the archive.
final class ArchiveMetrics {
  private ArchiveMetrics() {}

  /// Registers the metric that even a member without an archive has.
  static void registerSettings(Meters meters, BooleanSupplier isMismatched) {
    meters.gauge(
        "kvorum_archive_settings_mismatch",
        "1 if the members disagree about the archive's location or recipients.",
        () -> isMismatched.getAsBoolean() ? 1 : 0);
  }

  /// Registers the metrics of the archive. Only its writer knows its contents.
  static void register(Meters meters, Archiver archiver) {
    meters.gauge(
        "kvorum_archive_failing",
        "1 if the member cannot use the archive, or writes it and has not found it restorable.",
        () ->
            archiver.error().isEmpty()
                    && archiver.status().map(Archiver.Status::isRestorable).orElse(true)
                ? 0
                : 1);
    meters.gauge(
        "kvorum_archive_interval_seconds",
        "Interval between uploads of changes, or 0 if there are none.",
        () -> archiver.config().interval().toMillis() / 1e3);
    meters.gauge(
        "kvorum_archive_age_seconds",
        "Age of the newest write that can be restored.",
        () -> archiver.status().map(it -> it.ageMillis() / 1e3).orElse(Double.NaN));
    meters.functionCounter(
        "kvorum_archive_gaps_total", "Total number of gaps in the archive.", archiver::gaps);
    meters.gauge(
        "kvorum_backup_interval_seconds",
        "Interval between base backups.",
        () -> archiver.config().baseInterval().toMillis() / 1e3);
    meters.gauge(
        "kvorum_backup_last_success_timestamp_seconds",
        "Unix time of the latest base backup, or 0 if there is none.",
        () -> ofLatestBase(archiver, base -> base.timeMillis() / 1e3));
    meters.gauge(
        "kvorum_backup_last_size_bytes",
        "Size of the latest base backup, or 0 if there is none.",
        () -> ofLatestBase(archiver, base -> (double) base.content().bytes()));
    meters.functionCounter(
        "kvorum_backup_failures_total",
        "Total number of failed attempts to write the archive.",
        archiver::failures);
  }

  private static double ofLatestBase(
      Archiver archiver, ToDoubleFunction<ArchiveObject.Base> value) {
    return archiver
        .status()
        .map(it -> it.latestBase().map(value::applyAsDouble).orElse(0.0))
        .orElse(Double.NaN);
  }
}
