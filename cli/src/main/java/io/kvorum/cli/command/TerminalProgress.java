package io.kvorum.cli.command;

import io.kvorum.cli.output.Formatting;
import io.kvorum.common.ProgressLine;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/// Shows how many bytes a long command has processed, if it runs on a terminal. The bar is on
/// stdout, because stderr may be a file even then. Thread-safe.
public final class TerminalProgress {
  private static final long REDRAW_NANOS = TimeUnit.MILLISECONDS.toNanos(200);

  private final CommandHost host;
  private final LongSupplier nanoClock;
  private final ProgressLine line;
  private final long startNanos;
  private long drawnNanos;

  TerminalProgress(CommandHost host, LongSupplier nanoClock) {
    this.host = host;
    this.nanoClock = nanoClock;
    this.line = new ProgressLine(host.out());
    this.startNanos = nanoClock.getAsLong();
    this.drawnNanos = startNanos - REDRAW_NANOS;
  }

  /// Redraws the bar, unless it was drawn a moment ago.
  ///
  /// @param totalBytes can be an estimate, or 0 if it is not known yet
  public synchronized void show(String activity, long doneBytes, long totalBytes) {
    long nowNanos = nanoClock.getAsLong();
    if (nowNanos - drawnNanos < REDRAW_NANOS) {
      return;
    }
    drawnNanos = nowNanos;
    if (host.isTerminal().getAsBoolean()) {
      String amount =
          doneBytes == 0
              ? "preparing"
              : Formatting.size(doneBytes)
                  + " of "
                  + Formatting.size(Math.max(doneBytes, totalBytes));
      long seconds = TimeUnit.NANOSECONDS.toSeconds(nowNanos - startNanos);
      line.show(activity, doneBytes, totalBytes, amount + ", " + seconds + " s");
    }
  }

  synchronized void clear() {
    line.clear();
  }
}
