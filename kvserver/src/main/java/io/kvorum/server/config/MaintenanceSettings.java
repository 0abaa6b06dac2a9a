package io.kvorum.server.config;

import static io.kvorum.server.config.Comparison.BY_VALUE;
import static io.kvorum.server.config.Comparison.NOT_COMPARED;
import static io.kvorum.server.config.SettingType.BOOL;
import static io.kvorum.server.config.SettingType.DURATION;

import java.time.Duration;

/// etcd's settings for corruption checks, progress notifications and unsafe options.
public final class MaintenanceSettings {
  static final SettingRows ROWS = new SettingRows(Section.MAINTENANCE);

  public static final Setting<Duration> CORRUPT_CHECK_TIME =
      ROWS.add(
          "corrupt-check-time",
          DURATION.nonNegative(),
          "0s",
          NOT_COMPARED,
          "Interval between the leader's corruption checks. 0 disables them.");
  public static final Setting<Duration> COMPACT_HASH_CHECK_TIME =
      ROWS.add(
          "compact-hash-check-time",
          DURATION.positive(),
          "1m0s",
          NOT_COMPARED,
          "Interval between the leader's compaction hash checks.");
  public static final Setting<Duration> WATCH_PROGRESS_NOTIFY_INTERVAL =
      ROWS.add(
          "watch-progress-notify-interval",
          DURATION.ifZero(() -> Duration.ofMinutes(10)).raisedTo(Duration.ofMillis(100)),
          "10m0s",
          NOT_COMPARED,
          "Interval between progress notifications to idle watchers. At least `100ms`.");
  public static final Setting<Boolean> FORCE_NEW_CLUSTER =
      ROWS.add(
          "force-new-cluster",
          BOOL,
          "false",
          NOT_COMPARED,
          "Force a new single-member cluster by removing all other members.");
  public static final Setting<Boolean> UNSAFE_NO_FSYNC =
      ROWS.add(
          "unsafe-no-fsync",
          BOOL,
          "false",
          BY_VALUE,
          "Disable fsync. Unsafe: a power failure loses data.");

  private MaintenanceSettings() {}
}
