package io.kvorum.cli.bench;

import com.google.errorprone.annotations.FormatMethod;
import io.kvorum.benchmarks.load.LoadResult;
import java.io.IOException;
import java.io.PrintStream;
import java.io.StringWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.HdrHistogram.Histogram;
import tools.jackson.core.JsonGenerator;
import tools.jackson.core.ObjectWriteContext;
import tools.jackson.core.PrettyPrinter;
import tools.jackson.core.json.JsonFactory;
import tools.jackson.core.util.DefaultPrettyPrinter;

/// Writes the results of a run as text, JSON or a CSV row.
final class LoadReport {
  private static final double[] PERCENTILES = {50, 90, 99, 99.9};
  private static final double MIN_BUSY_CORES =
      0.01; // threads below this utilization are not listed

  private final String name;
  private final LoadResult result;

  LoadReport(String name, LoadResult result) {
    this.name = name;
    this.result = result;
  }

  /// Returns all metrics by name. Times are in milliseconds unless the name says otherwise.
  private Map<String, Object> metrics() {
    Map<String, Object> metrics = new LinkedHashMap<>();
    metrics.put("load", name);
    metrics.put("connections", result.plan().connections());
    metrics.put("in_flight", result.plan().inFlight());
    metrics.put("rate", result.plan().rate());
    metrics.put("seconds", result.seconds());
    metrics.put("operations", result.total().operations());
    metrics.put("failed", result.total().failed());
    metrics.put("operations_per_second", result.operationsPerSecond());
    metrics.put("units_per_second", result.unitsPerSecond());
    for (double percentile : PERCENTILES) {
      metrics.put(label(percentile).replace('.', '_') + "_ms", result.percentileMillis(percentile));
    }
    metrics.put("max_ms", result.percentileMillis(100));
    metrics.put("loader_cpu_us", result.clientMicrosPerOperation());
    metrics.put("server_cpu_us", result.serverMicrosPerOperation()); // 0 if no process was measured
    metrics.put("server_resident_bytes", result.servers().residentBytes());
    metrics.put("server_peak_bytes", result.servers().peakBytes());
    return metrics;
  }

  private static String label(double percentile) {
    return "p" + (percentile == Math.rint(percentile) ? "%.0f" : "%.1f").formatted(percentile);
  }

  void print(PrintStream out) {
    printLine(
        out,
        "%s: %d connections, %d in flight on each, %.1f s",
        name,
        result.plan().connections(),
        result.plan().inFlight(),
        result.seconds());
    printLine(
        out,
        "  operations  %,d, %,.1f per second; %,.1f units per second",
        result.total().operations(),
        result.operationsPerSecond(),
        result.unitsPerSecond());
    result
        .total()
        .failures()
        .forEach((code, count) -> printLine(out, "  failed      %,d with %s", count, code));
    result
        .total()
        .latencies()
        .forEach((kind, latencies) -> printLine(out, "  %-11s %s", kind, describe(latencies)));
    if (result.total().operations() == 0) {
      return; // averages are undefined
    }
    if (result.wasWarmingUp()) {
      printLine(
          out,
          "  cold        the latency was still falling; a JVM needs a minute or more of --warm-up");
    }
    printLine(out, "  client      %.1f us of CPU per operation", result.clientMicrosPerOperation());
    if (result.plan().serverPids().isEmpty()) {
      return;
    }
    printLine(
        out,
        "  servers     %.1f us of CPU per operation, resident %d MiB, peak %d MiB",
        result.serverMicrosPerOperation(),
        result.servers().residentBytes() >> 20,
        result.servers().peakBytes() >> 20);
    printLine(out, "  threads     %s (cores)", String.join(", ", busyThreads()));
  }

  private static String describe(Histogram latencies) {
    List<String> parts = new ArrayList<>();
    for (double percentile : PERCENTILES) {
      parts.add(
          String.format(
              Locale.ROOT,
              "%s %.3f",
              label(percentile),
              latencies.getValueAtPercentile(percentile) / 1e6));
    }
    return String.format(
        Locale.ROOT,
        "%s, max %.3f ms (%,d)",
        String.join(", ", parts),
        latencies.getMaxValue() / 1e6,
        latencies.getTotalCount());
  }

  private List<String> busyThreads() {
    return result.serverThreads().entrySet().stream()
        .filter(thread -> thread.getValue() / result.seconds() >= MIN_BUSY_CORES)
        .sorted(Map.Entry.<String, Double>comparingByValue().reversed())
        .map(thread ->
            String.format(
                Locale.ROOT, "%s %.2f", thread.getKey(), thread.getValue() / result.seconds()))
        .toList();
  }

  @FormatMethod
  private static void printLine(PrintStream out, String format, Object... values) {
    out.println(String.format(Locale.ROOT, format, values));
  }

  void writeJson(Path file) throws IOException {
    StringWriter text = new StringWriter();
    try (JsonGenerator json = new JsonFactory().createGenerator(new Indenting(), text)) {
      json.writeStartObject();
      for (Map.Entry<String, Object> metric : metrics().entrySet()) {
        json.writeName(metric.getKey());
        switch (metric.getValue()) {
          case Double number -> json.writeNumber(number);
          case Number number -> json.writeNumber(number.longValue());
          case Object value -> json.writeString(value.toString());
        }
      }
      json.writeObjectPropertyStart("kinds");
      for (Map.Entry<String, Histogram> kind : result.total().latencies().entrySet()) {
        json.writeObjectPropertyStart(kind.getKey());
        json.writeNumberProperty("operations", kind.getValue().getTotalCount());
        for (double percentile : PERCENTILES) {
          json.writeNumberProperty(
              label(percentile).replace('.', '_') + "_ms",
              kind.getValue().getValueAtPercentile(percentile) / 1e6);
        }
        json.writeNumberProperty("max_ms", kind.getValue().getMaxValue() / 1e6);
        json.writeEndObject();
      }
      json.writeEndObject();
      json.writeObjectPropertyStart("failures");
      for (Map.Entry<String, Long> failure : result.total().failures().entrySet()) {
        json.writeNumberProperty(failure.getKey(), failure.getValue());
      }
      json.writeEndObject();
      json.writeObjectPropertyStart("server_thread_cpu_seconds");
      for (Map.Entry<String, Double> thread : result.serverThreads().entrySet()) {
        json.writeNumberProperty(thread.getKey(), thread.getValue());
      }
      json.writeEndObject();
      json.writeArrayPropertyStart("timeline");
      for (LoadResult.PerSecondStats perSecondStats : result.timeline()) {
        json.writeStartObject();
        json.writeNumberProperty("operations", perSecondStats.operations());
        json.writeNumberProperty("p50_ms", perSecondStats.p50() / 1e6);
        json.writeNumberProperty("p99_ms", perSecondStats.p99() / 1e6);
        json.writeNumberProperty("max_ms", perSecondStats.max() / 1e6);
        json.writeEndObject();
      }
      json.writeEndArray();
      json.writeEndObject();
    }
    var _ = Files.writeString(file, text.toString());
  }

  private static final class Indenting extends ObjectWriteContext.Base {
    @Override
    public PrettyPrinter getPrettyPrinter() {
      return new DefaultPrettyPrinter();
    }
  }

  /// Appends one row, preceded by a header row if the file is new.
  void appendCsv(Path file) throws IOException {
    List<String> lines = new ArrayList<>();
    if (Files.notExists(file)) {
      lines.add(String.join(",", metrics().keySet()));
    }
    lines.add(String.join(",", metrics().values().stream().map(LoadReport::format).toList()));
    var _ =
        Files.write(
            file,
            lines,
            StandardCharsets.UTF_8,
            StandardOpenOption.CREATE,
            StandardOpenOption.APPEND);
  }

  private static String format(Object metric) {
    return metric instanceof Double number
        ? String.format(Locale.ROOT, "%.3f", number)
        : metric.toString();
  }
}
