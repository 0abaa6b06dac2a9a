package io.kvorum.common;

import java.io.PrintStream;

/// A progress bar that redraws one line of a terminal. Not thread-safe.
public final class ProgressLine {
  private static final int BAR_COLUMNS = 30;

  private final PrintStream terminal;
  private int usedColumns;

  public ProgressLine(PrintStream terminal) {
    this.terminal = terminal;
  }

  /// Draws `label [###...] detail`. The bar is full if `done` exceeds `total`.
  public void show(String label, long done, long total, String detail) {
    int filled = (int) Math.min(BAR_COLUMNS, BAR_COLUMNS * done / Math.max(1, total));
    String line =
        "%s [%s%s] %s"
            .formatted(label, "#".repeat(filled), ".".repeat(BAR_COLUMNS - filled), detail);
    usedColumns = Math.max(usedColumns, line.length());
    terminal.print("\r" + line + " ".repeat(usedColumns - line.length()));
    terminal.flush();
  }

  /// Erases the bar, if there is one, so that other output can follow.
  public void clear() {
    if (usedColumns > 0) {
      terminal.print("\r" + " ".repeat(usedColumns) + "\r");
      terminal.flush();
      usedColumns = 0;
    }
  }
}
