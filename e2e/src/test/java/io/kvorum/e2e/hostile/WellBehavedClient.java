package io.kvorum.e2e.hostile;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.grpc.StatusException;
import io.grpc.stub.BlockingClientCall;
import io.kvorum.proto.etcd.LeaseGrantRequest;
import io.kvorum.proto.etcd.LeaseGrpc;
import io.kvorum.proto.etcd.LeaseKeepAliveRequest;
import io.kvorum.proto.etcd.LeaseKeepAliveResponse;
import io.kvorum.proto.etcd.PutRequest;
import io.kvorum.proto.etcd.RangeRequest;
import io.kvorum.proto.etcd.WatchCreateRequest;
import io.kvorum.proto.etcd.WatchGrpc;
import io.kvorum.proto.etcd.WatchRequest;
import io.kvorum.proto.etcd.WatchResponse;
import io.kvorum.proto.mvcc.Event;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;

/// A client that the attacks must not affect. It has its own user and one connection, from the same
/// address as the attackers. It holds a lease with a key, and watches another key that it writes. A
/// failed call, a lost lease, or a missing or extra event fails the test.
///
/// Tests either make individual calls or use [#start] to repeat them in the background.
final class WellBehavedClient implements AutoCloseable {
  static final Duration PAUSE = Duration.ofMillis(100);

  private final Session session;
  private final String prefix = "good/" + UUID.randomUUID();
  private final ByteString watchedKey = copyFromUtf8(prefix + "/watched");
  private final long leaseId;
  private final BlockingClientCall<LeaseKeepAliveRequest, LeaseKeepAliveResponse> keepAlives;
  private final BlockingClientCall<WatchRequest, WatchResponse> watch;
  private final List<Loop> loops = new ArrayList<>();
  private final Map<String, Long> maxLatencyMillis = new ConcurrentSkipListMap<>();
  private final AtomicLong recentMaxLatencyMillis = new AtomicLong();
  private final CompletableFuture<Void> failure = new CompletableFuture<>();

  private interface Step {
    void run() throws StatusException, InterruptedException, TimeoutException;
  }

  private record Loop(Thread thread, Semaphore rounds) {}

  WellBehavedClient(Testbed testbed, Testbed.Member member, Duration leaseTtl) throws Exception {
    session = testbed.connect(member, Testbed.User.WELL_BEHAVED);
    LeaseGrantRequest grant = LeaseGrantRequest.newBuilder().setTTL(leaseTtl.toSeconds()).build();
    leaseId = session.lease().leaseGrant(grant).getID();
    ByteString leasedKey = copyFromUtf8(prefix + "/leased");
    session.kv().put(PutRequest.newBuilder().setKey(leasedKey).setLease(leaseId).build());
    keepAlives = LeaseGrpc.newBlockingV2Stub(session.channel()).leaseKeepAlive();
    watch = WatchGrpc.newBlockingV2Stub(session.channel()).watch();
    WatchCreateRequest.Builder create = WatchCreateRequest.newBuilder().setKey(watchedKey);
    send(watch, WatchRequest.newBuilder().setCreateRequest(create).build());
    assertThat(next(watch).getCreated()).isTrue();
  }

  void keepAlive() throws StatusException, InterruptedException, TimeoutException {
    send(keepAlives, LeaseKeepAliveRequest.newBuilder().setID(leaseId).build());
    assertThat(next(keepAlives).getTTL()).as("TTL of the well-behaved lease").isPositive();
  }

  /// Lists the client's own few keys with a linearizable read.
  void list() {
    RangeRequest.Builder own =
        RangeRequest.newBuilder()
            .setKey(copyFromUtf8(prefix + "/"))
            .setRangeEnd(copyFromUtf8(prefix + "0"));
    assertThat(session.kv().range(own.build()).getKvsList())
        .as("the well-behaved client's keys")
        .anyMatch(keyValue -> keyValue.getLease() == leaseId);
  }

  private void putAndWatch() throws StatusException, InterruptedException, TimeoutException {
    PutRequest put = PutRequest.newBuilder().setKey(watchedKey).build();
    long revision = session.kv().put(put).getHeader().getRevision();
    WatchResponse response = next(watch);
    assertThat(response.getEventsList().stream().map(Event::getKv))
        .as("events in %s", response)
        .singleElement()
        .matches(keyValue -> keyValue.getModRevision() == revision);
  }

  private static <T> void send(BlockingClientCall<T, ?> call, T request)
      throws StatusException, InterruptedException, TimeoutException {
    // If the stream has ended, the next read reports why.
    var _ = call.write(request, Session.CALL_TIMEOUT.toSeconds(), TimeUnit.SECONDS);
  }

  private static <T> T next(BlockingClientCall<?, T> call)
      throws StatusException, InterruptedException, TimeoutException {
    T response = call.read(Session.CALL_TIMEOUT.toSeconds(), TimeUnit.SECONDS);
    if (response == null) {
      throw new AssertionError("the server has ended the stream");
    }
    return response;
  }

  /// Repeats each kind of call on a dedicated thread, with a [#PAUSE] between rounds.
  WellBehavedClient start() {
    repeat("keep-alive", this::keepAlive);
    repeat("list", this::list);
    repeat("put and watch", this::putAndWatch);
    return this;
  }

  private void repeat(String name, Step step) {
    Semaphore rounds = new Semaphore(0);
    Runnable loop =
        () -> {
          try {
            while (true) {
              long startNanos = System.nanoTime();
              step.run();
              long millis = (System.nanoTime() - startNanos) / 1_000_000;
              maxLatencyMillis.merge(name, millis, Math::max);
              recentMaxLatencyMillis.accumulateAndGet(millis, Math::max);
              rounds.release();
              Thread.sleep(PAUSE);
            }
          } catch (Exception | AssertionError e) {
            failure.completeExceptionally(
                new AssertionError("well-behaved " + name + " failed", e));
          }
        };
    loops.add(new Loop(Thread.ofPlatform().name(name).daemon().start(loop), rounds));
  }

  /// Waits until each kind of call has succeeded `count` more times. Fails if any has ever failed.
  void awaitRounds(int count) throws InterruptedException, ExecutionException {
    loops.forEach(loop -> loop.rounds().drainPermits());
    for (Loop loop : loops) {
      do {
        if (failure.isDone()) {
          failure.get();
        }
      } while (!loop.rounds().tryAcquire(count, PAUSE.toMillis(), TimeUnit.MILLISECONDS));
    }
  }

  /// Returns the maximum latency so far for each kind of call.
  Map<String, Long> maxLatencyMillis() {
    return maxLatencyMillis;
  }

  /// Returns the maximum latency of any call since this method was last called.
  long takeRecentMaxLatencyMillis() {
    return recentMaxLatencyMillis.getAndSet(0);
  }

  @Override
  public void close() {
    loops.forEach(loop -> loop.thread().interrupt());
    session.close();
  }
}
