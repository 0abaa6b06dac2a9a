package io.kvorum.cli.ctl;

import com.google.protobuf.ByteString;
import io.kvorum.client.Client;
import io.kvorum.client.Put;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/// Writes new keys, several at the same time, and measures how long each put takes.
final class TimedPuts {
  private static final int DIGITS = 16;

  private final Client client;
  private final String prefix;
  private final int clients;
  private final Semaphore free;

  // Guarded by `this`.
  private long done;
  private double slowest;
  private double sum;
  private double sumOfSquares;
  private final Map<String, Integer> errors = new TreeMap<>();

  /// Creates the writer.
  ///
  /// @param clients how many puts may be in progress at the same time
  TimedPuts(Client client, String prefix, int clients) {
    this.client = client;
    this.prefix = prefix;
    this.clients = clients;
    this.free = new Semaphore(clients);
  }

  /// Writes a number of keys as fast as the cluster takes them.
  void run(int keys, int valueBytes) throws InterruptedException {
    ByteString value = ByteString.copyFrom(new byte[valueBytes]);
    for (int key = 0; key < keys; key++) {
      put(key, DIGITS, value);
    }
    free.acquire(clients);
  }

  /// Writes at a steady rate, or more slowly if the cluster cannot keep up.
  void runAtRate(int perSecond, int seconds, int keyBytes, int valueBytes)
      throws InterruptedException {
    ByteString value = ByteString.copyFrom(new byte[valueBytes]);
    long begun = System.nanoTime();
    long end = begun + TimeUnit.SECONDS.toNanos(seconds);
    for (long key = 0; System.nanoTime() < end; key++) {
      long due = begun + key * TimeUnit.SECONDS.toNanos(1) / perSecond;
      while (System.nanoTime() < due) {
        LockSupport.parkNanos(due - System.nanoTime());
      }
      put(key, keyBytes, value);
    }
    free.acquire(clients);
  }

  private void put(long number, int keyBytes, ByteString value) throws InterruptedException {
    free.acquire();
    String name = prefix + "0".repeat(keyBytes - DIGITS) + "%016d".formatted(number);
    long begun = System.nanoTime();
    var _ =
        client
            .kv()
            .put(Put.of(ByteString.copyFromUtf8(name), value))
            .whenComplete(
                (answer, failure) -> {
                  note(System.nanoTime() - begun, failure);
                  free.release();
                });
  }

  private synchronized void note(long nanos, @Nullable Throwable failure) {
    if (failure != null) {
      errors.merge(String.valueOf(failure.getMessage()), 1, Integer::sum);
      return;
    }
    double seconds = nanos / 1e9;
    done++;
    slowest = Math.max(slowest, seconds);
    sum += seconds;
    sumOfSquares += seconds * seconds;
  }

  synchronized long done() {
    return done;
  }

  synchronized double slowestSeconds() {
    return slowest;
  }

  /// The standard deviation of the duration of a put.
  synchronized double deviationSeconds() {
    double mean = done == 0 ? 0 : sum / done;
    return done == 0 ? 0 : Math.sqrt(Math.max(0, sumOfSquares / done - mean * mean));
  }

  /// The errors that occurred, and how often.
  synchronized Map<String, Integer> errors() {
    return Map.copyOf(errors);
  }
}
