package io.kvorum.benchmarks.load;

import io.kvorum.common.ProgressLine;
import java.io.Console;
import java.util.Locale;

/// A one-line progress bar, updated every second. Prints nothing unless the output is a terminal.
public final class ProgressBar {
  private final ProgressLine line = new ProgressLine(System.err);
  private final boolean enabled;

  private ProgressBar(boolean enabled) {
    this.enabled = enabled;
  }

  public static ProgressBar none() {
    return new ProgressBar(false);
  }

  @SuppressWarnings(
      "SystemConsoleNull") // NullAway assumes the old contract: null without a terminal
  public static ProgressBar forTerminal() {
    Console console = System.console();
    return new ProgressBar(console != null && console.isTerminal());
  }

  void showWarmUp(long second, LoadPlan plan, LoadResult.PerSecondStats last) {
    show("warm-up ", second, plan.warmUp().toSeconds(), last);
  }

  void showMeasurement(long second, LoadPlan plan, LoadResult.PerSecondStats last) {
    show("measured", second, plan.duration().toSeconds(), last);
  }

  private void show(String phase, long second, long seconds, LoadResult.PerSecondStats last) {
    if (enabled) {
      String detail =
          String.format(
              Locale.ROOT,
              "%d/%d s  %,d op/s  p99 %.2f ms",
              second,
              seconds,
              last.operations(),
              last.p99() / 1e6);
      line.show(phase, second, seconds, detail);
    }
  }

  void clear() {
    line.clear();
  }
}
