package io.kvorum.e2e.clients;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.client.core.Delete;
import io.kvorum.client.core.KeepAlive;
import io.kvorum.client.core.Put;
import io.kvorum.client.core.RpcClient;
import io.kvorum.client.core.Txn;
import io.kvorum.proto.etcd.PutResponse;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;

/// Issues up to 2,000 writes per second: puts, deletes and transactions, some with leases that
/// expire, are revoked, or are kept alive.
///
/// Keys under [#OLD_KEYS] exist before the mirror starts and change continuously. Keys under
/// [#NEW_KEYS] are written after [#startWritingNewKeys].
final class MirrorWorkload implements AutoCloseable {
  static final String OLD_KEYS = "old/";
  static final String NEW_KEYS = "new/";
  static final String LAST_KEY = NEW_KEYS + "last";

  private static final int OLD_COUNT = 3000;
  private static final int NEW_COUNT = 300;
  private static final int MAX_WRITES_PER_SECOND = 2000;
  private static final int IN_FLIGHT = 64;
  private static final Duration SHORT_TTL = Duration.ofSeconds(3);
  private static final Duration LONG_TTL = Duration.ofMinutes(5);
  private static final Duration TIMEOUT = Duration.ofMinutes(4);

  private final RpcClient client;
  private final Random random = new Random(21);
  private final Semaphore permits = new Semaphore(IN_FLIGHT);
  private final AtomicInteger written = new AtomicInteger();
  private final List<KeepAlive> keepAlives = new ArrayList<>();
  private final CompletableFuture<Void> result = new CompletableFuture<>();
  private volatile String prefix = OLD_KEYS;
  private volatile boolean stopping;

  private MirrorWorkload(RpcClient client) {
    this.client = client;
  }

  static MirrorWorkload start(String endpoint) {
    MirrorWorkload load =
        new MirrorWorkload(RpcClient.builder(endpoint).callTimeout(TIMEOUT).build());
    for (int i = 0; i < OLD_COUNT; i++) {
      load.write(load.client.kv().put(OLD_KEYS + i, "first"));
    }
    for (int i = 0; i < 3; i++) {
      load.keepAlives.add(load.client.lease().grantAndKeepAlive(LONG_TTL).join());
    }
    Thread.ofVirtual().name("load").start(load::run);
    return load;
  }

  private void run() {
    try {
      long startNanos = System.nanoTime();
      for (int i = 0; !stopping; i++) {
        write(next(i));
        long targetNanos = TimeUnit.SECONDS.toNanos(i) / MAX_WRITES_PER_SECOND;
        TimeUnit.NANOSECONDS.sleep(targetNanos - (System.nanoTime() - startNanos));
      }
      permits.acquire(IN_FLIGHT);
      result.complete(null);
    } catch (InterruptedException | RuntimeException e) {
      result.completeExceptionally(e);
    }
  }

  /// Blocks while too many requests are in flight.
  private void write(CompletableFuture<?> request) {
    permits.acquireUninterruptibly();
    var _ =
        request.whenComplete(
            (_, failure) -> {
              permits.release();
              written.incrementAndGet();
              if (failure != null) {
                result.completeExceptionally(failure);
              }
            });
  }

  private CompletableFuture<?> next(int i) {
    String value = "value " + i;
    Put put = Put.of(key(), value);
    return switch (i % 100) {
      case 0 ->
          client.lease().grant(SHORT_TTL).thenCompose(l -> putUnlessExpired(put.lease(l.getID())));
      case 1 -> client.kv().put(put.lease(keepAlives.get(random.nextInt(keepAlives.size())).id()));
      case 2 ->
          client
              .lease()
              .grant(LONG_TTL)
              .thenCompose(
                  lease ->
                      client
                          .kv()
                          .put(put.lease(lease.getID()))
                          .thenCompose(_ -> client.lease().revoke(lease.getID())));
      case 3, 4, 5, 6, 7, 8, 9 -> client.kv().delete(key());
      case 10, 11, 12 ->
          client
              .kv()
              .txn(
                  Txn.when()
                      .then(
                          Put.of(prefix + "x", value),
                          Put.of(prefix + "y", value),
                          Delete.of(prefix + "z" + random.nextInt(2))));
      case 13 -> client.kv().put(prefix + "z" + random.nextInt(2), value);
      case 14 ->
          i % 5000 == 14
              ? client.kv().delete(Delete.prefix(OLD_KEYS + "1")) // a thousand keys in one request
              : client.kv().put(put);
      default -> client.kv().put(put);
    };
  }

  /// On a slow machine, a short lease may expire before its key is written.
  private CompletableFuture<PutResponse> putUnlessExpired(Put put) {
    return client
        .kv()
        .put(put)
        .exceptionallyCompose(
            failure ->
                String.valueOf(failure.getMessage()).contains("requested lease not found")
                    ? CompletableFuture.completedFuture(PutResponse.getDefaultInstance())
                    : CompletableFuture.failedFuture(failure));
  }

  private String key() {
    return prefix + random.nextInt(prefix.equals(NEW_KEYS) ? NEW_COUNT : OLD_COUNT);
  }

  /// Starts writing new keys as well.
  void startWritingNewKeys() {
    prefix = NEW_KEYS;
  }

  /// Waits for this many more requests to complete.
  void awaitMore(int requests) throws InterruptedException {
    int target = written.get() + requests;
    long deadlineNanos = System.nanoTime() + TIMEOUT.toNanos();
    while (written.get() < target) {
      assertThat(result).isNotDone();
      assertThat(System.nanoTime()).isLessThan(deadlineNanos);
      TimeUnit.MILLISECONDS.sleep(10);
    }
  }

  /// Stops and waits until only the leases being kept alive remain.
  void stop() throws Exception {
    stopping = true;
    result.get(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
    Set<Long> target = liveLeases();
    long deadlineNanos = System.nanoTime() + TIMEOUT.toNanos();
    while (!MirrorIT.leases(client).equals(target)) {
      assertThat(System.nanoTime()).isLessThan(deadlineNanos);
      TimeUnit.MILLISECONDS.sleep(100);
    }
    var _ = client.kv().put(LAST_KEY, "").join();
  }

  Set<Long> liveLeases() {
    return keepAlives.stream().map(KeepAlive::id).collect(Collectors.toSet());
  }

  @Override
  public void close() {
    stopping = true;
    client.close();
  }
}
