package io.kvorum.e2e.bounds;

import java.util.concurrent.TimeUnit;

/// A client that makes sequential calls and records the maximum latency.
final class BackgroundClient implements AutoCloseable {
  private static final long PAUSE_MILLIS = 20;

  /// The backoff before a retry, as in real clients.
  private static final long BACKOFF_MILLIS = 100;

  private final String name;
  private final Runnable call;
  private final Thread thread;
  private volatile boolean stopped;
  private long calls;
  private long failures;
  private long maxLatencyNanos;

  private BackgroundClient(String name, Runnable call) {
    this.name = name;
    this.call = call;
    this.thread = Thread.ofPlatform().name(name).daemon().unstarted(this::run);
  }

  /// Starts a client.
  ///
  /// @param call makes one call; throws if it is rejected or the response is wrong
  static BackgroundClient start(String name, Runnable call) {
    BackgroundClient backgroundClient = new BackgroundClient(name, call);
    backgroundClient.thread.start();
    return backgroundClient;
  }

  private void run() {
    try {
      while (!stopped) {
        long startNanos = System.nanoTime();
        long pauseMillis = PAUSE_MILLIS;
        try {
          call.run();
        } catch (RuntimeException | AssertionError wrong) {
          failures++;
          pauseMillis = BACKOFF_MILLIS;
        }
        calls++;
        maxLatencyNanos = Math.max(maxLatencyNanos, System.nanoTime() - startNanos);
        TimeUnit.MILLISECONDS.sleep(pauseMillis);
      }
    } catch (InterruptedException e) {
      // The test is over.
    }
  }

  /// Returns the number of successful calls. Call only after [#close].
  long calls() {
    return calls;
  }

  /// Returns the number of failed calls. Call only after [#close].
  long failures() {
    return failures;
  }

  @Override
  public String toString() {
    return "%s %d ms (%d calls, %d failed)"
        .formatted(name, maxLatencyNanos / 1_000_000, calls, failures);
  }

  /// Stops the client after its current call.
  @Override
  public void close() {
    stopped = true;
    try {
      thread.join();
    } catch (InterruptedException e) {
      throw new AssertionError("interrupted", e);
    }
  }
}
