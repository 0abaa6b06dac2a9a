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
final class OrdinaryClient implements AutoCloseable {
  private static final int VALUE_BYTES = 1_000;

  private final TestClient client;
  private final String prefix;
  private final CountDownLatch enough;
  private final Duration pause;
  private final CompletableFuture<Void> end = new CompletableFuture<>();
  private int written;
  private volatile boolean stopping;

  private OrdinaryClient(TestClient client, String prefix, int least, Duration pause) {
    this.client = client;
    this.prefix = prefix;
    this.enough = new CountDownLatch(least);
    this.pause = pause;
  }

  /// Starts a client that writes keys under `prefix`. [#finish] waits until it has written `least`
  /// keys.
  static OrdinaryClient start(ServerProcess server, String prefix, int least) {
    return start(TestClient.of(server), prefix, least);
  }

  /// Like [#start(ServerProcess, String, int)], but uses `client` and closes it when done.
  static OrdinaryClient start(TestClient client, String prefix, int least) {
    return start(client, prefix, least, Duration.ZERO);
  }

  /// Like [#start(TestClient, String, int)], but pauses after each key so that a long test does not
  /// write too many.
  static OrdinaryClient start(TestClient client, String prefix, int least, Duration pause) {
    OrdinaryClient ordinary = new OrdinaryClient(client, prefix, least, pause);
    Thread.ofPlatform().name("ordinary-client").daemon(true).start(ordinary::run);
    return ordinary;
  }

  private void run() {
    try {
      while (!stopping) {
        String key = key(written);
        String value = value(written);
        long _ = untilRightsAreCurrent(() -> client.put(key, value));
        String found = client.get(key).getKvs(0).getValue().toStringUtf8();
        written++;
        assertThat(found).isEqualTo(value);
        enough.countDown();
        Thread.sleep(pause);
      }
      end.complete(null);
    } catch (RuntimeException | AssertionError | InterruptedException e) {
      end.completeExceptionally(e);
      while (enough.getCount() > 0) {
        enough.countDown();
      }
    }
  }

  /// Retries a write that was rejected because users or roles changed before it was applied.
  private static <T> T untilRightsAreCurrent(Supplier<T> write) {
    while (true) {
      try {
        return write.get();
      } catch (StatusRuntimeException refusal) {
        if (!String.valueOf(refusal.getMessage()).contains("revision of auth store is old")) {
          throw refusal;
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
    assertThat(enough.await(2, TimeUnit.MINUTES)).as("well-behaved client made progress").isTrue();
    stopping = true;
    end.get(2, TimeUnit.MINUTES);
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
