package io.kvorum.server.config;

import java.math.BigInteger;
import java.time.Duration;
import java.util.Optional;
import org.slf4j.Logger;

/// How much history a member retains by itself (`--auto-compaction-mode` and
/// `--auto-compaction-retention`).
public sealed interface AutoCompaction {
  record Off() implements AutoCompaction {}

  /// Retains history for the `retention` period.
  record Periodic(Duration retention) implements AutoCompaction {
    /// The compactor samples the revision ten times per period, and its clock ticks every 100 ms.
    private static final Duration MIN = Duration.ofSeconds(1);

    /// The longest retention that fits in a Go duration.
    private static final long MAX_HOURS = Duration.ofNanos(Long.MAX_VALUE).toHours();
  }

  /// Retains the last `revisions` revisions.
  record Revisions(long revisions) implements AutoCompaction {}

  /// The retention is a duration or a number of hours in `periodic` mode, and a number of revisions
  /// in `revision` mode.
  ///
  /// @param log receives warnings
  /// @throws ConfigException if either is invalid
  static AutoCompaction parse(String mode, String retention, Logger log) {
    return switch (mode) {
      case "" -> throw new ConfigException("undefined auto-compaction-mode");
      case "periodic" ->
          periodic(
              parseCount(retention, Periodic.MAX_HOURS)
                  .map(Duration::ofHours)
                  .or(() -> GoDuration.parse(retention))
                  .filter(duration -> !duration.isNegative())
                  .orElseThrow(
                      () -> invalidRetention("time: invalid duration \"" + retention + "\"")),
              log);
      case "revision" ->
          parseCount(retention, Long.MAX_VALUE)
              .<AutoCompaction>map(count -> count == 0 ? new Off() : new Revisions(count))
              .orElseThrow(() -> invalidRetention("invalid revision count: " + retention));
      default -> throw new ConfigException("unknown auto-compaction-mode \"" + mode + "\"");
    };
  }

  private static AutoCompaction periodic(Duration retention, Logger log) {
    if (retention.isZero()) {
      return new Off();
    }
    if (retention.compareTo(Periodic.MIN) >= 0) {
      return new Periodic(retention);
    }
    log.atWarn()
        .addKeyValue("minimum", Periodic.MIN)
        .log("set auto compaction retention to minimum period");
    return new Periodic(Periodic.MIN);
  }

  /// Returns empty if the retention is not an integer, or exceeds `max`.
  private static Optional<Long> parseCount(String retention, long max) {
    Optional<BigInteger> number = Setting.Syntax.parseGoInteger(retention);
    if (number.isPresent() && number.get().signum() < 0) {
      throw invalidRetention("must not be negative: " + retention);
    }
    return number.filter(n -> n.compareTo(BigInteger.valueOf(max)) <= 0).map(BigInteger::longValue);
  }

  private static ConfigException invalidRetention(String reason) {
    return new ConfigException("error parsing CompactionRetention: " + reason);
  }
}
