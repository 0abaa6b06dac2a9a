package io.kvorum.cli.config;

import io.kvorum.server.KvorumServerBuilder;
import java.math.BigInteger;
import java.time.Duration;
import java.util.Optional;

/// Translates the auto-compaction flags. The retention is a duration or a number of hours in
/// `periodic` mode, and a number of revisions in `revision` mode.
final class CompactionConfigParser {
  /// The maximum retention that fits in a Go duration.
  private static final long MAX_HOURS = Duration.ofNanos(Long.MAX_VALUE).toHours();

  private CompactionConfigParser() {}

  static void apply(FlagValues flagValues, KvorumServerBuilder builder)
      throws InvalidFlagException {
    String retention = flagValues.getString("auto-compaction-retention");
    switch (flagValues.getString("auto-compaction-mode")) {
      case "periodic", "" ->
          builder.periodicCompaction(
              parseNumber(retention, MAX_HOURS)
                  .map(Duration::ofHours)
                  .or(() -> GoDuration.parse(retention))
                  .filter(duration -> !duration.isNegative())
                  .orElseThrow(() -> invalid("time: invalid duration \"" + retention + "\"")));
      case "revision" ->
          builder.revisionCompaction(
              parseNumber(retention, Long.MAX_VALUE)
                  .orElseThrow(() -> invalid("invalid revision count: " + retention)));
      case String mode ->
          throw InvalidFlagException.invalid("unknown auto-compaction-mode \"" + mode + "\"");
    }
  }

  /// Parses the retention as an integer. Returns empty if it is not one or exceeds `max`.
  private static Optional<Long> parseNumber(String retention, long max)
      throws InvalidFlagException {
    Optional<BigInteger> number = Flag.Kind.parseGoInteger(retention);
    if (number.isPresent() && number.get().signum() < 0) {
      throw invalid("must not be negative: " + retention);
    }
    return number.filter(n -> n.compareTo(BigInteger.valueOf(max)) <= 0).map(BigInteger::longValue);
  }

  private static InvalidFlagException invalid(String reason) {
    return InvalidFlagException.invalid("error parsing CompactionRetention: " + reason);
  }
}
