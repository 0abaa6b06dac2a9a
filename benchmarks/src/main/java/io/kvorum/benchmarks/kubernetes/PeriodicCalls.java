package io.kvorum.benchmarks.kubernetes;

import com.google.protobuf.ByteString;
import io.grpc.CallOptions;
import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ClientCalls;
import io.kvorum.benchmarks.load.BenchmarkKeys;
import io.kvorum.benchmarks.load.RawResponses;
import io.kvorum.proto.etcd.CompactionRequest;
import io.kvorum.proto.etcd.KVGrpc;
import io.kvorum.proto.etcd.RangeRequest;
import io.kvorum.proto.etcd.RangeResponse;
import io.netty.channel.EventLoop;
import io.netty.channel.SingleThreadIoEventLoop;
import io.netty.channel.epoll.EpollIoHandler;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.time.Duration;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;

/// The calls that an API server makes on a schedule, whatever the rate of its other requests.
///
/// Each begins at a random point of its period, so that a short run gets its share of them on
/// average. They have their own connections and threads, so that reading a list does not delay the
/// other requests in this process.
final class PeriodicCalls implements AutoCloseable {
  private static final int LIST_PAGE = 10_000;
  private static final Duration MIN_LIST_PERIOD = Duration.ofMinutes(5);
  private static final Duration MAX_LIST_PERIOD = Duration.ofSeconds(450);
  private static final Duration SMALL_LIST_PERIOD = Duration.ofSeconds(10);
  private static final Duration COUNT_PERIOD = Duration.ofMinutes(1);
  private static final Duration COMPACTION_PERIOD = Duration.ofMinutes(5);

  /// When an API server starts, and fills its cache of the pods.
  private static final Duration CACHE_FILL_DELAY = Duration.ofMinutes(1);

  private static final Duration TIMEOUT = Duration.ofMinutes(1);
  private static final Duration RETRY_DELAY = Duration.ofMillis(25);
  private static final int THREADS = 4;

  private final ScheduledExecutorService threads = Executors.newScheduledThreadPool(THREADS);
  private final EventLoop loop =
      new SingleThreadIoEventLoop(
          null, new DefaultThreadFactory("periodic-calls", true), EpollIoHandler.newFactory());
  private final SplittableRandom random = new SplittableRandom();
  private final ManagedChannel channel;
  private final Consumer<Status> onFailure;
  private volatile long nextCompaction;

  /// Starts the schedule.
  ///
  /// @param revision the first compaction's
  /// @param onFailure is called on any thread
  PeriodicCalls(List<String> endpoints, Shape shape, long revision, Consumer<Status> onFailure) {
    this.channel = RoundRobinChannel.open(endpoints, loop);
    this.onFailure = onFailure;
    this.nextCompaction = revision;
    for (BenchmarkKeys resource : shape.resources()) {
      long millis = random.nextLong(MIN_LIST_PERIOD.toMillis(), MAX_LIST_PERIOD.toMillis());
      every(Duration.ofMillis(millis), () -> list(all(resource).setLimit(LIST_PAGE)));
    }
    every(SMALL_LIST_PERIOD, () -> list(all(Shape.QUIET_RESOURCES.getFirst())));
    every(COUNT_PERIOD, () -> list(all(Shape.EVENTS).setCountOnly(true)));
    every(COMPACTION_PERIOD, this::compact);
    var _ =
        threads.schedule(
            () -> run(() -> stream(all(shape.podKeys()))),
            CACHE_FILL_DELAY.toMillis(),
            TimeUnit.MILLISECONDS);
  }

  private static RangeRequest.Builder all(BenchmarkKeys keys) {
    return RangeRequest.newBuilder().setKey(keys.first()).setRangeEnd(keys.end());
  }

  private void every(Duration period, Runnable call) {
    long millis = period.toMillis();
    var _ =
        threads.scheduleAtFixedRate(
            () -> run(call), random.nextLong(millis), millis, TimeUnit.MILLISECONDS);
  }

  /// Starts over if a member goes away.
  private void run(Runnable call) {
    long startNanos = System.nanoTime();
    while (!threads.isShutdown()) {
      try {
        call.run();
        return;
      } catch (StatusRuntimeException e) {
        boolean canRetry =
            e.getStatus().getCode() == Status.Code.UNAVAILABLE
                && System.nanoTime() - startNanos < TIMEOUT.toNanos();
        if (!canRetry && !threads.isShutdown()) {
          onFailure.accept(e.getStatus());
          return;
        }
        LockSupport.parkNanos(RETRY_DELAY.toNanos());
      }
    }
  }

  private static CallOptions options() {
    return CallOptions.DEFAULT.withWaitForReady().withDeadlineAfter(TIMEOUT);
  }

  /// Reads all pages at the revision of the first, and returns that.
  private long list(RangeRequest.Builder range) {
    while (true) {
      RangeResponse page =
          RawResponses.parseRange(
              ClientCalls.blockingUnaryCall(
                  channel, RawResponses.of(KVGrpc.getRangeMethod()), options(), range.build()));
      if (range.getRevision() == 0) {
        range.setRevision(page.getHeader().getRevision());
      }
      if (!page.getMore()) {
        return range.getRevision();
      }
      range.setKey(page.getKvsList().getLast().getKey().concat(ByteString.copyFrom(new byte[1])));
    }
  }

  private void stream(RangeRequest.Builder range) {
    ClientCalls.blockingServerStreamingCall(
            channel,
            RawResponses.discarding(KVGrpc.getRangeStreamMethod()),
            options(),
            range.build())
        .forEachRemaining(_ -> {});
  }

  /// Compacts up to the revision that was current at the previous compaction.
  private void compact() {
    try {
      var _ =
          ClientCalls.blockingUnaryCall(
              channel,
              KVGrpc.getCompactMethod(),
              options(),
              CompactionRequest.newBuilder().setRevision(nextCompaction).build());
    } catch (StatusRuntimeException e) {
      if (e.getStatus().getCode() != Status.Code.OUT_OF_RANGE) { // already compacted
        throw e;
      }
    }
    nextCompaction = list(all(Shape.QUIET_RESOURCES.getFirst()).setCountOnly(true));
  }

  @Override
  public void close() {
    threads.shutdownNow();
    channel.shutdownNow();
    threads.close();
    var _ = loop.shutdownGracefully(100, 1_000, TimeUnit.MILLISECONDS);
  }
}
