package io.kvorum.e2e.badinput;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.StatusRuntimeException;
import io.kvorum.e2e.ServerProcess;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/// A well-behaved client that runs alongside misbehaving ones. It writes keys one at a time and
/// reads each one back. Only its own thread writes `written`, which is read after that thread
/// exits.
final class CanaryClient implements AutoCloseable {
  private static final int VALUE_BYTES = 1_000;

  private final TestClient client;
  private final String prefix;
  private final CountDownLatch minKeysWritten;
  private final Duration pause;
  private final CompletableFuture<Void> done = new CompletableFuture<>();
  private int written;
  private volatile boolean stopping;

  private CanaryClient(TestClient client, String prefix, int minKeys, Duration pause) {
    this.client = client;
    this.prefix = prefix;
    this.minKeysWritten = new CountDownLatch(minKeys);
    this.pause = pause;
  }

  /// Starts a client that writes keys under `prefix`. [#finish] waits until it has written
  /// `minKeys` keys.
  static CanaryClient start(ServerProcess server, String prefix, int minKeys) {
    return start(TestClient.of(server), prefix, minKeys);
  }

  /// Like [#start(ServerProcess, String, int)], but uses `client` and closes it when done.
  static CanaryClient start(TestClient client, String prefix, int minKeys) {
    return start(client, prefix, minKeys, Duration.ZERO);
  }

  /// Like [#start(TestClient, String, int)], but pauses after each key so that a long test does not
  /// write too many.
  static CanaryClient start(TestClient client, String prefix, int minKeys, Duration pause) {
    CanaryClient canary = new CanaryClient(client, prefix, minKeys, pause);
    Thread.ofPlatform().name("ordinary-client").daemon(true).start(canary::run);
    return canary;
  }

  private void run() {
    try {
      while (!stopping) {
        String key = key(written);
        String value = value(written);
        long _ = retryOnStaleAuthRevision(() -> client.put(key, value));
        String found = client.get(key).getKvs(0).getValue().toStringUtf8();
        written++;
        assertThat(found).isEqualTo(value);
        minKeysWritten.countDown();
        Thread.sleep(pause);
      }
      done.complete(null);
    } catch (RuntimeException | AssertionError | InterruptedException e) {
      done.completeExceptionally(e);
      while (minKeysWritten.getCount() > 0) {
        minKeysWritten.countDown();
      }
    }
  }

  /// Retries a write that was rejected because users or roles changed before it was applied.
  private static <T> T retryOnStaleAuthRevision(Supplier<T> write) {
    while (true) {
      try {
        return write.get();
      } catch (StatusRuntimeException rejection) {
        if (!String.valueOf(rejection.getMessage()).contains("revision of auth store is old")) {
          throw rejection;
        }
      }
    }
  }

  private String key(int number) {
    return prefix + number;
  }

  private static String value(int number) {
    return number + "-".repeat(VALUE_BYTES);
  }

  /// Stops the client and verifies that every call succeeded and every key is present.
  void finish() throws Exception {
    assertThat(minKeysWritten.await(2, TimeUnit.MINUTES))
        .as("well-behaved client made progress")
        .isTrue();
    stopping = true;
    done.get(2, TimeUnit.MINUTES);
    for (int number = 0; number < written; number++) {
      assertThat(client.get(key(number)).getKvs(0).getValue().toStringUtf8())
          .isEqualTo(value(number));
    }
  }

  @Override
  public void close() {
    stopping = true;
    client.close();
  }
}
