package io.kvorum.benchmarks.cluster;

import com.google.protobuf.ByteString;
import io.grpc.ManagedChannel;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.StreamObserver;
import io.kvorum.proto.etcd.KVGrpc;
import io.kvorum.proto.etcd.KVGrpc.KVStub;
import io.kvorum.proto.etcd.PutRequest;
import io.kvorum.proto.etcd.PutResponse;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/// Sends puts to several endpoints at a fixed rate and records when each is acknowledged.
final class FixedRateWriters implements AutoCloseable {
  private static final long DEADLINE_SECONDS = 10;
  private static final long POLL_MILLIS = 1;

  private final List<ManagedChannel> channels;
  private final ScheduledExecutorService scheduler = Executors.newSingleThreadScheduledExecutor();
  private final Collection<Ack> acks = new ConcurrentLinkedQueue<>();

  private record Ack(long startNanos, long endNanos) {}

  private FixedRateWriters(List<ManagedChannel> channels) {
    this.channels = channels;
  }

  static FixedRateWriters start(List<String> endpoints, Duration interval) {
    FixedRateWriters writers =
        new FixedRateWriters(endpoints.stream().map(FixedRateWriters::newChannel).toList());
    for (ManagedChannel channel : writers.channels) {
      KVStub stub = KVGrpc.newStub(channel);
      var _ =
          writers.scheduler.scheduleAtFixedRate(
              () -> writers.put(stub), 0, interval.toNanos(), TimeUnit.NANOSECONDS);
    }
    return writers;
  }

  static ManagedChannel newChannel(String endpoint) {
    return NettyChannelBuilder.forTarget(endpoint).usePlaintext().build();
  }

  private void put(KVStub stub) {
    long startNanos = System.nanoTime();
    stub.withDeadlineAfter(DEADLINE_SECONDS, TimeUnit.SECONDS)
        .put(
            PutRequest.newBuilder()
                .setKey(ByteString.copyFromUtf8("k"))
                .setValue(ByteString.copyFromUtf8("v"))
                .build(),
            new StreamObserver<>() {
              @Override
              public void onNext(PutResponse response) {
                acks.add(new Ack(startNanos, System.nanoTime()));
              }

              @Override
              public void onError(Throwable failure) {
                // Only acknowledged writes count.
              }

              @Override
              public void onCompleted() {}
            });
  }

  /// Waits for the first acknowledgment of a write that started after `nanos`.
  ///
  /// @return the time from `nanos` to the acknowledgment
  Duration awaitFirstAckAfter(long nanos, Duration timeout)
      throws InterruptedException, TimeoutException {
    while (System.nanoTime() - nanos < timeout.toNanos()) {
      var first =
          acks.stream()
              .filter(ack -> ack.startNanos() > nanos)
              .mapToLong(ack -> ack.endNanos() - nanos)
              .min();
      if (first.isPresent()) {
        return Duration.ofNanos(first.getAsLong());
      }
      Thread.sleep(POLL_MILLIS);
    }
    throw new TimeoutException("no write was acknowledged within " + timeout);
  }

  /// Returns the longest gap between consecutive acknowledgments that ends after `nanos`.
  Duration maxGapSince(long nanos) {
    List<Long> ackTimes = new ArrayList<>();
    acks.forEach(ack -> ackTimes.add(ack.endNanos() - nanos));
    ackTimes.sort(Long::compare);
    long maxGap = 0;
    for (int i = 1; i < ackTimes.size(); i++) {
      if (ackTimes.get(i) > 0) {
        maxGap = Math.max(maxGap, ackTimes.get(i) - ackTimes.get(i - 1));
      }
    }
    return Duration.ofNanos(maxGap);
  }

  @Override
  public void close() {
    scheduler.shutdownNow();
    channels.forEach(ManagedChannel::shutdownNow);
  }
}
