package io.kvorum.benchmarks.load;

import java.io.Console;
import java.io.PrintStream;
import java.util.Locale;

/// A one-line progress bar, updated every second. Prints nothing unless the output is a terminal.
public final class ProgressBar {
  private static final int WIDTH = 30;

  private final PrintStream out;
  private final boolean enabled;

  private ProgressBar(PrintStream out, boolean enabled) {
    this.out = out;
    this.enabled = enabled;
  }

  public static ProgressBar none() {
    return new ProgressBar(System.err, false);
  }

  @SuppressWarnings(
      "SystemConsoleNull") // NullAway assumes the old contract: null without a terminal
  public static ProgressBar forTerminal() {
    Console console = System.console();
    return new ProgressBar(System.err, console != null && console.isTerminal());
  }

  void showWarmUp(long second, LoadPlan plan, LoadResult.PerSecondStats last) {
    show("warm-up ", second, plan.warmUp().toSeconds(), last);
  }

  void showMeasurement(long second, LoadPlan plan, LoadResult.PerSecondStats last) {
    show("measured", second, plan.duration().toSeconds(), last);
  }

  private void show(String phase, long second, long seconds, LoadResult.PerSecondStats last) {
    if (enabled) {
      int filled = (int) (WIDTH * second / seconds);
      out.printf(
          Locale.ROOT,
          "\r%s [%s%s] %d/%d s  %,d op/s  p99 %.2f ms ",
          phase,
          "#".repeat(filled),
          ".".repeat(WIDTH - filled),
          second,
          seconds,
          last.operations(),
          last.p99() / 1e6);
      out.flush();
    }
  }

  void clear() {
    if (enabled) {
      out.print("\r" + " ".repeat(WIDTH * 3) + "\r");
      out.flush();
    }
  }
}
