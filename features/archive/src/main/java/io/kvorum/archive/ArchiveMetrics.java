package io.kvorum.archive;

import io.kvorum.server.health.metrics.Meters;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.function.ToDoubleFunction;

/// Declares the metrics of the archive.
final class ArchiveMetrics {
  private ArchiveMetrics() {}

  /// Registers the metrics. Those that describe the archive's contents are NaN on a member that is
  /// not the writer.
  ///
  /// @param archiver supplies the current archiver, which is replaced after an unexpected exception
  static void register(
      Meters meters, Archiver.Config config, Supplier<Optional<Archiver>> archiver) {
    Supplier<Optional<Archiver.Status>> status = () -> archiver.get().flatMap(Archiver::status);
    meters.gauge(
        "kvorum_archive_failing",
        "1 if the member cannot use the archive, or writes it and has not found it restorable.",
        () ->
            archiver.get().filter(it -> it.error().isEmpty()).isPresent()
                    && status.get().map(Archiver.Status::isRestorable).orElse(true)
                ? 0
                : 1);
    meters.gauge(
        "kvorum_archive_pruning_suspended",
        "1 if nothing is pruned, because the members' settings differ or are not all known.",
        () -> archiver.get().filter(Archiver::isPruningSuspended).isPresent() ? 1 : 0);
    meters.gauge(
        "kvorum_archive_interval_seconds",
        "Interval between uploads of changes, or 0 if there are none.",
        () -> config.interval().toMillis() / 1e3);
    meters.gauge(
        "kvorum_archive_age_seconds",
        "Age of the newest write that can be restored.",
        () -> status.get().map(it -> it.ageMillis() / 1e3).orElse(Double.NaN));
    meters.functionCounter(
        "kvorum_archive_gaps_total",
        "Total number of gaps in the archive.",
        () -> archiver.get().map(Archiver::gaps).orElse(0L));
    meters.gauge(
        "kvorum_backup_interval_seconds",
        "Longest interval between base backups.",
        () -> config.schedule().maxInterval().toMillis() / 1e3);
    meters.gauge(
        "kvorum_backup_last_success_timestamp_seconds",
        "Unix time of the latest base backup, or 0 if there is none.",
        () -> ofLatestBase(status.get(), base -> base.timeMillis() / 1e3));
    meters.gauge(
        "kvorum_backup_last_size_bytes",
        "Size of the latest base backup, or 0 if there is none.",
        () -> ofLatestBase(status.get(), base -> (double) base.content().bytes()));
    meters.functionCounter(
        "kvorum_backup_failures_total",
        "Total number of failed attempts to write the archive.",
        () -> archiver.get().map(Archiver::failures).orElse(0L));
  }

  private static double ofLatestBase(
      Optional<Archiver.Status> status, ToDoubleFunction<ArchiveObject.Base> value) {
    return status
        .map(it -> it.latestBase().map(value::applyAsDouble).orElse(0.0))
        .orElse(Double.NaN);
  }
}
