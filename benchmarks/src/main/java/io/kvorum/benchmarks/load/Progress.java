package io.kvorum.benchmarks.load;

import java.io.Console;
import java.io.PrintStream;
import java.util.Locale;

/// A one-line progress bar, updated every second. Prints nothing unless the output is a terminal.
public final class Progress {
  private static final int WIDTH = 30;

  private final PrintStream out;
  private final boolean shown;

  private Progress(PrintStream out, boolean shown) {
    this.out = out;
    this.shown = shown;
  }

  public static Progress none() {
    return new Progress(System.err, false);
  }

  @SuppressWarnings(
      "SystemConsoleNull") // NullAway assumes the old contract: null without a terminal
  public static Progress onTerminal() {
    Console console = System.console();
    return new Progress(System.err, console != null && console.isTerminal());
  }

  void warming(long second, LoadPlan plan, LoadResult.Second last) {
    show("warm-up ", second, plan.warmUp().toSeconds(), last);
  }

  void measuring(long second, LoadPlan plan, LoadResult.Second last) {
    show("measured", second, plan.measured().toSeconds(), last);
  }

  private void show(String what, long second, long seconds, LoadResult.Second last) {
    if (shown) {
      int full = (int) (WIDTH * second / seconds);
      out.printf(
          Locale.ROOT,
          "\r%s [%s%s] %d/%d s  %,d op/s  p99 %.2f ms ",
          what,
          "#".repeat(full),
          ".".repeat(WIDTH - full),
          second,
          seconds,
          last.operations(),
          last.p99() / 1e6);
      out.flush();
    }
  }

  void done() {
    if (shown) {
      out.print("\r" + " ".repeat(WIDTH * 3) + "\r");
      out.flush();
    }
  }
}
