package io.kvorum.cli.mirror;

import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/// Tells the user what happens.
final class StatusLog {
  private static final long PAUSE_NANOS = TimeUnit.SECONDS.toNanos(30);

  private final Consumer<String> lines;
  private long lastNanos = System.nanoTime() - PAUSE_NANOS;

  StatusLog(Consumer<String> lines) {
    this.lines = lines;
  }

  void say(String line) {
    lastNanos = System.nanoTime();
    lines.accept(line);
  }

  /// Prints the line unless there was another one in the last thirty seconds.
  void mention(String line) {
    if (System.nanoTime() - lastNanos >= PAUSE_NANOS) {
      say(line);
    }
  }
}
