package io.kvorum.benchmarks.load;

import io.grpc.CallOptions;
import io.grpc.ManagedChannel;
import io.grpc.MethodDescriptor;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.ClientCalls;
import io.kvorum.proto.etcd.CompactionRequest;
import io.kvorum.proto.etcd.KVGrpc;
import io.kvorum.proto.etcd.MaintenanceGrpc;
import io.kvorum.proto.etcd.RangeRequest;
import io.kvorum.proto.etcd.SnapshotRequest;
import java.time.Duration;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/// The heavy calls that run beside a [ControlPlane], on a connection of their own. In 15 minutes,
/// there is a keys-only scan of the pods every minute, a compaction every five, one backup, and one
/// `RangeStream` of all pods, as when an API server starts. A shorter run compresses the schedule.
public final class Housekeeping implements AutoCloseable {
  /// A kind of call.
  public enum Task {
    SCAN,
    COMPACTION,
    BACKUP,
    LIST
  }

  private final ScheduledExecutorService threads =
      Executors.newScheduledThreadPool(Task.values().length);
  private final Map<Task, Duration> longestTimes = new ConcurrentHashMap<>();
  private final ManagedChannel channel;
  private final RangeRequest allPods;
  private final long startNanos = System.nanoTime();
  private volatile @Nullable RuntimeException failure;
  private volatile long previousRevision;

  /// Starts the schedule.
  public Housekeeping(String endpoint, BenchmarkKeys pods, Duration duration) {
    this.channel =
        NettyChannelBuilder.forTarget(endpoint)
            .usePlaintext()
            .maxInboundMessageSize(Integer.MAX_VALUE)
            .build();
    this.allPods = RangeRequest.newBuilder().setKey(pods.first()).setRangeEnd(pods.end()).build();
    this.previousRevision = currentRevision();
    long minute = duration.toMillis() / 15;
    RangeRequest scan = allPods.toBuilder().setKeysOnly(true).build();
    schedule(Task.SCAN, minute / 4, minute, () -> read(KVGrpc.getRangeMethod(), scan));
    schedule(Task.COMPACTION, minute / 2, 5 * minute, this::compact);
    schedule(Task.LIST, minute, 15 * minute, () -> read(KVGrpc.getRangeStreamMethod(), allPods));
    schedule(
        Task.BACKUP,
        3 * minute,
        15 * minute,
        () -> read(MaintenanceGrpc.getSnapshotMethod(), SnapshotRequest.getDefaultInstance()));
  }

  private void schedule(Task task, long delayMillis, long periodMillis, Runnable action) {
    var _ =
        threads.scheduleAtFixedRate(
            () -> run(task, action), delayMillis, periodMillis, TimeUnit.MILLISECONDS);
  }

  private void run(Task task, Runnable action) {
    long beginNanos = System.nanoTime();
    try {
      action.run();
    } catch (RuntimeException e) {
      failure = e;
      return;
    }
    Duration time = Duration.ofNanos(System.nanoTime() - beginNanos);
    longestTimes.merge(task, time, (a, b) -> a.compareTo(b) > 0 ? a : b);
    System.out.printf(
        Locale.ROOT,
        "%s at %.0f s took %.1f s%n",
        task,
        (beginNanos - startNanos) / 1e9,
        time.toMillis() / 1e3);
  }

  private <Q> void read(MethodDescriptor<Q, ?> method, Q request) {
    ClientCalls.blockingServerStreamingCall(
            channel, RawResponses.discarding(method), CallOptions.DEFAULT, request)
        .forEachRemaining(_ -> {});
  }

  private void compact() {
    long revision = previousRevision;
    previousRevision = currentRevision();
    var _ =
        KVGrpc.newBlockingStub(channel)
            .compact(CompactionRequest.newBuilder().setRevision(revision).build());
  }

  private long currentRevision() {
    return KVGrpc.newBlockingStub(channel)
        .range(RangeRequest.newBuilder().setKey(allPods.getKey()).build())
        .getHeader()
        .getRevision();
  }

  /// Returns how long the slowest call of this kind took, if any has finished.
  public Optional<Duration> longestTime(Task task) {
    return Optional.ofNullable(longestTimes.get(task));
  }

  /// Returns the error of the latest call that failed.
  public Optional<RuntimeException> failure() {
    return Optional.ofNullable(failure);
  }

  @Override
  public void close() {
    threads.shutdownNow();
    channel.shutdownNow();
  }
}
