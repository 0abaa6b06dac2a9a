package io.kvorum.server.health.metrics;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.Meter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tag;
import io.micrometer.core.instrument.Timer;
import io.micrometer.core.instrument.distribution.CountAtBucket;
import io.micrometer.core.instrument.distribution.HistogramSnapshot;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;

/// Renders meters in the Prometheus text format 0.0.4 under their exact registered names.
/// Micrometer's Prometheus registry would append suffixes that etcd's names do not have.
final class PrometheusFormatter {
  private PrometheusFormatter() {}

  static String format(MeterRegistry registry) {
    NavigableMap<String, List<Meter>> byName = new TreeMap<>();
    for (Meter meter : registry.getMeters()) {
      byName.computeIfAbsent(name(meter), key -> new ArrayList<>()).add(meter);
    }
    StringBuilder out = new StringBuilder(64 << 10);
    byName.forEach((name, meters) -> writeFamily(out, name, meters));
    return out.toString();
  }

  private static String name(Meter meter) {
    return meter.getId().getName().replace('.', '_');
  }

  private static void writeFamily(StringBuilder out, String name, List<Meter> meters) {
    Optional<String> type = type(meters.getFirst());
    if (type.isEmpty()) {
      return;
    }
    String help = meters.getFirst().getId().getDescription();
    out.append("# HELP ").append(name).append(' ').append(help == null ? "" : help).append('\n');
    out.append("# TYPE ").append(name).append(' ').append(type.get()).append('\n');
    for (Meter meter : meters) {
      switch (meter) {
        case Counter counter -> writeSample(out, name, meter, "", counter.count());
        case FunctionCounter counter -> writeSample(out, name, meter, "", counter.count());
        case Gauge gauge -> writeSample(out, name, meter, "", gauge.value());
        case Timer timer -> writeHistogram(out, name, timer);
        default -> {
          // Unsupported meter types were filtered out above.
        }
      }
    }
  }

  private static Optional<String> type(Meter meter) {
    return switch (meter) {
      case Counter counter -> Optional.of("counter");
      case FunctionCounter counter -> Optional.of("counter");
      case Gauge gauge -> Optional.of("gauge");
      case Timer timer -> Optional.of("histogram");
      default -> Optional.empty();
    };
  }

  /// Writes a timer as a histogram in seconds.
  private static void writeHistogram(StringBuilder out, String name, Timer timer) {
    HistogramSnapshot snapshot = timer.takeSnapshot();
    double count = snapshot.count();
    for (CountAtBucket bucket : snapshot.histogramCounts()) {
      String bound = "le=\"" + formatNumber(bucket.bucket(TimeUnit.SECONDS)) + "\"";
      writeSample(out, name + "_bucket", timer, bound, bucket.count());
    }
    writeSample(out, name + "_bucket", timer, "le=\"+Inf\"", count);
    writeSample(out, name + "_sum", timer, "", snapshot.total(TimeUnit.SECONDS));
    writeSample(out, name + "_count", timer, "", count);
  }

  private static void writeSample(
      StringBuilder out, String name, Meter meter, String label, double value) {
    out.append(name);
    List<Tag> tags = meter.getId().getTags();
    if (!tags.isEmpty() || !label.isEmpty()) {
      out.append('{');
      String separator = "";
      for (Tag tag : tags) {
        out.append(separator).append(tag.getKey()).append("=\"");
        out.append(escape(tag.getValue())).append('"');
        separator = ",";
      }
      if (!label.isEmpty()) {
        out.append(separator).append(label);
      }
      out.append('}');
    }
    out.append(' ').append(formatNumber(value)).append('\n');
  }

  private static String escape(String value) {
    return value.replace("\\", "\\\\").replace("\"", "\\\"").replace("\n", "\\n");
  }

  /// Formats integral values without a decimal point, as Go does.
  static String formatNumber(double value) {
    if (value == Math.rint(value) && Math.abs(value) < 1e15) {
      return Long.toString((long) value);
    }
    return Double.isNaN(value) ? "NaN" : Double.toString(value);
  }
}
