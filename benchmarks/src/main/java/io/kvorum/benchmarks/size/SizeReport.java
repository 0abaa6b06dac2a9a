package io.kvorum.benchmarks.size;

import io.kvorum.benchmarks.Figures;
import io.kvorum.benchmarks.ResultFiles;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/// The results of one case, as a table with a column for each contender and size. The file is
/// rewritten after every figure, so that a run of an hour loses nothing if it fails.
final class SizeReport {
  private final ResultFiles files;
  private final String name;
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

  SizeReport(ResultFiles files, String name) {
    this.files = files;
    this.name = name;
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
    List<List<String>> rows = new ArrayList<>();
    rows.add(row("figure", columns.stream()));
    cellsByRow.forEach((figure, cells) ->
        rows.add(row(figure, columns.stream().map(column -> cells.getOrDefault(column, "")))));
    files.write(name, rows);
  }

  private static List<String> row(String label, Stream<String> cells) {
    return Stream.concat(Stream.of(label), cells).toList();
  }
}
