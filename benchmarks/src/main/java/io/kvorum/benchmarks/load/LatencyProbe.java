package io.kvorum.benchmarks.load;

import com.google.protobuf.ByteString;
import io.grpc.ManagedChannel;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.StreamObserver;
import io.kvorum.benchmarks.Median;
import io.kvorum.proto.etcd.KVGrpc;
import io.kvorum.proto.etcd.LeaseGrantRequest;
import io.kvorum.proto.etcd.LeaseGrpc;
import io.kvorum.proto.etcd.LeaseKeepAliveRequest;
import io.kvorum.proto.etcd.LeaseKeepAliveResponse;
import io.kvorum.proto.etcd.PutRequest;
import io.kvorum.proto.etcd.RangeRequest;
import io.kvorum.proto.etcd.RangeResponse;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;

/// A well-behaved client that lists 50 keys and renews a lease, each at a fixed rate.
///
/// The probe is open-loop: every request is a separate call, sent on schedule regardless of earlier
/// ones, and its latency is measured from the scheduled time. Unlike in [LoadGenerator], every
/// request yields a sample. Failures and timeouts count as infinite latency, so a server cannot
/// improve its median by rejecting or starving requests.
public final class LatencyProbe implements AutoCloseable {
  private static final int LISTED_KEYS = 50;
  private static final Duration TIMEOUT = Duration.ofSeconds(5); // etcdctl's default
  private static final Duration SETUP_TIMEOUT = Duration.ofMinutes(1);
  private static final Duration RETRY_DELAY = Duration.ofMillis(100);
  private static final Duration LEASE_TTL = Duration.ofHours(1);
  private static final ByteString LEASED_KEY = ByteString.copyFromUtf8("/leader");

  private final ManagedChannel channel;
  private final RangeRequest list;
  private final LeaseKeepAliveRequest keepAlive;

  /// The latencies of one kind of request, in milliseconds.
  public record Samples(List<Double> millis) {
    /// Infinite if at least half of the requests failed.
    public double median() {
      return Median.of(millis);
    }

    public double failedPercent() {
      return 100.0 * millis.stream().filter(sample -> sample.isInfinite()).count() / millis.size();
    }
  }

  public record Result(Samples lists, Samples keepAlives) {}

  /// Connects and grants the lease. A key is attached to it so that renewals include the cost of
  /// the permission check.
  ///
  /// @param benchmarkKeys existing keys, of which the first 50 are listed
  public LatencyProbe(String endpoint, ConnectionSecurity security, BenchmarkKeys benchmarkKeys) {
    NettyChannelBuilder builder = NettyChannelBuilder.forTarget(endpoint);
    security.configure(builder);
    channel = builder.directExecutor().disableRetry().build();
    list =
        RangeRequest.newBuilder()
            .setKey(benchmarkKeys.first())
            .setRangeEnd(benchmarkKeys.key(LISTED_KEYS))
            .build();
    long lease =
        LeaseGrpc.newBlockingStub(channel)
            .withDeadlineAfter(SETUP_TIMEOUT)
            .leaseGrant(LeaseGrantRequest.newBuilder().setTTL(LEASE_TTL.toSeconds()).build())
            .getID();
    keepAlive = LeaseKeepAliveRequest.newBuilder().setID(lease).build();
    putLeasedKey();
  }

  private void putLeasedKey() {
    var _ =
        KVGrpc.newBlockingStub(channel)
            .withDeadlineAfter(SETUP_TIMEOUT)
            .put(PutRequest.newBuilder().setKey(LEASED_KEY).setLease(keepAlive.getID()).build());
  }

  /// Retries a put until it succeeds, which shows that the server has applied all earlier writes.
  public void awaitWritable(Duration timeout) throws InterruptedException {
    long deadline = System.nanoTime() + timeout.toNanos();
    while (true) {
      try {
        putLeasedKey();
        return;
      } catch (StatusRuntimeException e) {
        if (System.nanoTime() - deadline > 0) {
          throw e;
        }
        Thread.sleep(RETRY_DELAY);
      }
    }
  }

  /// Alternates lists and keep-alives, then waits for each to complete or time out.
  ///
  /// @param rate the rate of each request type
  public Result run(int rate, Duration duration) throws InterruptedException {
    long intervalNanos = TimeUnit.SECONDS.toNanos(1) / rate;
    List<CompletableFuture<Double>> lists = new ArrayList<>();
    List<CompletableFuture<Double>> keepAlives = new ArrayList<>();
    long startNanos = System.nanoTime();
    for (long offset = 0; offset < duration.toNanos(); offset += intervalNanos) {
      lists.add(sendListAt(startNanos + offset));
      keepAlives.add(sendKeepAliveAt(startNanos + offset + intervalNanos / 2));
    }
    return new Result(await(lists), await(keepAlives));
  }

  private CompletableFuture<Double> sendListAt(long scheduledNanos) throws InterruptedException {
    TimeUnit.NANOSECONDS.sleep(scheduledNanos - System.nanoTime());
    LatencyObserver<RangeResponse> observer =
        new LatencyObserver<>(scheduledNanos, response -> response.getKvsCount() == LISTED_KEYS);
    KVGrpc.newStub(channel).withDeadlineAfter(TIMEOUT).range(list, observer);
    return observer.millis;
  }

  private CompletableFuture<Double> sendKeepAliveAt(long scheduledNanos)
      throws InterruptedException {
    TimeUnit.NANOSECONDS.sleep(scheduledNanos - System.nanoTime());
    LatencyObserver<LeaseKeepAliveResponse> observer =
        new LatencyObserver<>(scheduledNanos, response -> response.getTTL() > 0);
    StreamObserver<LeaseKeepAliveRequest> stream =
        LeaseGrpc.newStub(channel).withDeadlineAfter(TIMEOUT).leaseKeepAlive(observer);
    stream.onNext(keepAlive);
    stream.onCompleted();
    return observer.millis;
  }

  private static Samples await(List<CompletableFuture<Double>> calls) {
    return new Samples(calls.stream().map(CompletableFuture::join).toList());
  }

  @Override
  public void close() {
    channel.shutdownNow();
  }

  /// Times one call, up to its first response.
  private static final class LatencyObserver<R> implements StreamObserver<R> {
    private final CompletableFuture<Double> millis = new CompletableFuture<>();
    private final long scheduledNanos;
    private final Predicate<R> isValidResponse;

    LatencyObserver(long scheduledNanos, Predicate<R> isValidResponse) {
      this.scheduledNanos = scheduledNanos;
      this.isValidResponse = isValidResponse;
    }

    @Override
    public void onNext(R response) {
      if (isValidResponse.test(response)) {
        millis.complete((System.nanoTime() - scheduledNanos) / 1e6);
      }
    }

    @Override
    public void onError(Throwable failure) {
      onCompleted();
    }

    @Override
    public void onCompleted() {
      millis.complete(Double.POSITIVE_INFINITY); // no effect after a valid response
    }
  }
}
