package io.kvorum.e2e.cluster;

import static io.kvorum.e2e.Polling.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.client.core.Get;
import io.kvorum.client.core.KeepAlive;
import io.kvorum.client.core.Put;
import io.kvorum.client.core.RpcClient;
import io.kvorum.client.core.RpcException;
import io.kvorum.client.core.WatchObserver;
import io.kvorum.client.core.WatchSpec;
import io.kvorum.proto.mvcc.Event;
import io.kvorum.proto.mvcc.KeyValue;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.LongStream;

/// A workload that keeps running while members stop and start: writers that write each key once and
/// read each other's keys, a watch on all written keys, and a lease with keep-alives. A request
/// counts as failed only after the client has exhausted its retries.
///
/// There must be no other writes to the cluster, because the checks attribute every revision to one
/// of the writers.
final class SteadyLoad implements AutoCloseable {
  private static final String PREFIX = "load/";
  private static final String LEASED = "leased";
  private static final int WRITERS_PER_CLIENT = 3;
  private static final int PAUSE_MILLIS = 20;
  private static final int PROGRESS_WRITES = 100;
  private static final Duration TTL = Duration.ofSeconds(15);
  static final Duration TIMEOUT = Duration.ofMinutes(2);

  private final List<RpcClient> clients;
  private final List<CompletableFuture<Void>> writers = new ArrayList<>();
  private final Map<String, Long> acknowledged = new ConcurrentHashMap<>();
  private final Queue<Long> writtenNanos = new ConcurrentLinkedQueue<>();
  private final AtomicLong reads = new AtomicLong();
  private final Queue<String> failures = new ConcurrentLinkedQueue<>();
  private final List<KeyValue> seen = Collections.synchronizedList(new ArrayList<>());
  private final long firstRevision;
  private final long lease;
  private final KeepAlive leaseKeepAlive;
  private volatile boolean stopping;

  private SteadyLoad(List<RpcClient> clients) {
    this.clients = List.copyOf(clients);
    RpcClient granter = clients.getFirst();
    lease = granter.lease().grant(TTL).join().getID();
    leaseKeepAlive = granter.lease().keepAlive(lease, TTL);
    firstRevision =
        granter.kv().put(Put.of(LEASED, "v").lease(lease)).join().getHeader().getRevision() + 1;
    var _ = granter.watch().watch(WatchSpec.prefix(PREFIX).from(firstRevision), new Listener());
  }

  /// Starts the load. Each client prefers a different endpoint. The watch and the lease use the
  /// first.
  static SteadyLoad start(List<String> endpoints) {
    List<RpcClient> clients = new ArrayList<>();
    for (int first = 0; first < endpoints.size(); first++) {
      List<String> order = new ArrayList<>(endpoints);
      Collections.rotate(order, -first);
      clients.add(RpcClient.builder(order.toArray(String[]::new)).callTimeout(TIMEOUT).build());
    }
    return with(clients);
  }

  /// Starts the load with these clients and closes them when done.
  static SteadyLoad with(List<RpcClient> clients) {
    SteadyLoad load = new SteadyLoad(clients);
    for (int i = 0; i < load.clients.size() * WRITERS_PER_CLIENT; i++) {
      int writer = i;
      CompletableFuture<Void> done = new CompletableFuture<>();
      load.writers.add(done);
      Thread.ofPlatform().name("writer-" + i).daemon(true).start(() -> load.write(writer, done));
    }
    return load;
  }

  private void write(int writer, CompletableFuture<Void> done) {
    RpcClient own = clients.get(writer % clients.size());
    RpcClient other = clients.get((writer + 1) % clients.size());
    try {
      for (int number = 0; !stopping; number++) {
        String key = PREFIX + writer + "/" + number;
        long revision = own.kv().put(key, "v" + number).join().getHeader().getRevision();
        writtenNanos.add(System.nanoTime());
        acknowledged.put(key, revision);
        read(other, key, revision);
        TimeUnit.MILLISECONDS.sleep(PAUSE_MILLIS);
      }
      done.complete(null);
    } catch (CompletionException | InterruptedException e) {
      failures.add("writer %d after %d reads: %s".formatted(writer, reads.get(), describe(e)));
      done.completeExceptionally(e);
    }
  }

  private void read(RpcClient client, String key, long revision) {
    List<KeyValue> kvs = client.kv().get(key).join().getKvsList();
    if (kvs.size() != 1 || kvs.getFirst().getModRevision() != revision) {
      failures.add("%s was written at %d, and read as %s".formatted(key, revision, kvs));
    }
    reads.incrementAndGet();
  }

  private static String describe(Exception failure) {
    return failure.getCause() instanceof RpcException known
        ? known.outcome() + " " + known.code() + " " + known.getMessage()
        : failure.toString();
  }

  /// Waits for some more writes to be acknowledged.
  void awaitMoreWrites() {
    int target = acknowledged.size() + PROGRESS_WRITES;
    await("more writes").until(() -> acknowledged.size() >= target || !failures.isEmpty());
    assertThat(failures).isEmpty();
  }

  /// Returns the longest gap between acknowledged writes, among the gaps that ended after `nanos`.
  Duration maxWriteGapSince(long nanos) {
    long longest = 0;
    long before = nanos;
    for (long written : writtenNanos.stream().sorted().toList()) {
      if (written > nanos) {
        longest = Math.max(longest, written - before);
      }
      before = Math.max(before, written);
    }
    return Duration.ofNanos(longest);
  }

  /// Stops the load and verifies the results.
  void finish() throws Exception {
    long renewals = leaseKeepAlive.renewals();
    stopping = true;
    for (CompletableFuture<Void> writer : writers) {
      writer.get(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
    }
    assertThat(failures).isEmpty();
    RpcClient reader = clients.getLast();
    List<KeyValue> written =
        reader.kv().get(Get.prefix(PREFIX)).join().getKvsList().stream()
            .sorted(Comparator.comparingLong(KeyValue::getModRevision))
            .toList();
    assertThat(written)
        .extracting(KeyValue::getModRevision)
        .containsExactlyElementsOf(
            LongStream.range(firstRevision, firstRevision + written.size()).boxed().toList());
    assertThat(acknowledged).hasSize(written.size());
    assertThat(written)
        .allSatisfy(pair ->
            assertThat(acknowledged.get(pair.getKey().toStringUtf8()))
                .isEqualTo(pair.getModRevision()));
    awaitEvents(written.size());
    assertThat(List.copyOf(seen)).isEqualTo(written);
    awaitRenewalAfter(renewals);
    assertThat(leaseKeepAlive.lost()).isNotDone();
    assertThat(reader.lease().timeToLive(lease).join().getTTL()).isPositive();
    assertThat(reader.kv().get(LEASED).join().getCount()).isEqualTo(1);
    System.out.printf(
        "%d writes, %d reads, %d events, %d renewals, no failure%n",
        written.size(), reads.get(), seen.size(), leaseKeepAlive.renewals());
  }

  /// Verifies that keep-alives still work, even if the test took less than the TTL.
  private void awaitRenewalAfter(long renewals) {
    await("a lease renewal")
        .until(() -> leaseKeepAlive.renewals() != renewals || leaseKeepAlive.lost().isDone());
    assertThat(leaseKeepAlive.lost()).isNotDone();
  }

  private void awaitEvents(int count) {
    await(count + " events").until(seen::size, size -> size >= count || !failures.isEmpty());
  }

  @Override
  public void close() {
    stopping = true;
    clients.forEach(RpcClient::close);
  }

  private final class Listener implements WatchObserver {
    @Override
    public void onEvents(List<Event> events) {
      events.forEach(event -> seen.add(event.getKv()));
    }

    @Override
    public void onError(RpcException reason) {
      if (!stopping) {
        failures.add("the watch ended: " + reason);
      }
    }
  }
}
