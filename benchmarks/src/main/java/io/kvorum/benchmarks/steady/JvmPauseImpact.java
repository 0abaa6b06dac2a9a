package io.kvorum.benchmarks.steady;

import io.kvorum.benchmarks.Median;
import io.kvorum.benchmarks.load.LoadResult;
import io.kvorum.benchmarks.load.PutWorkload;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// Runs puts at half load for five minutes. Reports the maximum latency, measured from each put's
/// scheduled time, and the longest pause in the JVM's safepoint log.
final class JvmPauseImpact {
  private static final Duration SETTLE_TIME = Duration.ofSeconds(5);
  private static final Duration DURATION = Duration.ofMinutes(5);
  private static final double LIMIT_MILLIS = 50;

  /// Matches the duration in a `-Xlog:safepoint` line.
  private static final Pattern PAUSE_PATTERN = Pattern.compile("Total: +(\\d+) ns");

  private JvmPauseImpact() {}

  static List<MeasurementResult> measure(SingleMemberFixture server)
      throws IOException, InterruptedException {
    Path log = Path.of(System.getProperty("kvorum.safepoints"));
    long earlierPauseCount = readPauses(log).size();
    LoadResult result =
        server.runAtRate(
            server.halfLoadRate(),
            new PutWorkload(SingleMemberFixture.SMALL_KEYSPACE, SingleMemberFixture.VALUES),
            SETTLE_TIME,
            DURATION);
    List<Double> pauses = readPauses(log).stream().skip(earlierPauseCount).sorted().toList();
    if (pauses.isEmpty()) {
      throw new IOException("no JVM pauses found in " + log);
    }
    return List.of(
        new MeasurementResult(
            "max put latency over five minutes at half load",
            String.format(
                Locale.ROOT,
                "%,.0f puts/s, p50 %.2f, p99 %.2f, p99.9 %.2f, p99.99 %.2f ms",
                result.operationsPerSecond(),
                result.percentileMillis(50),
                result.percentileMillis(99),
                result.percentileMillis(99.9),
                result.percentileMillis(99.99)),
            result.percentileMillis(100),
            LIMIT_MILLIS,
            " ms"),
        new MeasurementResult(
            "max JVM pause in the same period",
            String.format(
                Locale.ROOT,
                "%,d pauses, median %.2f ms, total %.1f s",
                pauses.size(),
                Median.of(pauses),
                pauses.stream().mapToDouble(Double::doubleValue).sum() / 1e3),
            pauses.getLast(),
            LIMIT_MILLIS,
            " ms"));
  }

  /// The duration of each pause in milliseconds.
  private static List<Double> readPauses(Path log) throws IOException {
    return Files.readAllLines(log).stream()
        .map(PAUSE_PATTERN::matcher)
        .filter(Matcher::find)
        .map(match -> Long.parseLong(match.group(1)) / 1e6)
        .toList();
  }
}
