package io.kvorum.cli.mirror;

import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/// Prints status messages for the operator.
final class StatusLog {
  private static final long THROTTLE_NANOS = TimeUnit.SECONDS.toNanos(30);

  private final Consumer<String> output;
  private long lastPrintNanos = System.nanoTime() - THROTTLE_NANOS;

  StatusLog(Consumer<String> output) {
    this.output = output;
  }

  void print(String message) {
    lastPrintNanos = System.nanoTime();
    output.accept(message);
  }

  /// Drops the message if another one was printed recently.
  void printThrottled(String message) {
    if (System.nanoTime() - lastPrintNanos >= THROTTLE_NANOS) {
      print(message);
    }
  }
}
