package io.kvorum.cli.admin;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.Stream;

/// Prints aligned columns without borders. Rows are held only until the next [#flush], so a table
/// can be streamed. A column widens if later rows need it to.
final class TextTable {
  /// A longer cell shifts the rest of its own row, instead of widening every row.
  private static final int MAX_COLUMN_WIDTH = 60;

  private static final String GAP = "  ";

  private final Consumer<String> out;
  private final List<String> titles;
  private final int[] widths;
  private final List<List<String>> pending = new ArrayList<>();
  private boolean isEmpty = true;

  /// @param titles a title that starts with `>` aligns its column to the right
  TextTable(Consumer<String> out, String... titles) {
    this.out = out;
    this.titles = List.of(titles);
    this.widths = new int[titles.length];
  }

  /// Adds a row of cells, which must already be escaped. It can omit trailing columns.
  void add(Object... cells) {
    if (isEmpty) {
      isEmpty = false;
      add(titles.stream().map(title -> title.replace(">", "")).toArray());
    }
    List<String> row = Stream.of(cells).map(String::valueOf).toList();
    for (int i = 0; i < row.size(); i++) {
      if (width(row.get(i)) <= MAX_COLUMN_WIDTH) {
        widths[i] = Math.max(widths[i], width(row.get(i)));
      }
    }
    pending.add(row);
  }

  /// Whether no row was ever added, in which case not even the titles are printed.
  boolean isEmpty() {
    return isEmpty;
  }

  void flush() {
    pending.forEach(row -> out.accept(format(row)));
    pending.clear();
  }

  private String format(List<String> row) {
    List<String> cells = new ArrayList<>();
    for (int i = 0; i < row.size(); i++) {
      String padding = " ".repeat(Math.max(0, widths[i] - width(row.get(i))));
      cells.add(titles.get(i).startsWith(">") ? padding + row.get(i) : row.get(i) + padding);
    }
    return String.join(GAP, cells).stripTrailing();
  }

  private static int width(String cell) {
    return cell.codePointCount(0, cell.length());
  }
}
