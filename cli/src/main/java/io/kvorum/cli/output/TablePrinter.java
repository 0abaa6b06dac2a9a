package io.kvorum.cli.output;

import static java.util.stream.Collectors.joining;

import com.google.protobuf.Message;
import io.kvorum.proto.etcd.MemberListResponse;
import java.io.PrintStream;
import java.util.Arrays;
import java.util.List;
import java.util.function.IntUnaryOperator;
import java.util.stream.IntStream;

/// Draws a [Table] with a centered header and right-aligned cells.
record TablePrinter(PrintStream out) implements Printer {
  @Override
  public void print(Message response) {
    if (!(response instanceof MemberListResponse members)) {
      throw new UnsupportedFormatException();
    }
    draw(Table.of(members));
  }

  @Override
  public void print(CommandReport report) {
    draw(Table.of(report));
  }

  private void draw(Table table) {
    int[] widths = table.header().stream().mapToInt(String::length).toArray();
    for (List<String> row : table.rows()) {
      Arrays.setAll(widths, column -> Math.max(widths[column], row.get(column).length()));
    }
    printBorder(widths, "┌", "┬", "┐");
    printRow(widths, table.header(), padding -> padding / 2);
    printBorder(widths, "├", "┼", "┤");
    table.rows().forEach(cells -> printRow(widths, cells, padding -> padding));
    printBorder(widths, "└", "┴", "┘");
  }

  private void printBorder(int[] widths, String left, String middle, String right) {
    out.println(
        IntStream.of(widths)
            .mapToObj(width -> "─".repeat(width + 2))
            .collect(joining(middle, left, right)));
  }

  /// @param leftPadding computes a cell's left padding from its total padding
  private void printRow(int[] widths, List<String> cells, IntUnaryOperator leftPadding) {
    for (int column = 0; column < widths.length; column++) {
      String cell = cells.get(column);
      int padding = widths[column] - cell.length();
      int left = leftPadding.applyAsInt(padding);
      out.print("│ " + " ".repeat(left) + cell + " ".repeat(padding - left) + " ");
    }
    out.println("│");
  }
}
