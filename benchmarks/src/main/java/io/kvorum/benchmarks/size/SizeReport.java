package io.kvorum.benchmarks.size;

import static java.util.stream.Collectors.joining;

import io.kvorum.benchmarks.Figures;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/// The results of one case, as a Markdown table with a column for each contender and size. The file
/// is rewritten after every figure, so that a run of an hour loses nothing if it fails.
final class SizeReport {
  private final Path file;
  private final String heading;
  private final List<String> columns = new ArrayList<>();
  private final Map<String, Map<String, String>> cellsByRow = new LinkedHashMap<>();

  /// Receives the figures of one contender at one size.
  @FunctionalInterface
  interface Column {
    void put(String row, double value) throws IOException;

    default void putSecondsSince(String row, long startNanos) throws IOException {
      put(row + ", s", (System.nanoTime() - startNanos) / 1e9);
    }

    default void putMebibytes(String row, long bytes) throws IOException {
      put(row + ", MiB", bytes / (double) (1 << 20));
    }
  }

  /// @param heading the lines above the table
  SizeReport(Path file, String heading) {
    this.file = file;
    this.heading = heading;
  }

  Column addColumn(Contender contender, String size) {
    String column = contender.label + ", " + size;
    columns.add(column);
    return (row, value) -> {
      String cell = Figures.format(value);
      System.out.println(column + ": " + row + ": " + cell);
      cellsByRow.computeIfAbsent(row, _ -> new LinkedHashMap<>()).put(column, cell);
      write();
    };
  }

  private void write() throws IOException {
    List<String> lines = new ArrayList<>(List.of(heading, ""));
    lines.add("| | " + String.join(" | ", columns) + " |");
    lines.add("|---|" + "--:|".repeat(columns.size()));
    cellsByRow.forEach((row, cells) ->
        lines.add(
            columns.stream()
                .map(column -> cells.getOrDefault(column, ""))
                .collect(joining(" | ", "| " + row + " | ", " |"))));
    var _ = Files.write(file, lines);
  }
}
