package io.kvorum.benchmarks.load;

import com.fasterxml.jackson.core.JsonEncoding;
import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import com.google.errorprone.annotations.FormatMethod;
import java.io.IOException;
import java.io.PrintStream;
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

/// Writes the results of a run as text, JSON or a CSV row.
final class LoadReport {
  private static final double[] PERCENTILES = {50, 90, 99, 99.9};
  private static final double BUSY = 0.01; // threads below this utilization are not listed

  private final String name;
  private final LoadResult result;

  LoadReport(String name, LoadResult result) {
    this.name = name;
    this.result = result;
  }

  /// Returns all metrics by name. Times are in milliseconds unless the name says otherwise.
  private Map<String, Object> figures() {
    Map<String, Object> figures = new LinkedHashMap<>();
    figures.put("load", name);
    figures.put("connections", result.plan().connections());
    figures.put("in_flight", result.plan().inFlight());
    figures.put("rate", result.plan().rate());
    figures.put("seconds", result.seconds());
    figures.put("operations", result.total().operations());
    figures.put("failed", result.total().failed());
    figures.put("operations_per_second", result.operationsPerSecond());
    figures.put("units_per_second", result.unitsPerSecond());
    for (double percentile : PERCENTILES) {
      figures.put(label(percentile).replace('.', '_') + "_ms", result.millisAt(percentile));
    }
    figures.put("max_ms", result.millisAt(100));
    figures.put("loader_cpu_us", result.loaderMicrosPerOperation());
    figures.put("server_cpu_us", result.serverMicrosPerOperation()); // 0 if no process was measured
    figures.put("server_resident_bytes", result.servers().residentBytes());
    figures.put("server_peak_bytes", result.servers().peakBytes());
    return figures;
  }

  private static String label(double percentile) {
    return "p" + (percentile == Math.rint(percentile) ? "%.0f" : "%.1f").formatted(percentile);
  }

  void print(PrintStream out) {
    say(
        out,
        "%s: %d connections, %d in flight on each, %.1f s",
        name,
        result.plan().connections(),
        result.plan().inFlight(),
        result.seconds());
    say(
        out,
        "  operations  %,d, %,.1f per second; %,.1f units per second",
        result.total().operations(),
        result.operationsPerSecond(),
        result.unitsPerSecond());
    result
        .total()
        .failures()
        .forEach((code, count) -> say(out, "  failed      %,d with %s", count, code));
    result
        .total()
        .latencies()
        .forEach((kind, latencies) -> say(out, "  %-11s %s", kind, describe(latencies)));
    if (result.total().operations() == 0) {
      return; // averages are undefined
    }
    say(out, "  client      %.1f us of CPU per operation", result.loaderMicrosPerOperation());
    if (result.plan().servers().isEmpty()) {
      return;
    }
    say(
        out,
        "  servers     %.1f us of CPU per operation, resident %d MiB, peak %d MiB",
        result.serverMicrosPerOperation(),
        result.servers().residentBytes() >> 20,
        result.servers().peakBytes() >> 20);
    say(out, "  threads     %s (cores)", String.join(", ", busyThreads()));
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
        .filter(thread -> thread.getValue() / result.seconds() >= BUSY)
        .sorted(Map.Entry.<String, Double>comparingByValue().reversed())
        .map(
            thread ->
                String.format(
                    Locale.ROOT, "%s %.2f", thread.getKey(), thread.getValue() / result.seconds()))
        .toList();
  }

  @FormatMethod
  private static void say(PrintStream out, String format, Object... values) {
    out.println(String.format(Locale.ROOT, format, values));
  }

  void writeJson(Path file) throws IOException {
    try (JsonGenerator json = new JsonFactory().createGenerator(file.toFile(), JsonEncoding.UTF8)) {
      json.useDefaultPrettyPrinter();
      json.writeStartObject();
      for (Map.Entry<String, Object> figure : figures().entrySet()) {
        json.writePOJOField(figure.getKey(), figure.getValue());
      }
      json.writeObjectFieldStart("kinds");
      for (Map.Entry<String, Histogram> kind : result.total().latencies().entrySet()) {
        json.writeObjectFieldStart(kind.getKey());
        json.writeNumberField("operations", kind.getValue().getTotalCount());
        for (double percentile : PERCENTILES) {
          json.writeNumberField(
              label(percentile).replace('.', '_') + "_ms",
              kind.getValue().getValueAtPercentile(percentile) / 1e6);
        }
        json.writeNumberField("max_ms", kind.getValue().getMaxValue() / 1e6);
        json.writeEndObject();
      }
      json.writeEndObject();
      json.writeObjectFieldStart("failures");
      for (Map.Entry<String, Long> failure : result.total().failures().entrySet()) {
        json.writeNumberField(failure.getKey(), failure.getValue());
      }
      json.writeEndObject();
      json.writeObjectFieldStart("server_thread_cpu_seconds");
      for (Map.Entry<String, Double> thread : result.serverThreads().entrySet()) {
        json.writeNumberField(thread.getKey(), thread.getValue());
      }
      json.writeEndObject();
      json.writeArrayFieldStart("timeline");
      for (LoadResult.Second second : result.timeline()) {
        json.writeStartObject();
        json.writeNumberField("operations", second.operations());
        json.writeNumberField("p50_ms", second.p50() / 1e6);
        json.writeNumberField("p99_ms", second.p99() / 1e6);
        json.writeNumberField("max_ms", second.max() / 1e6);
        json.writeEndObject();
      }
      json.writeEndArray();
      json.writeEndObject();
    }
  }

  /// Appends one row, preceded by a header row if the file is new.
  void appendCsv(Path file) throws IOException {
    List<String> lines = new ArrayList<>();
    if (Files.notExists(file)) {
      lines.add(String.join(",", figures().keySet()));
    }
    lines.add(String.join(",", figures().values().stream().map(LoadReport::plain).toList()));
    var _ =
        Files.write(
            file,
            lines,
            StandardCharsets.UTF_8,
            StandardOpenOption.CREATE,
            StandardOpenOption.APPEND);
  }

  private static String plain(Object figure) {
    return figure instanceof Double number
        ? String.format(Locale.ROOT, "%.3f", number)
        : figure.toString();
  }
}
