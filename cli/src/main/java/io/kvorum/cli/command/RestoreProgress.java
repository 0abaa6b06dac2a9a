package io.kvorum.cli.command;

import io.kvorum.cli.output.Formatting;
import java.io.PrintStream;
import java.util.concurrent.TimeUnit;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;

/// Prints the progress of a restore that takes longer than a few seconds.
public final class RestoreProgress implements LongConsumer {
  private static final long INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(3);

  private final long totalBytes;
  private final LongSupplier nanoClock;
  private final PrintStream output;
  private long lastReportNanos;

  /// @param totalBytes the file size, which may include unused space
  public RestoreProgress(long totalBytes, LongSupplier nanoClock, PrintStream output) {
    this.totalBytes = totalBytes;
    this.nanoClock = nanoClock;
    this.output = output;
    this.lastReportNanos = nanoClock.getAsLong();
  }

  /// @param bytes the number of bytes restored so far
  @Override
  public void accept(long bytes) {
    long nowNanos = nanoClock.getAsLong();
    if (nowNanos - lastReportNanos >= INTERVAL_NANOS) {
      lastReportNanos = nowNanos;
      output.printf(
          "Still restoring: %s done so far. The backup has %s.%n",
          Formatting.size(bytes), Formatting.size(totalBytes));
    }
  }
}
